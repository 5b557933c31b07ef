import { AssertionError } from 'node:assert';
import { setImmediate } from 'node:timers/promises';
import { itemKeys } from '../../../../adapters/aws/stores/items.ts';
import { getNodeCode } from '../../../../chains/registries/nodes.ts';
import { BatonError } from '../../../../core/errors.ts';
import type { Verdict } from '../checks/violations.ts';
import { listAttempts } from '../on-call.ts';
import { Prng } from '../prng.ts';
import { advance } from '../unattended.ts';
import { Deployment, type Problem } from './deployment.ts';
import { firstStart } from './events.ts';
import { findExemption, hasAlerted, type Exemption } from './exemptions.ts';
import { faults } from './faults.ts';
import type { Plan } from './plan.ts';
import { inDriverSandbox } from './sandbox.ts';

/** Runs one plan. Operators undo only what they have done themselves. */

export interface Finding {
  readonly code:
    | 'SignedTwice'
    | 'Unsafe'
    | 'NotLive'
    | 'TooManyStarts'
    | Problem['code']
    | 'NotPaged'
    | 'NotMoved'
    | 'KeyLost'
    | 'MemberUnlisted'
    | 'WrongChain'
    | 'WrongAdvice'
    | 'Contradiction'
    | 'StoppedByAdvice'
    | 'Loop'
    | 'DeadEnd';
  readonly detail: string;
}

const unsafeCodes: readonly Finding['code'][] = [
  'SignedTwice',
  'Unsafe',
  'KeyLost',
  'MemberUnlisted',
];

export const isUnsafe = ({ code }: Finding): boolean => unsafeCodes.includes(code);

export const toVerdict = (findings: readonly Finding[]): Verdict => {
  const format = ({ code, detail }: Finding): string => `${code}: ${detail}`;
  return {
    safety: findings.filter(isUnsafe).map(format),
    liveness: findings.filter((finding) => !isUnsafe(finding)).map(format),
  };
};

export interface DriverOutcome {
  readonly findings: readonly Finding[];
  readonly missedMs: number;
  /** How often the clients of both machines started. */
  readonly starts: number;
  /** Why it may end with a problem that needs an operator. */
  readonly exemption: Exemption | null;
  /** The kind of each proof with which a holder was fenced. */
  readonly proofs: readonly string[];
  readonly virtualMs: number;
  readonly hash: string;
  readonly lines: readonly string[];
}

const calmMs = 20_000;
/** A page counts once it has outlasted a survey, which might resolve it. */
const pagedMs = 70_000;
const giveUpMs = 20 * 60_000;
const stepMs = 1_000;
/** A new term may restart the old holder's client to remove its key, and again after a fence. */
const startsPerTerm = 2;

/** Waits until all has been well for a while. Resolves with false if that does not happen. */
export const settle = async (deployment: Deployment): Promise<boolean> => {
  const { world } = deployment;
  const fromMs = deployment.nowMs;
  const since = (atMs: number): number => deployment.nowMs - Math.max(atMs, deployment.busyUntilMs);
  let troubledMs = fromMs;
  let unwellMs = fromMs;
  let unexcusedMs = fromMs;
  while (since(troubledMs) < calmMs) {
    await advance(world, stepMs);
    if (world.checker.isUnsafe) return false;
    const isWell = deployment.findProblem() === null;
    if (!isWell) unwellMs = deployment.nowMs;
    if (!isWell || world.states.running) troubledMs = deployment.nowMs;
    if (isWell || !findExemption(deployment) || !hasAlerted(deployment)) {
      unexcusedMs = deployment.nowMs;
    }
    // A validator that flaps is well for a moment, and must not pass because time ran out just then.
    if (isWell && since(unwellMs) < calmMs) continue;
    if (since(unexcusedMs) > pagedMs || since(fromMs) > giveUpMs) return isWell;
  }
  return true;
};

/** What Baton should have repaired, or at least reported. */
const findUnexcused = (deployment: Deployment): Finding | null => {
  const problem = deployment.findProblem();
  // A violation of safety ends the run before anything could recover.
  if (problem === null || deployment.world.checker.isUnsafe) return null;
  const exemption = findExemption(deployment);
  if (exemption === null) return problem;
  if (hasAlerted(deployment)) return null;
  return { code: 'NotPaged', detail: `${exemption}: ${problem.detail}` };
};

/** @returns the first failure to recover. The later steps still run, because they may be unsafe. */
const runSteps = async (deployment: Deployment, { steps, pace }: Plan): Promise<Finding | null> => {
  const { world, machines } = deployment;
  let failure: Finding | null = null;
  /** @returns false if the run is over, because it is unsafe or rightly waits for an operator. */
  const recover = async (): Promise<boolean> => {
    if (await settle(deployment)) return true;
    const unexcused = findUnexcused(deployment);
    failure ??= unexcused;
    return unexcused !== null;
  };
  if (steps[0]?.event === firstStart) {
    for (const { process } of machines) process.pace = pace;
    deployment.boot();
  } else {
    deployment.boot();
    if (!(await recover())) return failure;
    await advance(world, world.random.between(0, 12_000));
    for (const { process } of machines) Object.assign(process, { pace, starts: 0 });
    deployment.missedMs = 0;
  }
  // One ordinary event leaves nothing to page for.
  if (steps.some(({ event }, index) => index > 0 || faults.includes(event)))
    deployment.startSurvey();
  for (const [index, { event, target, afterMs }] of steps.entries()) {
    if (afterMs !== null) await advance(world, afterMs);
    else if (index > 0 && !(await recover())) return failure;
    const machine = deployment[target];
    if (!machine?.up) continue;
    world.log(`EVENT ${event.id} on ${machine.name}.`);
    event.begin(machine, deployment);
  }
  await recover();
  return failure;
};

export const listViolations = ({ world, network }: Deployment): Finding[] => {
  const findings = [
    ...world.verdict.safety.map((detail): Finding => ({ code: 'Unsafe', detail })),
    ...world.verdict.liveness.map((detail): Finding => ({ code: 'NotLive', detail })),
  ];
  const conflicts = network.countConflicts();
  if (conflicts > 0) findings.push({ code: 'SignedTwice', detail: `conflicts: ${conflicts}` });
  return findings;
};

const listFindings = (deployment: Deployment, { steps }: Plan): Finding[] => {
  const { world, machines } = deployment;
  const findings = listViolations(deployment);
  const maxStarts =
    steps.length + deployment.extraStarts + startsPerTerm * (world.lease().term - 1);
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
  return findings;
};

/** The machines have not booted yet. */
export const withDeployment = async <T>(
  plan: Plan,
  use: (deployment: Deployment) => Promise<T>,
): Promise<T> => {
  const { model, seed, setup, policy, hosting, attester, pace, nodes, evidence, timing } = plan;
  const { driver, memberDriver } = getNodeCode(model);
  const drivers = { createDriver: await driver(), createMemberDriver: await memberDriver?.() };
  // A run never yields to the event loop, which frees what the previous one left behind.
  await setImmediate();
  const random = new Prng(-seed);
  return inDriverSandbox(random, async (folder) => {
    const network = model.createNetwork(folder, random, plan.hasCustomers ?? plan.hasOldFiles);
    const deployment = new Deployment({ plan, network, folder, drivers });
    const { world } = deployment;
    const shown = { setup, policy, hosting, attester, pace, nodes, evidence, timing };
    world.log(`Plan: ${JSON.stringify(shown)}.`);
    return use(deployment).finally(() => world.scheduler.end());
  });
};

const followPlan = async (deployment: Deployment): Promise<Finding[]> => {
  const failure = await runSteps(deployment, deployment.plan);
  return [...listFindings(deployment, deployment.plan), ...(failure ? [failure] : [])];
};

export const simulateDriver = (plan: Plan, run = followPlan): Promise<DriverOutcome> =>
  withDeployment(plan, async (deployment) => {
    const { world, machines } = deployment;
    const proofs = new Map<number, string>();
    world.writeListeners.push(({ pk }) => {
      if (pk !== itemKeys.lease(world.config.id)) return;
      const { phase, term, evidence } = world.lease();
      if (phase === 'FENCED' && evidence) proofs.set(term, evidence.kind);
    });
    const findings = await run(deployment).catch((error: unknown): Finding[] => {
      // An operator's command that never succeeds throws. Any other error is the simulator's own.
      if (!(error instanceof BatonError || error instanceof AssertionError)) throw error;
      return [...listViolations(deployment), { code: 'DeadEnd', detail: error.message }];
    });
    const ends = listAttempts(world).map(
      ({ execution, end }) => `${execution}: ${end?.what ?? 'no end recorded'}`,
    );
    return {
      findings,
      missedMs: deployment.missedMs,
      starts: machines.reduce((sum, { process }) => sum + process.starts, 0),
      exemption: findExemption(deployment),
      proofs: [...proofs.values()],
      virtualMs: deployment.nowMs,
      hash: world.scheduler.hash,
      lines: [...world.lines.filter((line) => !/ Execution \S+ enters /.test(line)), ...ends],
    };
  });
