import { findExemption, type Deployment, type Exemption } from './exemptions.ts';
import { isOperatorCalled } from './paging.ts';
import type { Scheduler } from '../scheduler.ts';

/**
 * The liveness check. Once the faults have ended, Baton is on its own: its schedules run and
 * approvers answer, but nobody types a command, attests or repairs a machine. Each validator must
 * sign again with its lease HELD, unless an exemption applies and Baton has paged.
 */

export type Liveness =
  | { readonly result: 'recovered'; readonly afterMs: number }
  | { readonly result: Exemption | 'stuck'; readonly wasAdvised?: boolean };

export interface LivenessRun {
  readonly scheduler: Scheduler;
  readonly checker: { readonly violations: readonly string[]; violate(message: string): void };
  /** The current state of each validator. */
  readonly inspect: () => readonly Deployment[];
  /** Checks safety after each event. */
  readonly afterEach: () => void;
  readonly log: (message: string) => void;
}

const maxRecoveryMs = 600_000;
const pollMs = 1_000;
/**
 * Delayed requests, commands and paused functions still arrive for this long. An exemption that
 * begins later is Baton's own doing, and does not count.
 */
const lateEffectsMs = 60_000;
/** Longer than any process stays down or paused by itself. */
const minExemptMs = 30_000;
const surveyMs = 60_000;
/** A problem pages at the third survey that finds it, at the latest. */
const maxPageMs = 4 * surveyMs;

/**
 * An execution that is redriven into a request that has been closed meanwhile only waits for its
 * timeout, which can be longer than this check.
 */
const isBusy = ({ status, redrivenIn }: Deployment['executions'][number]): boolean =>
  status === 'RUNNING' && redrivenIn !== 'RequestApproval';

/** True if the lease is HELD, its holder signs, and none of its executions is at work. */
export const isRecovered = (deployment: Deployment): boolean => {
  const { lease, machines, executions, chain, publicKey } = deployment;
  const holder = machines.get(lease.holder);
  if (lease.phase !== 'HELD' || !holder?.nodeUp || !holder.canSign()) return false;
  if (executions.some(isBusy)) return false;
  return [0, 1, 2].some((age) => chain.getSigner(chain.head - age, publicKey) === holder.name);
};

export const describeState = ({ config, lease, machines, executions }: Deployment): string => {
  const last = executions.at(-1);
  return [
    `Term ${lease.term} is ${lease.phase} with holder ${machines.get(lease.holder)?.name ?? lease.holder}`,
    ...config.nodes.flatMap(({ id }) => machines.get(id)?.describe() ?? []),
    `Last execution: ${last ? last.error || last.status : 'none'}`,
  ].join('. ');
};

/** Returns a function that is polled with one validator's state until it returns a result. */
const followValidator = (): ((deployment: Deployment, elapsedMs: number) => Liveness | null) => {
  let exemptSinceMs: number | null = null;
  return (deployment, elapsedMs) => {
    if (isRecovered(deployment)) return { result: 'recovered', afterMs: elapsedMs };
    if (elapsedMs >= maxRecoveryMs) return { result: 'stuck' };
    if (exemptSinceMs === null && elapsedMs > lateEffectsMs) return null;
    const exemption = findExemption(deployment);
    exemptSinceMs = exemption === null ? null : (exemptSinceMs ?? elapsedMs);
    const isLasting = exemptSinceMs !== null && elapsedMs - exemptSinceMs >= minExemptMs;
    return exemption !== null && isLasting ? { result: exemption } : null;
  };
};

/** The survey is costly, so it runs only while a page is missing. */
const requirePages = async (run: LivenessRun, exempt: ReadonlySet<string>): Promise<void> => {
  const { scheduler, checker } = run;
  const startMs = scheduler.nowMs;
  const hasViolation = (): boolean => checker.violations.length > 0;
  const isUnreported = (deployment: Deployment): boolean =>
    exempt.has(deployment.name) && !isRecovered(deployment) && !isOperatorCalled(deployment);
  for (let elapsedMs = 0; !hasViolation(); elapsedMs += pollMs) {
    const unreported = run.inspect().filter(isUnreported);
    const [first] = unreported;
    if (first === undefined) return;
    if (elapsedMs >= maxPageMs) {
      checker.violate(
        `no page: ${first.config.id} needs an operator (${findExemption(first)}), and nobody was called. ${describeState(first)}`,
      );
    } else if (elapsedMs % surveyMs === 0) {
      for (const lambda of new Set(unreported.map((deployment) => deployment.lambda))) {
        void lambda.invoke('Survey', {}, undefined);
      }
    }
    await scheduler.run(startMs + elapsedMs + pollMs, hasViolation, run.afterEach);
  }
};

/** Returns one result for each validator, or fewer if a violation ends the run first. */
export const checkLiveness = async (run: LivenessRun): Promise<Liveness[]> => {
  const { scheduler, checker } = run;
  const startMs = scheduler.nowMs;
  const hasViolation = (): boolean => checker.violations.length > 0;
  const open = new Map(run.inspect().map(({ name }) => [name, followValidator()]));
  const results: Liveness[] = [];
  const exempt = new Set<string>();
  for (let elapsedMs = 0; open.size > 0; elapsedMs += pollMs) {
    await scheduler.run(startMs + elapsedMs, hasViolation, run.afterEach);
    if (hasViolation()) break;
    const deployments = run.inspect();
    for (const [name, follow] of open) {
      const deployment = deployments.find((candidate) => candidate.name === name);
      const liveness = deployment && follow(deployment, elapsedMs);
      if (liveness === null) continue;
      open.delete(name);
      // A command that was still running has retired it.
      if (!deployment || !liveness) continue;
      results.push(liveness);
      run.log(`Liveness of ${name}: ${liveness.result}.`);
      if (liveness.result === 'stuck') {
        checker.violate(
          `no recovery: ${maxRecoveryMs / 60_000} minutes after the faults ended, ${deployment.config.id} still needs an operator. ${describeState(deployment)}`,
        );
      } else if (liveness.result !== 'recovered') exempt.add(name);
    }
  }
  await requirePages(run, exempt);
  return results;
};
