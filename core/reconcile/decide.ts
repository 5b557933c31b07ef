import type { ValidatorConfig } from '../config/config.ts';
import { type Attempt, getEndReason, isByWatch } from '../failover/attempts.ts';
import { failoverName, retryName } from '../failover/execution-names.ts';
import { planRetry, type RetryFacts } from '../failover/assess/retry.ts';
import type { ExecutionName } from '../safety/ids.ts';
import { endClaim, type Lease } from '../safety/lease.ts';
import { isMidMove } from '../safety/resumption.ts';
import { formatUtc, type EpochMs } from '../safety/time.ts';
import { excuseTexts } from '../watch/excuse.ts';
import type { Outage } from '../watch/outage.ts';
import {
  addEnds,
  listOpenExecutions,
  listUnrecordedEnds,
  type ExecutionStatuses,
} from './executions.ts';
import { isOutOfSight, type Sample, type VerdictState } from '../watch/verdict.ts';
import { decideWithdrawal, type WithdrawAction, type Withdrawal } from './withdrawal.ts';

/**
 * What a watcher does about one validator in one round. The decision depends only on the stored
 * state and on fresh observations, so a second or a restarted watcher reaches the same one.
 */

export interface Observed extends Omit<RetryFacts, 'lease' | 'outage'> {
  readonly verdict: VerdictState;
  /** The evidence for the verdict, as operators read it. */
  readonly details: string;
  /** The latest probes, oldest first. */
  readonly samples: readonly Sample[];
  /**
   * The holder's guard is silent or down, and either a vantage shows misses or the chain has halted
   * for no other known reason.
   */
  readonly holderDown: boolean;
  readonly hasFewVantages: boolean;
  /** Undefined if there is none, or if this round had no reason to read it. */
  readonly lease: Lease | undefined;
  readonly paused: boolean;
  readonly excuse?: Outage['excuse'];
  /** What this watcher requested and has not yet found in the journal. */
  readonly requested: ExecutionName | null;
  /** An execution that is missing here, and has no end in the journal, counts as running. */
  readonly executions: ExecutionStatuses;
  /** Identifies the current streak of unhealthy rounds. All vantages share it. */
  readonly episode: string;
  /** When that streak began. */
  readonly beganMs: number;
  /** Operators have been paged about it. */
  readonly paged: boolean;
  /** The verdict of that page, if it is known. */
  readonly pagedAs?: VerdictState | undefined;
  readonly nowMs: EpochMs;
}

export interface StartAction {
  readonly kind: 'start';
  readonly name: ExecutionName;
  /** False if it only finishes a move that has begun. The hourly limits do not count that. */
  readonly isNewMove: boolean;
  /** The earlier execution whose slot in the hourly limits this one takes over. */
  readonly replaces: ExecutionName | null;
}

export type Action =
  | StartAction
  | WithdrawAction
  | { readonly kind: 'record'; readonly attempt: Attempt }
  | { readonly kind: 'page' };

export type Reason =
  | 'Healthy'
  | 'NotDown'
  | 'AlertOnly'
  | 'NotEnrolled'
  | 'Retired'
  | 'Paused'
  | NonNullable<Outage['excuse']>
  | 'Running'
  | Withdrawal['reason']
  | 'Denied'
  | 'DryRun'
  | 'BackingOff'
  | 'JustMoved'
  | 'Failover'
  | 'Retry'
  | 'FinishTerm'
  | 'SettleTerm';

export interface Decision {
  readonly reason: Reason;
  /** What the watcher does and why, in one line. */
  readonly message: string;
  readonly actions: readonly Action[];
}

const wait = (reason: Reason, message: string): Decision => ({ reason, message, actions: [] });

/** A chain that halted together with the validator may be waiting for it. */
const isDown = ({ verdict, holderDown }: Observed): boolean =>
  verdict === 'failing' || ((verdict === 'halted' || verdict === 'unobservable') && holderDown);

const isAlertOnly = ({ policy, custody }: ValidatorConfig): boolean =>
  policy.mode === 'watch' || custody === 'gate';

/** From bad to worst. */
const pagedVerdicts: readonly VerdictState[] = ['unobservable', 'halted', 'failing'];

/** Pages once for each streak and again when it gets worse, but only about what no execution will report. */
const shouldPage = (observed: Observed): boolean => {
  const { config, verdict, paged, pagedAs = verdict, paused } = observed;
  const isWorse = pagedVerdicts.indexOf(verdict) > pagedVerdicts.indexOf(pagedAs);
  if ((paged && !isWorse) || paused || verdict === 'healthy') return false;
  const isAsking = observed.attempts.some(
    ({ move, end }) => !end && (move?.answerByMs ?? 0) > observed.nowMs,
  );
  return (
    (verdict === 'failing' && isAlertOnly(config) && observed.excuse !== 'HandOver') ||
    verdict === 'halted' ||
    (isOutOfSight(observed.samples, config.policy.verdict) && !observed.holderDown && !isAsking)
  );
};

/** Why the validator needs no execution, or null if it needs one. */
const findReasonToIdle = (observed: Observed): Decision | null => {
  const { config, verdict, lease } = observed;
  if (lease?.claim === endClaim) return wait('Retired', 'An operator has ended the lease.');
  if (lease && isMidMove(lease)) return null;
  if (verdict === 'healthy') {
    if (lease?.phase !== 'RELEASED') return wait('Healthy', 'The validator signs.');
    // Verify could not succeed, and each attempt would hold up a failover.
    const report = lease.evidence ? undefined : observed.reports[lease.holder];
    const isInOldTerm = report !== undefined && (report.armedTerm ?? 0) < lease.term;
    return isInOldTerm ? wait('Healthy', 'The holder signs, but has not read its new term.') : null;
  }
  if (!isDown(observed)) return wait('NotDown', `The verdict is ${verdict}, not failing.`);
  return isAlertOnly(config) ? wait('AlertOnly', 'Its policy allows only alerts.') : null;
};

/** The first name from `name` on that the journal does not show as used. */
const findUnusedName = (
  name: ExecutionName,
  lease: Lease,
  attempts: readonly Attempt[],
): ExecutionName =>
  attempts.some(({ execution }) => execution === name)
    ? findUnusedName(retryName({ ...lease, after: name }), lease, attempts)
    : name;

/** Assess has freed the slot of what it refused, and an execution that took the term keeps its own. */
const holdsSlot = (attempt: Attempt, lease: Lease): boolean =>
  isByWatch(attempt) &&
  attempt.execution !== lease.claim &&
  (attempt.end?.name !== 'Refused' || attempt.move !== undefined);

/**
 * True while the verdict still counts duties that the previous holder missed. An execution could
 * move, or page operators about, a validator that signs.
 */
const predatesMove = (observed: Observed, lease: Lease): boolean => {
  const { config, history, beganMs, nowMs } = observed;
  const settledMs = history.find(({ execution }) => execution === lease.claim)?.atMs ?? -Infinity;
  const windowMs = config.policy.verdict.window * config.timing.probeMs;
  return lease.phase === 'HELD' && beganMs < settledMs && Math.abs(nowMs - settledMs) < windowMs;
};

const decideStart = (observed: Observed, lease: Lease): Decision => {
  const { verdict, episode, beganMs, attempts, nowMs } = observed;
  const { term, phase, claim } = lease;
  const first = verdict === 'healthy' ? undefined : failoverName({ ...lease, episode });
  const plan = planRetry({ ...observed, lease, outage: first ? { beganMs, first } : null });
  if (plan.state === 'denied') return wait('Denied', `An approver denied ${plan.after.execution}.`);
  if (plan.state === 'dry-run') return wait('DryRun', 'The stack is deployed as a dry run.');
  const after = plan.state === 'retry' ? plan.after : undefined;
  const ending = after && `${after.execution} ended as ${getEndReason(after)}`;
  if (plan.state === 'retry' && nowMs < plan.atMs) {
    return wait('BackingOff', `${ending}. The next try is at ${formatUtc(plan.atMs)}.`);
  }

  const name = findUnusedName(
    first && !after && phase === 'HELD'
      ? first
      : retryName({
          ...lease,
          after: after?.execution ?? claim,
        }),
    lease,
    attempts,
  );
  const start = (reason: Reason, why: string, isNewMove: boolean): Decision => {
    const replaces = isNewMove && after && holdsSlot(after, lease) ? after.execution : null;
    return {
      reason,
      message: `Starting ${name}, because ${why}.`,
      actions: [{ kind: 'start', name, isNewMove, replaces }],
    };
  };
  if (isMidMove(lease)) return start('FinishTerm', `term ${term} was left in ${phase}`, false);
  if (verdict === 'healthy') return start('SettleTerm', `the holder of term ${term} signs`, false);
  return ending
    ? start('Retry', `${ending} and the validator is still down`, true)
    : start('Failover', 'the validator is down', true);
};

const decideExecution = (observed: Observed): Decision => {
  const { lease, paused } = observed;
  const idle = findReasonToIdle(observed);
  if (!lease) return idle ?? wait('NotEnrolled', 'The validator has no lease.');
  const running = listOpenExecutions({ ...observed, lease });
  const withdrawal = decideWithdrawal({ ...observed, lease }, running);
  if (withdrawal) return withdrawal;
  if (idle) return idle;
  if (running.length > 0) return wait('Running', `Waiting for ${running.join(' and ')}.`);
  if (paused) return wait('Paused', 'The validator is paused.');
  if (observed.excuse) return wait(observed.excuse, excuseTexts[observed.excuse]);
  return predatesMove(observed, lease) && !observed.holderDown
    ? wait('JustMoved', 'The new holder was seen signing, and the verdict is older than that.')
    : decideStart(observed, lease);
};

export const decide = (observed: Observed): Decision => {
  const { lease, attempts, executions } = observed;
  const ends = lease ? listUnrecordedEnds({ lease, attempts }, executions) : [];
  const decision = decideExecution({ ...observed, attempts: addEnds(attempts, ends) });
  return {
    ...decision,
    actions: [
      // Before a start, so that the journal keeps the executions in order.
      ...ends.map((attempt): Action => ({ kind: 'record', attempt })),
      ...decision.actions,
      ...(shouldPage(observed) ? [{ kind: 'page' } as const] : []),
    ],
  };
};
