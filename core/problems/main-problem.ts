import { getEndReason, hasYielded, type Attempt } from '../failover/attempts.ts';
import { hasFailedDuring } from '../failover/endings.ts';
import { isDrainMove } from '../failover/execution-names.ts';
import { parseCommand, parseEndCode } from '../compat/legacy-text.ts';
import type { ExecutionName } from '../safety/ids.ts';
import { getRecordedExcuse } from '../watch/excuse.ts';
import { isBlockedByWatermark } from '../watch/halted-chain.ts';
import { getOngoingOutage } from '../watch/outage.ts';
import type { Evaluation } from './evaluation.ts';
import type { Advice } from './kinds.ts';
import { findLockout, afterResume, restoredTableAdvice } from './lockout.ts';
import { isIdle, type NodeView } from './nodes.ts';
import { getOutlook, type Outlook } from './outlook.ts';
import type { Finding } from './problem.ts';
import type { ValidatorSnapshot } from './snapshot.ts';
import { adviseUnfenceable } from './way-out.ts';
import { endWithPeriod } from '../format.ts';

/** The problem that describes the state of a whole validator, and what to do about it. */

const isWatermarkAdvice = (next: string): boolean => {
  const [, subcommand, , option] = parseCommand(next);
  return subcommand === 'lower-floor' || (subcommand === 'failover' && option === '--to');
};

/** If the starting watermark keeps the holder from signing: lower it, or fail back. */
const adviseOnWatermark = (
  { validator, lease }: ValidatorSnapshot,
  holder: NodeView | undefined,
  tried: readonly Attempt[],
): string | undefined => {
  const newest = tried.find(({ end }) => isWatermarkAdvice(end?.next ?? ''))?.end?.next;
  if (lease?.phase === 'RELEASED') return newest;
  // An enrolment's term has had no Verify to give that advice.
  const isBlocked = lease?.phase === 'HELD' && isBlockedByWatermark(holder?.current ?? undefined);
  return isBlocked ? (newest ?? `baton lower-floor ${validator}`) : undefined;
};

/** After these, `baton failover` gets further than Watch's retry, or gets there much sooner. */
const endsForOperator: readonly string[] = [
  'AttestationDeclined',
  'AttestationExpired',
  'CircuitBreaker',
  'CoolDown',
  'Denied',
  'Expired',
  'NeedsOperator',
];

/** Advises no failover that would only repeat Watch's next try. */
const chooseCommand = (
  validator: string,
  last: Attempt | undefined,
  outlook: Outlook | null,
): string => {
  const code = last?.end && parseEndCode(last.end);
  if (last?.end && (code === 'DryRun' || code === 'TableReplaced')) return last.end.next;
  const isRetried = last && outlook?.isAutomatic && !endsForOperator.includes(getEndReason(last));
  return isRetried ? `baton explain ${last.execution}` : `baton failover ${validator}`;
};

const describeAttempt = ({ execution, end }: Attempt): string =>
  `Tried ${execution}: ${endWithPeriod(end?.what ?? 'It stopped before its end')}`;

const describeStoppedMembers = (
  { validator, pause }: ValidatorSnapshot,
  nodes: readonly NodeView[],
): Finding => {
  const idle = nodes.find(({ current, drain }) => isIdle(current) && current?.synced && !drain);
  const parts = {
    happened: idle
      ? `No member signs. ${idle.name} is ready, but is not a member.`
      : 'No member signs.',
    next: 'Baton starts no failover for an active-active validator, which signs again as soon as one member works.',
  };
  return {
    code: 'Down',
    level: pause ? 'look' : 'act',
    text: `${parts.happened} ${parts.next}`,
    command: idle ? `baton gate add ${validator} ${idle.name}` : `baton gate show ${validator}`,
    parts,
  };
};

/**
 * For a validator that is down or has an unfinished term, with no running execution: what was
 * tried, and how to proceed.
 */
const describeStall = (
  snapshot: ValidatorSnapshot,
  { health, couldMove, nodes }: Evaluation,
  outlook: Outlook | null,
  lockout: Advice | null = null,
): Finding => {
  const { validator, lease } = snapshot;
  const beganMs = getOngoingOutage(snapshot.outage)?.beganMs ?? Infinity;
  const unfinished = lease && lease.phase !== 'HELD' ? lease : undefined;
  const tried = snapshot.attempts.filter(
    (attempt) =>
      !hasYielded(attempt) &&
      ((attempt.end?.atMs ?? attempt.startedMs) >= beganMs ||
        attempt.execution === unfinished?.claim),
  );
  const [last] = tried;
  const holder = nodes.find((node) => node.holder);
  const lowering = adviseOnWatermark(snapshot, holder, tried);
  const watermarkAdvice = lowering && afterResume(snapshot, lowering);
  const distress = holder?.current?.distress;
  const wayOut = adviseUnfenceable(snapshot);
  const attempt = last && describeAttempt(last);
  if (lockout) {
    const text = [attempt, lockout.text, wayOut?.text].filter(Boolean).join(' ');
    return {
      code: 'KeptDown',
      text,
      command: watermarkAdvice ?? wayOut?.command ?? lockout.command,
    };
  }
  if (snapshot.config?.custody === 'gate') return describeStoppedMembers(snapshot, nodes);
  const happened = [
    distress && `The guard of ${holder.name} reports: ${endWithPeriod(distress)}`,
    attempt,
    unfinished && `Term ${unfinished.term} is unfinished (${unfinished.claim}).`,
  ].filter(Boolean);
  const next = [
    outlook?.message ?? 'No failover is running.',
    couldMove.answer === 'no' && watermarkAdvice === undefined && couldMove.reason,
    wayOut?.text,
  ].filter(Boolean);
  const command =
    watermarkAdvice ?? wayOut?.command ?? couldMove.next ?? chooseCommand(validator, last, outlook);
  const isOnlyUnsettled =
    outlook?.isAutomatic && health === 'healthy' && lease?.phase === 'RELEASED';
  return {
    code: health === 'failing' ? 'Down' : 'Stuck',
    level: snapshot.pause || isOnlyUnsettled ? 'look' : 'act',
    text: [...happened, ...next].join(' '),
    command,
    parts: { happened: happened.join(' '), next: next.join(' ') },
  };
};

const healthCodes = {
  suspect: 'MissingSignatures',
  halted: 'Halted',
  unobservable: 'Unobservable',
  unknown: 'StateUnknown',
} as const;

const describeMove = (
  snapshot: ValidatorSnapshot,
  running: ExecutionName,
  { health }: Evaluation,
): Finding => {
  const explain = `baton explain ${running}`;
  if (isDrainMove(running) && health !== 'failing') {
    const text = 'A drain or a return to its preferred node is moving it.';
    return { code: 'Moving', level: 'note', text, command: explain };
  }
  const wayOut = adviseUnfenceable(snapshot);
  const next = ['A failover is running.', wayOut?.text].filter(Boolean).join(' ');
  const command = wayOut?.command ?? explain;
  const outage = getOngoingOutage(snapshot.outage);
  const failed = outage && snapshot.attempts.find((attempt) => hasFailedDuring(attempt, outage));
  // After one failure, a retry is no reason to expect that the validator will sign again by itself.
  if (!failed || (health !== 'failing' && health !== 'halted')) {
    return { code: 'Moving', text: next, command };
  }
  const happened = describeAttempt(failed);
  return {
    code: health === 'failing' ? 'Down' : 'Stuck',
    level: snapshot.pause ? 'look' : 'act',
    text: `${happened} ${next}`,
    command,
    parts: { happened, next },
  };
};

/** Null if the validator signs and no failover is running. */
export const findMainProblem = (
  snapshot: ValidatorSnapshot,
  evaluation: Evaluation,
): Finding | null => {
  const { validator, readErrors, lease, running } = snapshot;
  const { waits, health } = evaluation;
  const doctor = `baton doctor ${validator}`;
  if (waits) {
    const text = `${waits.sentence} ${waits.deadline}`;
    return { code: 'AwaitingAnswer', text, command: waits.command };
  }
  const lockout = findLockout(snapshot, evaluation);
  if (lockout) return describeStall(snapshot, evaluation, null, lockout);
  if (readErrors.malformed !== null) {
    return {
      code: 'Unreadable',
      text: `Cannot be read: ${readErrors.malformed}.`,
      command: doctor,
    };
  }
  if (snapshot.restored) return { code: 'TableRestored', ...restoredTableAdvice };
  if (running[0]) return describeMove(snapshot, running[0], evaluation);
  const excuse = health === 'failing' && getRecordedExcuse(snapshot.outage, snapshot.atMs);
  if (excuse) {
    const { text, untilMs } = excuse;
    const parts = { happened: text, next: 'Baton keeps probing.' };
    return { code: 'Down', level: 'look', text, parts, command: null, excusedUntilMs: untilMs };
  }
  // Its first signature after it has returned to the set settles the term.
  if (health === 'inactive' && lease?.phase === 'RELEASED') return null;
  const isUnfinished = lease && lease.phase !== 'HELD';
  const outlook = getOutlook(snapshot, evaluation);
  if (health === 'failing' || isUnfinished || outlook !== null) {
    return describeStall(snapshot, evaluation, outlook);
  }
  if (health === 'healthy' || health === 'inactive') return null;
  return { code: healthCodes[health], text: evaluation.healthWhy, command: doctor };
};
