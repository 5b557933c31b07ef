import { advance } from '../../unattended.ts';
import type { Deployment } from '../deployment.ts';
import { listViolations, simulateDriver, type DriverOutcome, type Finding } from '../simulate.ts';
import { maxLooks, ObedientOperator, type Act } from './operator.ts';
import type { ObedientPlan } from './plan.ts';
import { findHarmfulAct, SigningLog } from './harm.ts';

/**
 * Baton's advice is judged by three rules:
 * 1. Obeying never signs a duty twice.
 * 2. It never stops a validator that would have gone on signing, unless the message said so.
 * 3. Once the faults have ended, it leads to a signing validator with a ready standby, without a loop,
 *    and without a command that refuses this set-up.
 */

const startLimitMs = 20 * 60_000;
const calmMs = 20_000;
const recoveryLookMs = 60_000;
/** A step that is still advised after this many tries is a loop. */
const maxTries = 4;

/** A machine that is lost for good can be no standby. */
const findProblem = (deployment: Deployment): string | null => {
  const problem = deployment.findProblem();
  if (problem === null) return deployment.world.states.running ? 'a move still runs' : null;
  if (problem.standby?.destroyed) return null;
  return `${problem.code}: ${problem.detail}`;
};

/** @returns whether all has stayed well for a while, within that time. */
const awaitCalm = async (deployment: Deployment, limitMs: number): Promise<boolean> => {
  const endMs = deployment.nowMs + limitMs;
  for (let wellMs = 0; wellMs < calmMs; wellMs += 1_000) {
    if (findProblem(deployment) !== null) wellMs = 0;
    if (wellMs === 0 && deployment.nowMs >= endMs) return false;
    await advance(deployment.world, 1_000);
  }
  return true;
};

const start = async (operator: ObedientOperator, { arrangement, pace, story }: ObedientPlan) => {
  const { deployment } = operator;
  if (arrangement === undefined) {
    deployment.boot();
    deployment.startSurvey();
  } else await (story?.protect?.(operator) ?? operator.protect());
  if (!(await awaitCalm(deployment, startLimitMs))) {
    operator.report('DeadEnd', `the set-up does not start: ${findProblem(deployment)}`);
  }
  for (const { process } of deployment.machines) process.pace = pace;
};

const scheduleFaults = (operator: ObedientOperator, { steps }: ObedientPlan): void => {
  const { deployment } = operator;
  const { world } = deployment;
  let atMs = 0;
  for (const { event, target, afterMs } of steps) {
    atMs += afterMs ?? 0;
    deployment.after(atMs, () => {
      const machine = deployment.hasLease
        ? deployment[target]
        : world.random.pick(deployment.listed);
      if (!machine?.up || operator.isSpared) return;
      world.log(`EVENT ${event.id} on ${machine.name}.`);
      event.begin(machine, deployment);
    });
  }
};

/** Like the doctor, a test of the fences promises no repair. */
const findLoop = (acts: readonly Act[]): Act | undefined =>
  acts.find(
    ({ what }) =>
      !/^baton fence-test \S+$/.test(what) &&
      acts.filter((act) => act.what === what).length > maxTries,
  );

const recover = async (operator: ObedientOperator): Promise<void> => {
  const { deployment, acts } = operator;
  const { world } = deployment;
  const firstAct = acts.length;
  let looks = 0;
  world.log('The faults have ended.');
  do {
    await operator.look();
    looks += 1;
    const loop = findLoop(acts.slice(firstAct));
    const problem = findProblem(deployment);
    if (loop) return operator.report('Loop', `${loop.what}, with ${problem}`);
    if (problem && looks > maxLooks) return operator.report('DeadEnd', problem);
  } while (!world.checker.isUnsafe && !(await awaitCalm(deployment, recoveryLookMs)));
};

const obey = async (operator: ObedientOperator, plan: ObedientPlan): Promise<void> => {
  const { deployment } = operator;
  const { world } = deployment;
  const lookUntil = async (getEndMs: () => number): Promise<void> => {
    while (deployment.nowMs < getEndMs() && !world.checker.isUnsafe) {
      const waitMs = world.random.between(plan.maxLookMs / 4, plan.maxLookMs);
      await advance(world, Math.min(waitMs, getEndMs() - deployment.nowMs));
      await operator.look();
    }
  };
  await start(operator, plan);
  scheduleFaults(operator, plan);
  if (plan.story) {
    const storyMs = deployment.nowMs + plan.storyAfterMs;
    await lookUntil(() => storyMs);
    world.log(`EVENT the story ${plan.story.id} begins.`);
    await plan.story.run(operator);
  }
  if (plan.story?.findProblem) {
    await advance(world, Math.max(0, deployment.busyUntilMs - deployment.nowMs));
    const problem = await plan.story.findProblem(operator);
    return problem === null ? undefined : operator.report('DeadEnd', problem);
  }
  await lookUntil(() => deployment.busyUntilMs);
  await recover(operator);
};

export interface ObedientOutcome extends DriverOutcome {
  readonly acts: readonly Act[];
  readonly followed: readonly string[];
  readonly skipped: readonly string[];
}

export const simulateObedience = async (plan: ObedientPlan): Promise<ObedientOutcome> => {
  let run: { operator: ObedientOperator; signing: SigningLog } | undefined;
  const outcome = await simulateDriver(plan, async (deployment): Promise<Finding[]> => {
    run = { operator: new ObedientOperator(deployment), signing: new SigningLog(deployment) };
    await obey(run.operator, plan);
    return [...listViolations(deployment), ...run.operator.findings];
  });
  if (!run) throw new TypeError('the run has not begun');
  const { acts, followed, skipped } = run.operator;
  const harm = await findHarmfulAct(plan, { acts, signing: run.signing, obey });
  const findings = [...outcome.findings, ...(harm ? [harm] : [])];
  return { ...outcome, findings, acts, followed: [...followed], skipped: [...skipped] };
};
