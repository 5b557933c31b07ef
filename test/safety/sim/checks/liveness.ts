import {
  findExemption,
  holdResponsible,
  isHaltNeedless,
  type Deployment,
  type Exemption,
} from './exemptions.ts';
import { isOperatorCalled } from './paging.ts';
import type { Scheduler } from '../scheduler.ts';
import type { ViolationReporter } from './violations.ts';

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
  readonly checker: ViolationReporter;
  /** The current state of each validator. */
  readonly inspect: () => readonly Deployment[];
  /** Checks safety after each event. */
  readonly afterEach: () => void;
  readonly log: (message: string) => void;
}

const maxRecoveryMs = 600_000;
const pollMs = 1_000;
/** The labels of events that may still do harm: delayed requests, commands, orders and functions. */
const lateFaults = /^(fault|survey|provider|install|operator|ssm queue)$|, (late|once more)$/;
/** The label of events with which a machine or its client comes back by itself. */
const machineEvents = / machine$/;
/** A move passes through states that look exempt, so the check goes on for this long. */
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

/** A fault has begun to stop it, and its guard may still report that it is ready. */
const hasDyingMachine = ({ machines, ec2 }: Deployment): boolean =>
  [...machines.values()].some(
    (machine) => machine.power === 'stopping' && !ec2.isStoppedOnRequest(machine),
  );

/** Returns a function that is polled with one validator's state until it returns a result. */
const followValidator = (
  scheduler: Scheduler,
): ((deployment: Deployment, elapsedMs: number) => Liveness | null) => {
  const untilMs = scheduler.nowMs + maxRecoveryMs;
  let lastFaultMs = scheduler.findLastDueMs(lateFaults, untilMs);
  const lastReturnMs = scheduler.findLastDueMs(machineEvents, untilMs);
  /** An execution that began before the last fault may act on what it saw then. */
  const isCalm = ({ executions }: Deployment): boolean =>
    scheduler.nowMs >= lastFaultMs &&
    !executions.some((execution) => isBusy(execution) && execution.startMs <= lastFaultMs);
  let listForfeited: ReturnType<typeof holdResponsible> | undefined;
  let exemptSinceMs: number | null = null;
  return (deployment, elapsedMs) => {
    if (isRecovered(deployment)) return { result: 'recovered', afterMs: elapsedMs };
    if (elapsedMs >= maxRecoveryMs) return { result: 'stuck' };
    if (hasDyingMachine(deployment)) lastFaultMs = Math.max(lastFaultMs, scheduler.nowMs + pollMs);
    const exemption = findExemption(deployment, listForfeited?.(deployment));
    if (exemption === null) {
      if (isCalm(deployment)) listForfeited ??= holdResponsible(deployment);
      exemptSinceMs = null;
      return null;
    }
    // This state arose before Baton acted, so what it tries from here on forfeits nothing.
    listForfeited = undefined;
    exemptSinceMs ??= elapsedMs;
    const isLasting = scheduler.nowMs >= lastReturnMs && elapsedMs - exemptSinceMs >= minExemptMs;
    return isLasting ? { result: exemption } : null;
  };
};

const explainStuck = (deployment: Deployment): string => {
  const { id } = deployment.config;
  if (isHaltNeedless(deployment)) {
    return `needless halt: Baton knew the last vote of ${id}, and its starting watermark blocks the next`;
  }
  const forfeited = findExemption(deployment);
  const cause = forfeited === null ? '' : `, in a state that Baton brought about (${forfeited})`;
  return `no recovery: ${maxRecoveryMs / 60_000} minutes after the faults ended, ${id} still needs an operator${cause}`;
};

/**
 * A daemon of kind `systemd` names no key. If its probes follow another validator that signs, and its
 * own holder signs too, nothing that Baton can read shows a fault.
 */
const looksHealthy = (deployment: Deployment): boolean => {
  const { config, lease, machines, chain, publicKey } = deployment;
  return (
    config.chain.kind === 'systemd' &&
    findExemption(deployment) === 'wrongKey' &&
    machines.get(lease.holder)?.canSign() === true &&
    [0, 1, 2].some((age) => chain.getSigner(chain.head - age, publicKey) !== undefined)
  );
};

/** The survey is costly, so it runs only while a page is missing. */
const requirePages = async (run: LivenessRun, exempt: ReadonlySet<string>): Promise<void> => {
  const { scheduler, checker } = run;
  const startMs = scheduler.nowMs;
  const isUnsafe = (): boolean => checker.isUnsafe;
  const isUnreported = (deployment: Deployment): boolean =>
    exempt.has(deployment.name) &&
    !isRecovered(deployment) &&
    !looksHealthy(deployment) &&
    !isOperatorCalled(deployment);
  for (let elapsedMs = 0; !isUnsafe(); elapsedMs += pollMs) {
    const unreported = run.inspect().filter(isUnreported);
    const [first] = unreported;
    if (first === undefined) return;
    if (elapsedMs >= maxPageMs) {
      checker.violateLiveness(
        `no page: ${first.config.id} needs an operator (${findExemption(first)}), and nobody was called. ${describeState(first)}`,
      );
      return;
    }
    if (elapsedMs % surveyMs === 0) {
      for (const lambda of new Set(unreported.map((deployment) => deployment.lambda))) {
        void lambda.invoke('Survey', {}, undefined);
      }
    }
    await scheduler.run(startMs + elapsedMs + pollMs, isUnsafe, run.afterEach);
  }
};

/** Returns one result for each validator, or fewer if a violation of safety ends the run first. */
export const checkLiveness = async (run: LivenessRun): Promise<Liveness[]> => {
  const { scheduler, checker } = run;
  const startMs = scheduler.nowMs;
  const isUnsafe = (): boolean => checker.isUnsafe;
  const open = new Map(run.inspect().map(({ name }) => [name, followValidator(scheduler)]));
  const results: Liveness[] = [];
  const exempt = new Set<string>();
  for (let elapsedMs = 0; open.size > 0; elapsedMs += pollMs) {
    await scheduler.run(startMs + elapsedMs, isUnsafe, run.afterEach);
    if (isUnsafe()) break;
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
        checker.violateLiveness(`${explainStuck(deployment)}. ${describeState(deployment)}`);
      } else if (liveness.result !== 'recovered') exempt.add(name);
    }
  }
  await requirePages(run, exempt);
  return results;
};
