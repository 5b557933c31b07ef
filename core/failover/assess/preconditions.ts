import { getPrincipalName } from '../../safety/approval.ts';
import { endClaim, type Lease } from '../../safety/lease.ts';
import { dayMs, formatUtc, type EpochMs } from '../../safety/time.ts';
import type { AssessInput } from './assess-input.ts';
import { mayFenceWhileFrozen } from '../limits/breaker.ts';
import { isDrill } from '../execution-names.ts';
import { isInterrupted } from './interrupted.ts';
import {
  toResult,
  refuse,
  waiveIf,
  type PreconditionResult,
  type Precondition,
  type Refusal,
} from './check-result.ts';
import { isOnwardMoveDue, listUnsettledMoves, maxEpochWaitMs, needsSettling } from './unsettled.ts';
import { pluralize, endWithPeriod } from '../../format.ts';

/** The preconditions that Assess checks for a request. */

const listLastDay = <T extends { readonly atMs: number }>(
  history: readonly T[],
  nowMs: EpochMs,
): readonly T[] => history.filter(({ atMs }) => nowMs - atMs < dayMs);

/**
 * The failovers that count towards `maxPerDay`. A drill shows that the validator can be moved, not
 * that it flaps, so it must not block a real failover.
 */
export const listCountedFailovers = <
  T extends { readonly execution: string; readonly atMs: number },
>(
  history: readonly T[],
  nowMs: EpochMs,
): readonly T[] => listLastDay(history, nowMs).filter(({ execution }) => !isDrill(execution));

const describeClaim = ({ term, phase, claim }: Lease, running: boolean): string =>
  phase === 'HELD'
    ? `term ${term} is HELD`
    : `term ${term} is ${phase}; ${claim} ${running ? 'runs' : 'has ended'}`;

const checkWindow = ({ window, nowMs, config }: AssessInput): PreconditionResult => {
  if (!window) {
    return waiveIf(
      'no window was requested',
      toResult('window', formatUtc(nowMs), 'any time', null),
    );
  }
  const { cancelled, notAfterMs } = window;
  const seen = cancelled ? 'cancelled' : formatUtc(nowMs);
  const end = formatUtc(notAfterMs);
  const late =
    nowMs >= notAfterMs
      ? refuse(
          'WindowOver',
          `The window of the planned move ended at ${end}.`,
          `baton switchover ${config.id}`,
        )
      : null;
  const refusal = cancelled
    ? refuse(
        'Cancelled',
        'The planned move was cancelled or replaced by another.',
        `baton status ${config.id}`,
      )
    : late;
  return toResult('window', seen, `before ${end}`, refusal);
};

const checkDrillQuiet = (
  { config, request, verdict }: AssessInput,
  { term, phase }: Lease,
): PreconditionResult => {
  const seen = `${verdict}, term ${term} is ${phase}`;
  const busy = refuse(
    'NotQuiet',
    `${config.id} is ${seen}, so no drill starts.`,
    `baton status ${config.id}`,
  );
  const quiet = toResult(
    'quiet',
    seen,
    'healthy and HELD',
    verdict !== 'healthy' || phase !== 'HELD' ? busy : null,
  );
  return waiveIf(request.cause.kind === 'drill' && !request.onward ? null : 'no drill', quiet);
};

/**
 * The cool-down doubles with each failover within a day: moving faster does not fix a validator
 * that keeps failing.
 */
export const coolDownAfter = (coolDownMs: number, failovers: number): number =>
  Math.min(dayMs, coolDownMs * 2 ** Math.max(0, failovers - 1));

/**
 * After this many failovers in a row without a signature, the nodes are not the cause. The daily
 * limit alone would move a jailed validator every day.
 */
const maxUnsettledInARow = 3;

/**
 * Ethereum keys are enrolled only after they have missed attestations, and the chain shows those
 * misses until the first holder has had a duty.
 */
const refuseIfJustEnrolled = (
  { config, duty, nowMs }: AssessInput,
  lease: Lease,
): Refusal | null => {
  const agoMs = nowMs - (lease.evidence?.atMs ?? -Infinity);
  if (duty?.kind !== 'eip3076' || lease.term !== 1 || agoMs >= maxEpochWaitMs) return null;
  return refuse(
    'CoolDown',
    `It was enrolled ${Math.round(agoMs / 1_000)} s ago. A first attestation can take ${maxEpochWaitMs / 60_000} minutes, and Baton does not move the validator before then.`,
    `baton status ${config.id}`,
  );
};

/** Verify has already waited for the duties of a holder that its execution moves on from. */
const refuseIfAwaitingDuty = ({ config, awaitsDuty, request }: AssessInput): Refusal | null =>
  awaitsDuty === true && !request.onward
    ? refuse(
        'Recovered',
        'The holder reports that it signs again, and no duty has been missed since. Baton moves it only if it misses the next one.',
        `baton status ${config.id}`,
      )
    : null;

/** Its code is `Unobservable`, with which the state machines of earlier releases can end. */
export const explainNoDuties = (validator: string): string =>
  `${validator} is jailed or outside the active set, so another node could not sign either`;

const checkAutomaticTrigger = (input: AssessInput, lease: Lease): PreconditionResult[] => {
  const { config, verdict, history, nowMs } = input;
  const unsettled = listUnsettledMoves(input, lease);
  const moves = [...history, ...unsettled];
  const recent = listCountedFailovers(moves, nowMs);
  // The cool-down counts drills too, because a verdict right after any move may still reflect the
  // handover.
  const moved = listLastDay(moves, nowMs);
  const agoMs = nowMs - Math.max(-Infinity, ...moved.map(({ atMs }) => atMs));
  const coolDownMs = coolDownAfter(config.timing.coolDownMs, recent.length);
  const { maxPerDay } = config.policy;
  const ago = `${Math.round(agoMs / 1_000)} s ago`;
  const unobservable = refuse(
    'Unobservable',
    verdict === 'inactive'
      ? `${explainNoDuties(config.id)}.`
      : 'Too few vantages show whether the validator signs, so Baton assumes that it does.',
    `baton status ${config.id}`,
  );
  const alive = refuse(
    'Recovered',
    'A new probe found a signature, so no failover is needed.',
    `baton status ${config.id}`,
  );
  const coolingDown = refuse(
    'CoolDown',
    `The last failover was ${ago}; the cool-down lasts ${coolDownMs / 1_000} s.`,
    `baton failover ${config.id}`,
  );
  const inARow = unsettled.filter(({ atMs }) => history.every((move) => move.atMs < atMs)).length;
  const isFutile = inARow >= maxUnsettledInARow;
  const unsigned = `${inARow} in a row without a signature`;
  const seen = `${recent.length} within a day${inARow === 0 ? '' : `; ${unsigned}`}`;
  const breakerReason = isFutile
    ? `${inARow} failovers in a row did not restore signing`
    : `${pluralize(recent.length, 'failover')} within a day`;
  const tooOften = refuse(
    'CircuitBreaker',
    `${breakerReason}, so Baton starts no more by itself. An operator must find the cause first.`,
    `baton failover ${config.id}`,
  );
  const isUnconfirmed = verdict === 'unobservable' || verdict === 'inactive';
  const recovered =
    verdict === 'healthy' || verdict === 'suspect' ? alive : refuseIfAwaitingDuty(input);
  return [
    toResult('verdict', verdict, 'failing', isUnconfirmed ? unobservable : recovered),
    toResult(
      'circuit-breaker',
      seen,
      `fewer than ${maxPerDay}; fewer than ${maxUnsettledInARow} in a row without a signature`,
      isFutile || recent.length >= maxPerDay ? tooOften : null,
    ),
    toResult(
      'cool-down',
      moved.length === 0 ? 'none within a day' : ago,
      `${coolDownMs / 1_000} s between two`,
      agoMs < coolDownMs ? coolingDown : refuseIfJustEnrolled(input, lease),
    ),
  ];
};

const alreadyBegun = 'a failover has already begun';

const findWaiver = (input: AssessInput, lease: Lease): string | null => {
  const { request } = input;
  if (request.kind === 'switchover') return 'a planned move';
  if (lease.phase === 'FENCING' || lease.phase === 'FENCED') return alreadyBegun;
  if (needsSettling(input, lease)) return 'the key does not move';
  return request.cause.kind === 'operator' ? 'an operator requested it' : null;
};

const waitsForLabels = {
  validator: 'waits for this validator',
  others: 'waits for others',
  network: 'the whole network has stopped',
  null: 'cause unknown',
} as const;

/**
 * A halted chain is a reason to refuse only if a failover cannot help. If the cause is unknown, an
 * operator who requests the failover may know better.
 */
const checkChain = ({
  config,
  verdict,
  waitsFor = null,
  request,
}: AssessInput): PreconditionResult => {
  if (verdict !== 'halted') {
    return toResult('chain', verdict, 'not halted, or it waits for this validator', null);
  }
  const others = refuse(
    'ChainHalted',
    'The chain has halted and waits for other validators. It already has the vote of this one, so a failover would not help.',
    'Wait until the chain resumes, then repeat the request.',
  );
  const unknown = refuse(
    'ChainHalted',
    'The chain has halted, and nothing shows that it waits for this validator.',
    `If it does: baton failover ${config.id}`,
  );
  const network = refuse(
    'ChainHalted',
    'The whole network has stopped, as for an upgrade or a restart, and nothing shows that a failover would end the halt.',
    `If it would: baton failover ${config.id}`,
  );
  const operatorOverrides =
    (waitsFor === null || waitsFor === 'network') &&
    request.cause.kind === 'operator' &&
    !request.onward;
  const refusals = { validator: null, others, network, null: unknown };
  const seen = `halted; ${waitsForLabels[`${waitsFor}`]}`;
  const result = toResult(
    'chain',
    seen,
    'not halted, or it waits for this validator',
    refusals[`${waitsFor}`],
  );
  return waiveIf(operatorOverrides ? 'an operator requested it' : null, result);
};

/** The preconditions of the request itself, in the order in which they refuse it. */
export const checkRequest = (input: AssessInput, lease: Lease): PreconditionResult[] => {
  const { config, paused } = input;
  const { mode } = config.policy;
  const isManual = input.request.cause.kind === 'operator';
  const pause = paused
    ? refuse(
        'Paused',
        `${config.id} is paused by ${getPrincipalName(paused.by)}: ${endWithPeriod(paused.reason)}`,
        `baton resume ${config.id}`,
      )
    : null;
  const { frozen } = input;
  const fenceOnly =
    frozen !== null && mayFenceWhileFrozen(frozen, { validator: config.id, isManual });
  const frozenRefusal = frozen ? refuse('FleetFrozen', frozen.sentence, 'baton breaker') : null;
  const watching = refuse(
    'Watching',
    `The policy of ${config.id} is watch, so Baton only sends alerts.`,
    `baton failover ${config.id}`,
  );
  const claimRefusal = refuse(
    'ClaimRunning',
    `A failover is already running in term ${lease.term}: ${lease.claim}.`,
    `baton explain ${lease.claim}`,
  );
  const ended = refuse(
    'NeedsOperator',
    `An operator is ending the lease of ${config.id}, or has ended it.`,
    `baton status ${config.id}`,
  );
  const running = lease.phase !== 'HELD' && input.claimRunning ? claimRefusal : null;
  const isEnding = lease.claim === endClaim && !isManual;
  const resumes = isInterrupted(input, lease);
  const tableProblem = input.here?.problem;
  const replaced = tableProblem
    ? refuse('TableReplaced', tableProblem.sentence, tableProblem.next)
    : null;
  // Whoever the original requester was, a new holder is fenced only if the chain shows it failing.
  const findWaiverFor = ({ gate: name }: Precondition): string | null => {
    const goesOn = 'the same failover continues';
    if (input.request.onward) return name === 'verdict' ? null : goesOn;
    if (name === 'cool-down' && isOnwardMoveDue(input, lease)) return goesOn;
    return findWaiver(input, lease);
  };
  return [
    checkWindow(input),
    toResult(
      'pause',
      paused ? `paused by ${getPrincipalName(paused.by)}: ${paused.reason}` : 'not paused',
      'not paused',
      pause,
    ),
    waiveIf(
      fenceOnly ? 'Baton only fences and releases no key' : null,
      toResult('breaker', frozen ? frozen.sentence : 'closed', 'closed', frozenRefusal),
    ),
    toResult(
      'table',
      tableProblem?.sentence ?? 'every node uses this table',
      'every node uses this table',
      replaced,
    ),
    waiveIf(
      mode === 'watch' && (resumes || needsSettling(input, lease)) ? alreadyBegun : null,
      toResult(
        'mode',
        mode,
        'mode approve or auto, or a request by an operator',
        mode === 'watch' && !isManual ? watching : null,
      ),
    ),
    toResult(
      'claim',
      describeClaim(lease, input.claimRunning),
      'no other failover running',
      isEnding ? ended : running,
    ),
    // The holder has stopped signing, and must be replaced or reinstated before the chain resumes.
    waiveIf(resumes ? alreadyBegun : null, checkChain(input)),
    checkDrillQuiet(input, lease),
    ...checkAutomaticTrigger(input, lease).map((result) =>
      waiveIf(findWaiverFor(result.precondition), result),
    ),
  ];
};

export const checkDryRun = (input: AssessInput, refusal: Refusal | null): PreconditionResult =>
  toResult('dry-run', input.dryRun ? 'on' : 'off', 'off', refusal);

export const checkApprovalNeed = (
  input: AssessInput,
  approvalRequired: boolean,
): PreconditionResult => {
  const { mode, quorum, approvers } = input.config.policy;
  const approval = toResult(
    'approval',
    input.approvalAlways ? `mode ${mode}, and the stack has ApprovalRequired=true` : `mode ${mode}`,
    approvalRequired ? `${quorum} of ${approvers.join(', ')}` : 'nobody',
    null,
  );
  return approvalRequired
    ? { precondition: { ...approval.precondition, verdict: 'asks' }, refusal: null }
    : approval;
};

/**
 * With active-active signing every member signs, so there is no node to fence and no key to move.
 */
export const refuseNothingToMove = ({ config: { id } }: AssessInput): PreconditionResult =>
  toResult(
    'custody',
    'gate',
    'release',
    refuse(
      'NothingToMove',
      `${id} is active-active (custody: gate). Every member signs, so there is nothing to move.`,
      `baton gate show ${id}`,
    ),
  );

/** No other precondition can be checked without a lease. */
export const refuseNotEnrolled = ({ config }: AssessInput): PreconditionResult =>
  toResult(
    'enrolled',
    'no lease',
    'a lease',
    refuse('LeaseMissing', `${config.id} is not enrolled.`, 'baton apply validators.yaml'),
  );
