import { parseCommand, parseEndCode, reportsLostKey } from '../compat/legacy-text.ts';
import { getEndReason, hasYielded, type Attempt } from '../failover/attempts.ts';
import { isFailure } from '../failover/endings.ts';
import { allowsPowerOnAfterFence } from '../failover/fencing/power-on.ts';
import { endWithPeriod } from '../format.ts';
import { formatUtc } from '../safety/time.ts';
import { isBlockedByWatermark } from '../watch/halted-chain.ts';
import { getOngoingOutage } from '../watch/outage.ts';
import { joinSentences, withRepair, type Advice, type Remedy } from '../advice.ts';
import type { Evaluation } from './evaluation.ts';
import { afterResume } from './lockout.ts';
import { isIdle, type NodeView } from './nodes.ts';
import type { Outlook } from './outlook.ts';
import type { Finding } from './problem.ts';
import { adviseOnRefusal, findStandbyRemedy, toRemedy } from './refusal.ts';
import { sealAgain } from './repair-words.ts';
import { adviseOnSigner, describeFault } from './repairs.ts';
import type { ValidatorSnapshot } from './snapshot.ts';
import { adviseUnfenceable } from './way-out.ts';

/**
 * A validator that is down or has an unfinished term, with no running execution: what was tried,
 * and how to proceed.
 */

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
const adviseAfterAttempt = (
  validator: string,
  last: Attempt | undefined,
  outlook: Outlook | null,
): Remedy => {
  const code = last?.end && parseEndCode(last.end);
  if (last?.end && (code === 'DryRun' || code === 'TableReplaced')) return toRemedy(last.end.next);
  const isKeyLost =
    code === 'KeyMissing' || (code === 'KeyServiceFailed' && reportsLostKey(last?.end?.what ?? ''));
  if (isKeyLost) return sealAgain(validator);
  if (code === 'KeyServiceFailed') {
    const action =
      "Enable the stack's KMS key if it is disabled, or else undo the last change to its policy.";
    return { action, command: `baton doctor ${validator}` };
  }
  const isRetried = last && outlook?.isAutomatic && !endsForOperator.includes(getEndReason(last));
  return toRemedy(isRetried ? `baton explain ${last.execution}` : `baton failover ${validator}`);
};

export const describeAttempt = ({ end }: Attempt): string =>
  end
    ? `The last attempt to fail over has ended: ${endWithPeriod(end.what)}`
    : 'The last attempt to fail over stopped before its end.';

/** Newest first. */
const listTried = ({ lease, outage, attempts }: ValidatorSnapshot): Attempt[] => {
  const beganMs = getOngoingOutage(outage)?.beganMs ?? Infinity;
  const claim = lease?.phase === 'HELD' ? undefined : lease?.claim;
  return attempts.filter(
    (attempt) =>
      !hasYielded(attempt) &&
      ((attempt.end?.atMs ?? attempt.startedMs) >= beganMs || attempt.execution === claim),
  );
};

const adviseLowering = (snapshot: ValidatorSnapshot, { nodes }: Evaluation): Remedy | undefined => {
  const holder = nodes.find((node) => node.holder);
  const command = adviseOnWatermark(snapshot, holder, listTried(snapshot));
  return command === undefined ? undefined : afterResume(snapshot, toRemedy(command));
};

/** A machine that is not back this long after its power cut needs an operator. */
const powerCycleMs = 300_000;

/** Null unless Baton has just cut the power of a holder that it may start again. */
const describePowerCycle = (
  { config, lease, pause, frozen, restored, atMs }: ValidatorSnapshot,
  { nodes }: Evaluation,
  { action }: Remedy,
): Partial<Finding> | null => {
  const holder = nodes.find((node) => node.holder);
  if (!config || holder?.guard !== 'silent' || pause || frozen || restored) return null;
  if (lease?.phase !== 'FENCED' || lease.evidence?.kind !== 'powered-off') return null;
  const dueMs = lease.evidence.atMs + powerCycleMs;
  if (atMs >= dueMs || !allowsPowerOnAfterFence(config, holder.id)) return null;
  return {
    title: 'is down, and Baton is restarting its machine',
    outlook: `Baton has cut the power of ${holder.name}, and tries to power it on again.`,
    action: joinSentences(
      `Do the following only if the guard of ${holder.name} is still silent at ${formatUtc(dueMs)}.`,
      action,
    ),
  };
};

export const describeLockout = (
  snapshot: ValidatorSnapshot,
  evaluation: Evaluation,
  lockout: Advice,
): Finding => {
  const [last] = listTried(snapshot);
  return {
    code: 'KeptDown',
    title: 'is down, and stays down until you act',
    ...lockout,
    happened: joinSentences(last && describeAttempt(last), lockout.happened),
    ...describePowerCycle(snapshot, evaluation, lockout),
    ...(adviseLowering(snapshot, evaluation) ?? adviseUnfenceable(snapshot)),
  };
};

const describeStoppedMembers = (
  { validator, pause }: ValidatorSnapshot,
  nodes: readonly NodeView[],
): Finding => {
  const idle = nodes.find(({ current, drain }) => isIdle(current) && current?.synced && !drain);
  const down = {
    code: 'Down',
    level: pause ? 'look' : 'act',
    outlook:
      'Baton starts no failover for an active-active validator, which signs again as soon as one member works.',
  } as const;
  if (idle) {
    return {
      ...down,
      happened: `No member signs. ${idle.name} is ready, but is not a member.`,
      action: `Make ${idle.name} a member:`,
      command: `baton gate add ${validator} ${idle.name}`,
    };
  }
  const inService = nodes.filter(({ drain }) => drain === null);
  return {
    ...down,
    happened: joinSentences('No member signs.', ...inService.map(describeFault)),
    action: joinSentences(
      'One working member is enough.',
      ...inService.map(adviseOnSigner),
      'To see the state of each:',
    ),
    command: `baton gate show ${validator}`,
  };
};

/** What keeps a failover from curing the outage. It completes "VALIDATOR is down, and". */
const describeHindrance = (
  { pause, frozen }: ValidatorSnapshot,
  { couldMove, nodes }: Evaluation,
  last: Attempt | undefined,
): string | null => {
  const standbys = nodes.filter(({ holder }) => !holder);
  if (pause) return 'paused';
  if (frozen) return 'all failovers are stopped';
  if (standbys.length === 0) return 'has no standby';
  if (couldMove.code === 'CandidateNotReady') {
    if (standbys.some(({ guard }) => guard !== 'silent')) return 'no standby is ready';
    return standbys.length === 1 ? 'its standby does not respond' : 'no standby responds';
  }
  if (isFailure(last?.end)) return 'its failover has failed';
  return couldMove.answer === 'no' ? 'cannot fail over' : null;
};

/** The holder's repair comes first, because it needs neither a proof nor an approval. */
const adviseOnStall = (
  snapshot: ValidatorSnapshot,
  { health, couldMove, nodes }: Evaluation,
  { last, outlook }: { readonly last: Attempt | undefined; readonly outlook: Outlook | null },
): Remedy => {
  const { validator, lease, pause } = snapshot;
  const isRefused = couldMove.answer === 'no';
  const remedy =
    adviseUnfenceable(snapshot) ??
    (isRefused
      ? adviseOnRefusal(snapshot, couldMove)
      : adviseAfterAttempt(validator, last, outlook));
  const holder = nodes.find((node) => node.holder);
  const hasKey = lease?.phase === 'HELD' || lease?.phase === 'RELEASED';
  const maySign = health === 'failing' && hasKey && !pause;
  // A node of another table may sign, so that comes first.
  if (last && getEndReason(last) === 'TableReplaced') return remedy;
  if (!holder || !maySign || !(isRefused || isFailure(last?.end))) return remedy;
  const repair = adviseOnSigner(holder);
  const standby = couldMove.code === 'CandidateNotReady' && findStandbyRemedy(snapshot);
  if (!standby || repair === null) return withRepair(repair, remedy);
  if (holder.guard === 'silent' && standby.isSilent && standby.command === null) {
    const action = `Start the machine of ${holder.name} if it is down: it is the holder, and needs no failover. If it does not come back, start the machine of ${standby.name}, so that Baton can fail over.`;
    return { action, command: null };
  }
  return withRepair(`One working node is enough. ${repair}`, remedy);
};

export const describeStall = (
  snapshot: ValidatorSnapshot,
  evaluation: Evaluation,
  outlook: Outlook | null,
): Finding => {
  const { lease, config, pause } = snapshot;
  const { health, healthWhy, couldMove, nodes } = evaluation;
  if (config?.custody === 'gate') return describeStoppedMembers(snapshot, nodes);
  const [last] = listTried(snapshot);
  const holder = nodes.find((node) => node.holder);
  const lowering = adviseLowering(snapshot, evaluation);
  const refusal = couldMove.answer === 'no' && !lowering ? couldMove : undefined;
  const isUnfinished = lease !== undefined && lease.phase !== 'HELD';
  const isNews = last && getEndReason(last) !== refusal?.code;
  const happened = joinSentences(
    holder && describeFault(holder),
    isNews && describeAttempt(last),
    isUnfinished && `Term ${lease.term} is unfinished (${lease.claim}).`,
    refusal?.reason,
  );
  const hindrance = health === 'failing' && describeHindrance(snapshot, evaluation, last);
  const isOnlyUnsettled =
    outlook?.isAutomatic && health === 'healthy' && lease?.phase === 'RELEASED';
  return {
    code: health === 'failing' ? 'Down' : 'Stuck',
    level: pause || isOnlyUnsettled ? 'look' : 'act',
    ...(hindrance && { title: `is down, and ${hindrance}` }),
    ...(health !== 'failing' && {
      title: `is stuck ${isUnfinished ? 'in an unfinished failover' : 'on a halted chain'}`,
    }),
    happened: happened || healthWhy,
    outlook: joinSentences(
      refusal && outlook?.isAutomatic && 'No failover can succeed in this state.',
      outlook?.message ?? 'Baton is running no failover.',
    ),
    ...(lowering ?? adviseOnStall(snapshot, evaluation, { last, outlook })),
  };
};
