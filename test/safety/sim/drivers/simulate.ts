import { setImmediate } from 'node:timers/promises';
import { registry } from '../../../../chains/registry.ts';
import { listAttempts } from '../on-call.ts';
import { Prng } from '../prng.ts';
import { advance } from '../unattended.ts';
import { Deployment } from './deployment.ts';
import { firstStart } from './events.ts';
import type { Plan } from './plan.ts';
import { inDriverSandbox } from './sandbox.ts';

/** Runs one plan. Nobody repairs anything. */

export interface Finding {
  readonly code:
    | 'SignedTwice'
    | 'Unsafe'
    | 'TooManyStarts'
    | 'NobodySigns'
    | 'NoStandby'
    | 'HolderFault'
    | 'NotMoved';
  readonly detail: string;
}

export interface DriverOutcome {
  readonly findings: readonly Finding[];
  readonly missedMs: number;
  /** How often the clients of both machines started. */
  readonly starts: number;
  /** It ends without a standby until somebody runs `baton readmit`. */
  readonly needsReadmit: boolean;
  readonly virtualMs: number;
  readonly hash: string;
  readonly lines: readonly string[];
}

const calmMs = 20_000;
const giveUpMs = 20 * 60_000;
/** A run that has started a client this often is in a loop, and ends early. */
const loopStarts = 50;
const stepMs = 1_000;
/** A new term may restart the old holder's client to remove its key, and again after a fence. */
const startsPerTerm = 2;

/** Waits until all has been well for a while. Resolves with false if that does not happen. */
const settle = async (deployment: Deployment): Promise<boolean> => {
  const { world } = deployment;
  const fromMs = deployment.nowMs;
  let troubledMs = fromMs;
  while (deployment.nowMs - Math.max(troubledMs, deployment.busyUntilMs) < calmMs) {
    await advance(world, stepMs);
    if (deployment.machines.some(({ process }) => process.starts >= loopStarts)) return false;
    const isWell = deployment.findProblem() === null;
    if (!isWell || world.states.running) troubledMs = deployment.nowMs;
    if (deployment.nowMs - Math.max(fromMs, deployment.busyUntilMs) > giveUpMs) return isWell;
  }
  return true;
};

const runSteps = async (deployment: Deployment, { steps, pace }: Plan): Promise<void> => {
  const { world, machines } = deployment;
  if (steps[0]?.event === firstStart) {
    for (const { process } of machines) process.pace = pace;
    deployment.boot();
  } else {
    deployment.boot();
    if (!(await settle(deployment))) return;
    await advance(world, world.random.between(0, 12_000));
    for (const { process } of machines) Object.assign(process, { pace, starts: 0 });
    deployment.missedMs = 0;
  }
  for (const [index, { event, target, afterMs }] of steps.entries()) {
    if (afterMs !== null) await advance(world, afterMs);
    else if (index > 0 && !(await settle(deployment))) return;
    const machine = deployment[target];
    if (!machine?.up) continue;
    world.log(`EVENT ${event.id} on ${machine.name}.`);
    event.begin(machine, deployment);
  }
  await settle(deployment);
};

const listFindings = (deployment: Deployment, { steps, model }: Plan): Finding[] => {
  const { world, network, machines } = deployment;
  const findings = [...new Set(world.violations)].map((detail): Finding => ({
    code: 'Unsafe',
    detail,
  }));
  const conflicts = network.countConflicts();
  if (conflicts > 0) findings.push({ code: 'SignedTwice', detail: `conflicts: ${conflicts}` });
  // An operator's restart skips the wait that these clients need, so the guard starts them again.
  const restarts = steps.filter(
    ({ event }) => ['polkadot', 'systemd'].includes(model.kind) && event.id === 'client-restart',
  );
  const maxStarts = steps.length + restarts.length + startsPerTerm * (world.lease().term - 1);
  for (const { name, process } of machines) {
    const detail = `the client of ${name} started ${process.starts} times, not ${maxStarts}`;
    if (process.starts > maxStarts) findings.push({ code: 'TooManyStarts', detail });
  }
  if (
    deployment.hasBaton &&
    steps.length === 1 &&
    steps[0]?.event.id === 'move' &&
    deployment.holder === machines[0]
  ) {
    findings.push({ code: 'NotMoved', detail: 'a planned move failed without a fault' });
  }
  const problem = deployment.findProblem();
  return problem ? [...findings, problem] : findings;
};

export const simulateDriver = async (plan: Plan): Promise<DriverOutcome> => {
  const { model, seed, setup, policy, pace } = plan;
  const createDriver = await registry[model.kind]?.driver();
  if (!createDriver) throw new TypeError(`there is no chain of kind ${model.kind}`);
  // A run never yields to the event loop, which frees what the previous one left behind.
  await setImmediate();
  const random = new Prng(-seed);
  return inDriverSandbox(random, async (folder) => {
    const network = model.createNetwork(folder, random);
    const deployment = new Deployment({
      seed,
      setup,
      policy,
      model,
      network,
      folder,
      createDriver,
    });
    const { world, machines } = deployment;
    world.log(`Setup ${setup}, policy ${policy}, client ${JSON.stringify(pace)}.`);
    await runSteps(deployment, plan);
    world.scheduler.end();
    const ends = listAttempts(world).map(
      ({ execution, end }) => `${execution}: ${end?.what ?? 'no end recorded'}`,
    );
    return {
      findings: listFindings(deployment, plan),
      missedMs: deployment.missedMs,
      starts: machines.reduce((sum, { process }) => sum + process.starts, 0),
      needsReadmit: deployment.quarantine === 'until readmitted',
      virtualMs: deployment.nowMs,
      hash: world.scheduler.hash,
      lines: [...world.lines.filter((line) => !/ Execution \S+ enters /.test(line)), ...ends],
    };
  });
};
