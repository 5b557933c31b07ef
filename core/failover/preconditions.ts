import { nodeName } from '../config/config.ts';
import { personOf } from '../safety/approval.ts';
import type { Lease } from '../safety/lease.ts';
import { dayMs, utcOf, type EpochMs } from '../safety/time.ts';
import { isRepeat } from './asking.ts';
import type { AssessInput } from './assess-input.ts';
import { fenceOnly } from './breaker.ts';
import { isDrill } from './execution-names.ts';
import {
  judge,
  refuse,
  waivedFor,
  type JudgedPrecondition,
  type Precondition,
  type Refusal,
} from './precondition.ts';

/** What Assess holds a request to, one precondition at a time. */

/** What was moved within a day. */
const recently = <T extends { readonly atMs: number }>(
  history: readonly T[],
  nowMs: EpochMs,
): readonly T[] => history.filter(({ atMs }) => nowMs - atMs < dayMs);

/**
 * Failovers that the circuit breaker counts. A drill shows that the validator can be moved, not
 * that it flaps: it must not keep a real one away.
 */
export const withinADay = <T extends { readonly execution: string; readonly atMs: number }>(
  history: readonly T[],
  nowMs: EpochMs,
): readonly T[] => recently(history, nowMs).filter(({ execution }) => !isDrill(execution));

const tellClaim = ({ term, phase, claim }: Lease, running: boolean): string =>
  phase === 'HELD'
    ? `term ${term} is HELD`
    : `term ${term} is ${phase}; ${claim} ${running ? 'runs' : 'has ended'}`;

const judgeWindow = ({ window, nowMs, config }: AssessInput): JudgedPrecondition => {
  if (!window) {
    return waivedFor('no window was asked for', judge('window', utcOf(nowMs), 'any time', null));
  }
  const { cancelled, notAfterMs } = window;
  const seen = cancelled ? 'cancelled' : utcOf(nowMs);
  const end = utcOf(notAfterMs);
  const late =
    nowMs >= notAfterMs
      ? refuse('WindowOver', `Its window ended at ${end}.`, `baton switchover ${config.id}`)
      : null;
  const refusal = cancelled
    ? refuse(
        'Cancelled',
        'The planned move was cancelled or replaced by another.',
        `baton status ${config.id}`,
      )
    : late;
  return judge('window', seen, `before ${end}`, refusal);
};

const judgeQuiet = (
  { config, request, verdict }: AssessInput,
  { term, phase }: Lease,
): JudgedPrecondition => {
  const seen = `${verdict}, term ${term} is ${phase}`;
  const busy = refuse(
    'NotQuiet',
    `${config.id} is ${seen}, so no drill starts.`,
    `baton status ${config.id}`,
  );
  const quiet = judge(
    'quiet',
    seen,
    'healthy and HELD',
    verdict !== 'healthy' || phase !== 'HELD' ? busy : null,
  );
  return waivedFor(request.cause.kind === 'drill' && !request.onward ? null : 'no drill', quiet);
};

/**
 * Twice as long after each failover of the same day: what keeps failing is not mended by moving it
 * faster.
 */
export const coolDownAfter = (coolDownMs: number, failovers: number): number =>
  Math.min(dayMs, coolDownMs * 2 ** Math.max(0, failovers - 1));

const judgeWatchVerdict = (
  of: AssessInput,
  { term, phase, holder }: Lease,
): JudgedPrecondition[] => {
  const { config, verdict, nowMs } = of;
  const recent = withinADay(of.history, nowMs);
  // The time to cool down counts drills too: a verdict right after any move may still be of the
  // hand-over.
  const moved = recently(of.history, nowMs);
  const agoMs = nowMs - Math.max(-Infinity, ...moved.map(({ atMs }) => atMs));
  const coolDownMs = coolDownAfter(config.timing.coolDownMs, recent.length);
  const { maxPerDay } = config.policy;
  const ago = `${Math.round(agoMs / 1_000)} s ago`;
  const blind = refuse(
    'Unobservable',
    'Too few vantages can tell whether it signs, so Baton treats it as alive.',
    `baton status ${config.id}`,
  );
  const alive = refuse(
    'Recovered',
    'A fresh probe saw it sign: nothing to do.',
    `baton status ${config.id}`,
  );
  const soon = refuse(
    'CoolDown',
    `The last failover was ${ago}; the cool-down lasts ${coolDownMs / 1_000} s.`,
    `baton failover ${config.id}`,
  );
  const unsettled =
    phase === 'RELEASED' && !isRepeat(of.request.execution)
      ? `${nodeName(config, holder)} has never been seen signing in term ${term}`
      : null;
  const seen = [`${recent.length} within a day`, ...(unsettled === null ? [] : [unsettled])].join(
    '; ',
  );
  const told = unsettled ?? `${recent.length} failovers within a day`;
  const often = refuse(
    'CircuitBreaker',
    `${told}: a person must look first.`,
    `baton failover ${config.id}`,
  );
  const recovered = verdict === 'healthy' || verdict === 'suspect' ? alive : null;
  return [
    judge('verdict', verdict, 'failing', verdict === 'unobservable' ? blind : recovered),
    judge(
      'circuit-breaker',
      seen,
      `fewer than ${maxPerDay}, each settled`,
      unsettled !== null || recent.length >= maxPerDay ? often : null,
    ),
    judge(
      'cool-down',
      moved.length === 0 ? 'none within a day' : ago,
      `${coolDownMs / 1_000} s between two`,
      agoMs < coolDownMs ? soon : null,
    ),
  ];
};

const waiver = ({ request }: AssessInput, { phase }: Lease): string | null => {
  if (request.kind === 'switchover') return 'a planned move';
  // A holder that was released and never seen signing is moved away from by people alone: no such
  // move is in the history, so none would be counted.
  if (phase === 'FENCING' || phase === 'FENCED') return 'a failover has already begun';
  return request.cause.kind === 'operator' ? 'a person asks' : null;
};

const waitsInWords = {
  validator: 'waits for this validator',
  others: 'waits for others',
  null: 'cause unknown',
} as const;

/**
 * A chain that stands still is a reason to refuse only where moving cannot help. What nobody can
 * tell, a person who asks may know.
 */
const judgeChain = ({
  config,
  verdict,
  waitsFor = null,
  request,
}: AssessInput): JudgedPrecondition => {
  if (verdict !== 'halted') {
    return judge('chain', verdict, 'not halted, or it waits for this validator', null);
  }
  const others = refuse(
    'ChainHalted',
    'The chain has halted and waits for other validators. It already has the vote of this one, so a failover would not help.',
    'Wait until the chain moves, then ask again.',
  );
  const unknown = refuse(
    'ChainHalted',
    'The chain has halted, and nothing shows that it waits for this validator.',
    `If it does: baton failover ${config.id}`,
  );
  const asked = waitsFor === null && request.cause.kind === 'operator' && !request.onward;
  const refusal = waitsFor === 'others' ? others : unknown;
  const seen = `halted; ${waitsInWords[`${waitsFor}`]}`;
  const judged = judge(
    'chain',
    seen,
    'not halted, or it waits for this validator',
    waitsFor === 'validator' ? null : refusal,
  );
  return waivedFor(asked ? 'a person asks' : null, judged);
};

/** The preconditions of the request itself, in the order in which they refuse it. */
export const judgeRequest = (of: AssessInput, lease: Lease): JudgedPrecondition[] => {
  const { config, paused } = of;
  const { mode } = config.policy;
  const byHand = of.request.cause.kind === 'operator';
  const pause = paused
    ? refuse(
        'Paused',
        `${config.id} is paused by ${personOf(paused.by)}: ${paused.reason}.`,
        `baton resume ${config.id}`,
      )
    : null;
  const { frozen } = of;
  const fenced = frozen !== null && fenceOnly(frozen, { validator: config.id, byHand });
  const still = frozen ? refuse('FleetFrozen', frozen.sentence, 'baton breaker') : null;
  const watching = refuse(
    'Watching',
    `The policy of ${config.id} is watch, so Baton only sends alerts.`,
    `baton failover ${config.id}`,
  );
  const driven = refuse(
    'ClaimRunning',
    `A failover is already running in term ${lease.term}: ${lease.claim}.`,
    `baton explain ${lease.claim}`,
  );
  const notHere = of.here?.problem;
  const replaced = notHere ? refuse('TableReplaced', notHere.sentence, notHere.next) : null;
  // Whoever asked at first, a new holder is fenced only when the chain shows it failing.
  const waived = ({ gate }: Precondition): string | null => {
    if (!of.request.onward) return waiver(of, lease);
    return gate === 'verdict' ? null : 'the same failover goes on';
  };
  return [
    judgeWindow(of),
    judge(
      'pause',
      paused ? `paused by ${personOf(paused.by)}: ${paused.reason}` : 'not paused',
      'not paused',
      pause,
    ),
    waivedFor(
      fenced ? 'Baton only fences and releases no key' : null,
      judge('breaker', frozen ? frozen.sentence : 'closed', 'closed', still),
    ),
    judge(
      'table',
      notHere?.sentence ?? 'every node uses this table',
      'every node uses this table',
      replaced,
    ),
    judge(
      'mode',
      mode,
      'approve or auto, or a person who asks',
      mode === 'watch' && !byHand ? watching : null,
    ),
    judge(
      'claim',
      tellClaim(lease, of.claimRunning),
      'no other failover running',
      lease.phase !== 'HELD' && of.claimRunning ? driven : null,
    ),
    judgeChain(of),
    judgeQuiet(of, lease),
    ...judgeWatchVerdict(of, lease).map((one) => waivedFor(waived(one.precondition), one)),
  ];
};

/** Whether anything may be moved at all, and whether people are asked first. */
export const judgeDryRunAndApproval = (
  of: AssessInput,
  dryRun: Refusal | null,
  asks: boolean,
): JudgedPrecondition[] => {
  const { mode, quorum, approvers } = of.config.policy;
  const asked = judge(
    'approval',
    of.approvalAlways ? `mode ${mode}, and the stack has ApprovalRequired=true` : `mode ${mode}`,
    asks ? `${quorum} of ${approvers.join(', ')}` : 'nobody',
    null,
  );
  return [
    judge('dry-run', of.dryRun ? 'on' : 'off', 'off', dryRun),
    asks ? { precondition: { ...asked.precondition, verdict: 'asks' }, refusal: null } : asked,
  ];
};

/** With custody gate every member signs: nobody is to be fenced, and no key is to be moved. */
export const nothingToMove = ({ config: { id } }: AssessInput): JudgedPrecondition =>
  judge(
    'custody',
    'gate',
    'release',
    refuse(
      'NothingToMove',
      `${id} has custody gate: every member signs, so there is nothing to move.`,
      `baton gate show ${id}`,
    ),
  );

/** Of a validator that is not enrolled nothing else can be judged. */
export const notEnrolled = ({ config }: AssessInput): JudgedPrecondition =>
  judge(
    'enrolled',
    'no lease',
    'a lease',
    refuse('LeaseMissing', `${config.id} is not enrolled.`, 'baton apply validators.yaml'),
  );
