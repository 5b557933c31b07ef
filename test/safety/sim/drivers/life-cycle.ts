import { status } from '../../../../cli/commands/status/status.ts';
import { getAttemptDowntimeMs } from '../../../../core/view/downtime.ts';
import { listAttempts } from '../on-call.ts';
import { robin } from '../operators.ts';
import { advance } from '../unattended.ts';
import type { ClientMachine } from './client-machine.ts';
import type { Deployment } from './deployment.ts';
import { settle } from './simulate.ts';

/** The steps of a validator's life after its hand-over, and what each leaves behind. */

export interface LifeStep {
  readonly title: string;
  /** `either`: the client's restart races with the failover. */
  readonly key: 'stays' | 'moves' | 'either';
  readonly isFault: boolean;
  run(deployment: Deployment): Promise<unknown>;
}

const maxStepMs = 20 * 60_000;
const pollMs = 1_000;

export const waitUntil = async (deployment: Deployment, isDone: () => boolean): Promise<void> => {
  const endMs = deployment.nowMs + maxStepMs;
  while (!isDone() && deployment.nowMs < endMs) await advance(deployment.world, pollMs);
};

/** An operator readmits a daemon that has failed, because it cannot show that it works again. */
export const recover = async (deployment: Deployment): Promise<void> => {
  const { world } = deployment;
  const awaitsReadmit = (): boolean => deployment.findProblem()?.code === 'AwaitsReadmit';
  await advance(world, 2 * deployment.model.dutyMs + pollMs);
  await waitUntil(deployment, () => deployment.findProblem() === null || awaitsReadmit());
  if (awaitsReadmit()) void world.operators.readmitAll(robin, world.config);
  await settle(deployment);
};

const waitForSuccessor = (deployment: Deployment, machine: ClientMachine): Promise<void> => {
  deployment.replaceLost(machine);
  const isSettled = (): boolean => deployment.world.lease().phase === 'HELD';
  return waitUntil(deployment, () => deployment.holder !== machine && isSettled());
};

export const start: LifeStep = {
  title: 'the first holder starts',
  key: 'stays',
  isFault: false,
  run: (deployment) => {
    for (const { process } of deployment.machines) process.pace = deployment.plan.pace;
    deployment.boot();
    deployment.startSurvey();
    return settle(deployment);
  },
};

export const switchover: LifeStep = {
  title: 'a switchover',
  key: 'moves',
  isFault: false,
  run: (deployment) => {
    deployment.requestMove();
    return settle(deployment);
  },
};

export const powerLoss: LifeStep = {
  title: 'the holder loses power, and returns',
  key: 'moves',
  isFault: true,
  run: async (deployment) => {
    const { holder } = deployment;
    holder.crash('a power cut');
    holder.destroyed = true;
    await waitForSuccessor(deployment, holder);
    holder.destroyed = false;
    holder.boot();
    await recover(deployment);
  },
};

export const lifeSteps: readonly LifeStep[] = [
  start,
  switchover,
  { ...switchover, title: 'the switchover back' },
  {
    title: 'the client crashes once',
    key: 'either',
    isFault: true,
    run: (deployment) => {
      deployment.holder.process.end('crash', 1);
      return recover(deployment);
    },
  },
  {
    title: 'the client cannot start again',
    key: 'moves',
    isFault: true,
    run: async (deployment) => {
      const { holder } = deployment;
      holder.process.isBroken = true;
      holder.process.end('crash', 1);
      await waitForSuccessor(deployment, holder);
      holder.process.isBroken = false;
      await recover(deployment);
    },
  },
  {
    title: 'the client hangs',
    key: 'moves',
    isFault: true,
    run: async (deployment) => {
      const { holder } = deployment;
      holder.process.freeze();
      await waitForSuccessor(deployment, holder);
      // Baton need not stop a client that never had the key.
      if (holder.process.stage === 'hung') holder.systemd.kill();
      await recover(deployment);
    },
  },
  powerLoss,
];

const readStatus = async ({ world }: Deployment): Promise<unknown> => {
  let isDone = false;
  const result = status(world.operators.createContext(robin), world.config.id).finally(
    () => (isDone = true),
  );
  await advance(world, maxStepMs, () => isDone);
  return (await result).json;
};

export const runLifeStep = async (deployment: Deployment, step: LifeStep) => {
  const { world, network, holder } = deployment;
  const known = listAttempts(world).map(({ execution }) => execution);
  const published = world.published.length;
  const { missedMs } = deployment;
  world.log(`STEP ${step.title}.`);
  await step.run(deployment);
  // The survey resolves some pages.
  await waitUntil(deployment, () => world.topic.listOpenPages().length === 0);
  const attempts = listAttempts(world).filter(({ execution }) => !known.includes(execution));
  return {
    problem: deployment.findProblem(),
    violations: world.violations,
    conflicts: network.countConflicts(),
    key: deployment.lastSigner === holder ? 'stays' : 'moves',
    endings: attempts.map(({ end }) => end?.name),
    missedMs: deployment.missedMs - missedMs,
    downtimesMs: attempts.map(getAttemptDowntimeMs),
    notices: world.published.slice(published),
    openPages: world.topic.listOpenPages().map(({ subject }) => subject),
    status: await readStatus(deployment),
  };
};

export type StepOutcome = Awaited<ReturnType<typeof runLifeStep>>;
