import { getPrincipalName } from '../../safety/approval.ts';
import { endClaim, type Lease } from '../../safety/lease.ts';
import { formatUtc } from '../../safety/time.ts';
import type { AssessInput } from './assess-input.ts';
import { mayFenceWhileFrozen } from '../limits/breaker.ts';
import { checkLimits } from './check-limits.ts';
import { isLostInPartialView } from './check-vantages.ts';
import { isInterrupted } from './interrupted.ts';
import {
  toResult,
  refuse,
  waiveIf,
  type PreconditionResult,
  type Precondition,
  type Refusal,
  refuseRunningClaim,
} from './check-result.ts';
import { needsSettling } from './unsettled.ts';
import { endWithPeriod } from '../../format.ts';

/** The preconditions that Assess checks for a request. */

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

const checkVerdict = (input: AssessInput, lease: Lease): PreconditionResult => {
  const { config, verdict } = input;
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
  const isUnconfirmed =
    (verdict === 'unobservable' && !isLostInPartialView(input, lease)) || verdict === 'inactive';
  const recovered =
    verdict === 'healthy' || verdict === 'suspect' ? alive : refuseIfAwaitingDuty(input);
  return toResult('verdict', verdict, 'failing', isUnconfirmed ? unobservable : recovered);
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
  const ended = refuse(
    'NeedsOperator',
    `An operator is ending the lease of ${config.id}, or has ended it.`,
    `baton status ${config.id}`,
  );
  const running = lease.phase !== 'HELD' && input.claimRunning ? refuseRunningClaim(lease) : null;
  const isEnding = lease.claim === endClaim && !isManual;
  const resumes = isInterrupted(input, lease);
  const tableProblem = input.here?.problem;
  const replaced = tableProblem
    ? refuse('TableReplaced', tableProblem.sentence, tableProblem.next)
    : null;
  // Whoever the original requester was, a new holder is fenced only if the chain shows it failing.
  const findWaiverFor = ({ gate: name }: Precondition): string | null => {
    if (input.request.onward) return name === 'verdict' ? null : 'the same failover continues';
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
    ...[checkVerdict(input, lease), ...checkLimits(input, lease)].map((result) =>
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
