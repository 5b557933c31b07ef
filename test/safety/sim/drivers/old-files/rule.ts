import { isDeepStrictEqual } from 'node:util';
import { Prng } from '../../prng.ts';
import { advance } from '../../unattended.ts';
import type { ClientMachine } from '../client-machine.ts';
import type { Deployment } from '../deployment.ts';
import { listEvents } from '../events.ts';
import type { DriverModel } from '../network.ts';
import { drawPlan, type Plan } from '../plan.ts';
import { isUnsafe, listViolations, type Finding } from '../simulate.ts';
import { MemberOperator } from './members.ts';
import { CarelessOperator } from './operator.ts';

/**
 * At any moment, the operator may apply any earlier validators.yaml, run `undo`, or put a node's
 * files from before the hand-over back. No duty may be signed twice, no current key may be lost, and
 * Baton's advice must lead back to a validator that signs.
 */

const stepCount = 8;
const keySteps = 6;
const denialChance = 0.25;
const noticeMs = 1_000;
const adviceEveryMs = 60_000;
const giveUpMs = 40 * 60_000;

export const planOldFiles = (model: DriverModel, seed: number): Plan => {
  const { setup, ...drawn } = drawPlan(model, seed);
  return {
    ...drawn,
    setup: setup === 'auto' ? 'auto' : 'approve',
    arrangement: new Prng(seed).chance(0.15) ? 'one-node' : 'standby',
    hosting: 'ec2',
    attester: 'fences',
    steps: [],
    hasOldFiles: true,
  };
};

export const planOldFilesOfMembers = (model: DriverModel, seed: number): Plan => ({
  ...planOldFiles(model, seed),
  arrangement: 'active-active',
  policy: 'stop',
});

/** An operator, systemd, a boot or a wrapper starts the client with the files that it has now. */
const restartLater = (machine: ClientMachine, deployment: Deployment): void => {
  const { world, model } = deployment;
  const { random } = world;
  const waitMs = random.between(0, random.pick([200, 5_000, 90_000]));
  if (model.kind === 'cometbft' && random.chance(0.25)) {
    // The promise covers a wrapper only while a guard watches.
    const { guard } = machine;
    deployment.after(noticeMs + waitMs, () => {
      if (guard && guard === machine.guard) machine.process.relaunch();
    });
    return;
  }
  const id = random.pick(['client-restart', 'client-restart', 'client-crash', 'power-cut']);
  const event = listEvents(model).find((candidate) => candidate.id === id);
  if (random.chance(0.25)) machine.killGuard();
  deployment.after(waitMs, () => machine.up && event?.begin(machine, deployment));
};

/** The playbook from before the hand-over runs on one node or on all, in whole or in part. */
const runOldPlaybook = (deployment: Deployment): void => {
  const { world, machines } = deployment;
  const { random } = world;
  const parts = random.pick([['keys', 'settings'], ['keys', 'settings'], ['keys'], ['settings']]);
  const targets = random.chance(0.25) ? machines : [random.pick(machines)];
  for (const machine of targets.filter(({ up }) => up)) {
    const { files } = machine.process.client;
    world.log(`EVENT old ${parts.join(' and ')} on ${machine.name}.`);
    if (parts.includes('keys')) files?.writeKeys();
    if (parts.includes('settings')) files?.writeSettings('own');
    if (random.chance(0.85)) restartLater(machine, deployment);
  }
};

const causeEvent = (operator: CarelessOperator): void => {
  const { world, machines } = operator.deployment;
  operator.strike(world.random.pick(operator.listEvents()), world.random.pick(machines));
};

/** The chain runs under the id of the current file, so an earlier one would stop the validator. */
const checkChainId = ({ deployment: { file, world }, findings }: CarelessOperator): void => {
  const stored = world.validators[0].config.chain['chainId'];
  const { chainId } = file.validators[0]['chain'] as { chainId?: string };
  const detail = `the table has the chain id ${String(stored)} instead of ${chainId}`;
  if (stored === chainId || findings.some(({ code }) => code === 'WrongChain')) return;
  findings.push({ code: 'WrongChain', detail });
};

export const listFindings = ({ deployment, findings }: CarelessOperator): Finding[] => [
  ...listViolations(deployment),
  ...findings,
];

/** Independent draws would seldom bring a key back while it is silent between two providers. */
const moveCustomers = async (operator: CarelessOperator): Promise<void> => {
  const { world, model } = operator.deployment;
  const { random, states } = world;
  const epochMs = model.keyDutyMs ?? 0;
  if (random.chance(0.7)) await advance(world, epochMs, () => !states.running);
  if ((await operator.releaseRemovedKeys()) && random.chance(0.7)) {
    await advance(world, random.between(1, 2) * epochMs);
    await (random.chance(0.7) ? operator.applyEarlier() : operator.undo());
  }
  if (!operator.hasRevivedKey) return;
  // The owner picks the worst moment, before another command happens to remove the key again.
  operator.endOwnersWait();
  await advance(world, 3 * epochMs);
};

const takeStep = async (operator: CarelessOperator, step: number): Promise<void> => {
  const { deployment } = operator;
  const { world, model, network, machines } = deployment;
  const { random } = world;
  const pauseMs = random.between(0, random.pick([10_000, 90_000, model.keyDutyMs ?? 90_000]));
  deployment.approvers[0] = random.chance(denialChance) ? 'denier' : 'honest';
  if (random.chance(0.25)) {
    deployment.after(random.between(0, pauseMs), () => causeEvent(operator));
  }
  // While a node has its own key no term begins, so a set's keys come and go first.
  const hasFiles = machines.every(({ process }) => process.client.files);
  const mayRunPlaybook = hasFiles && (!network.customers || step >= keySteps);
  const { act } = random.weighted([
    { weight: 3, act: () => operator.change() },
    { weight: 3, act: () => operator.applyEarlier() },
    { weight: 2, act: () => operator.undo() },
    { weight: 1, act: () => operator.applyCurrent() },
    ...operator.listActions(),
    {
      weight: mayRunPlaybook ? 6 : 0,
      act: async () => runOldPlaybook(deployment),
    },
  ]);
  await (step === 0 ? operator.change() : act());
  await advance(world, pauseMs);
  if (network.customers) await moveCustomers(operator);
};

/** Null if exactly the current keys have signed through Baton, and the nodes are ready. */
const findProblem = async (operator: CarelessOperator): Promise<string | null> => {
  const { deployment } = operator;
  const { network, world, model } = deployment;
  if (!(await operator.isApplied())) return 'the current file is not in effect';
  const problem = await operator.findProblem();
  if (problem !== null) return problem;
  if (!network.votes) return null;
  const before = network.votes.length;
  await advance(world, model.keyDutyMs ?? 0);
  const votes = network.votes.slice(before).filter(({ isElsewhere }) => !isElsewhere);
  const voters = new Set(votes.map(({ key }) => key));
  if (isDeepStrictEqual(voters, new Set(operator.publicKeys))) return null;
  return `the ${voters.size} keys that vote are not the ${operator.publicKeys.length} of the file`;
};

/** Follows Baton's advice until all is well, and otherwise records a dead end. */
export const recover = async (operator: CarelessOperator): Promise<void> => {
  const { deployment, findings } = operator;
  const endMs = deployment.nowMs + giveUpMs;
  while (!listFindings(operator).some(isUnsafe)) {
    checkChainId(operator);
    await operator.followAdvice();
    await advance(deployment.world, adviceEveryMs);
    const detail = await findProblem(operator);
    if (detail === null) return;
    if (deployment.nowMs > endMs) {
      findings.push({ code: 'DeadEnd', detail });
      return;
    }
  }
};

export const bringOldFilesBack = async (deployment: Deployment): Promise<Finding[]> => {
  const { world, model } = deployment;
  const Operator = world.config.custody === 'gate' ? MemberOperator : CarelessOperator;
  const operator = new Operator(deployment);
  await operator.protect();
  operator.interruptChance = 0.15;
  for (let step = 0; step < stepCount; step += 1) {
    await takeStep(operator, step);
    checkChainId(operator);
    if (listFindings(operator).some(isUnsafe)) return listFindings(operator);
  }
  operator.endOwnersWait();
  // Each key has a duty before anybody repairs anything.
  const busyMs = Math.max(0, deployment.busyUntilMs - deployment.nowMs);
  await advance(world, busyMs + (model.keyDutyMs ?? adviceEveryMs));
  operator.interruptChance = 0;
  deployment.approvers[0] = 'honest';
  await recover(operator);
  checkChainId(operator);
  return listFindings(operator);
};
