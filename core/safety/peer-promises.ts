import * as z from 'zod';
import { nodeId, term, validatorId, type NodeId, type Term, type ValidatorId } from './ids.ts';
import type { NodeReport } from './report.ts';
import type { HoldState } from './right-to-sign.ts';
import type { WriterState } from './sole-writer.ts';
import { toOneLine } from './text.ts';
import {
  addMs,
  durationMs,
  elapsedMs,
  monotonicMs,
  type DurationMs,
  type MonotonicMs,
} from './time.ts';
import { lapseMs, maxPromiseMs, type Timing } from './timing.ts';

/**
 * Policy `ask`: a holder that cannot read the lease keeps signing only while every peer promises
 * not to take over.
 *
 * A promise means: "I hold no term, I have read no term above yours, and until this promise expires
 * my report will not say that I have no live promise." Evidence `lapsed` requires exactly that
 * statement from the candidate (proofs.ts), so no key is released on a lapse while a promise is
 * live.
 */

/**
 * How long after its last acknowledged report a guard may still give promises. A guard with the
 * same node identity on another machine may have taken over the report meanwhile. That guard
 * reports for this long that a promise may be live.
 */
export const maxSilenceMs = durationMs(14_400_000);

const requestFields = {
  validator: validatorId,
  asker: nodeId,
  asked: nodeId,
  /** The term that the requester holds. */
  term,
  promiseMs: z.number().int().min(1).max(maxPromiseMs).transform(durationMs),
  /** Binds a response to this request. */
  nonce: z.string().regex(/^[0-9a-f]{64}$/),
};

export const promiseRequest = z.strictObject(requestFields);
export type PromiseRequest = z.infer<typeof promiseRequest>;

export const promiseResponse = z.strictObject({
  ...requestFields,
  outcome: z.enum(['promised', 'refused']),
  why: z.string().overwrite(toOneLine).min(1).max(200),
});
export type PromiseResponse = z.infer<typeof promiseResponse>;

/**
 * When a guard's promises expire, on its own monotonic clock. Callers hold null instead until the
 * guard knows what its predecessors on this node may have promised.
 */
export interface Promises {
  readonly untilMs: MonotonicMs;
  /** Until then, a guard with this node's identity on another machine may have a live promise. */
  readonly othersUntilMs?: MonotonicMs;
}

/**
 * True if no guard but the report's writer can give promises for its node.
 * @param separatesPromises the writer's build leaves `promised` out unless it knows that.
 */
export const rulesOutOtherPromisers = (
  { promised }: Pick<NodeReport, 'promised'>,
  separatesPromises: boolean,
): boolean => promised === false || (promised === true && separatesPromises);

/**
 * What a starting guard must assume that it has promised, because promises are not stored on disk.
 * Unless the previous guard has provably exited, a copy of this machine may still be giving
 * promises.
 * @param options `before` is the report that this guard took over. `ended` is true if the previous
 * guard ran on this machine and has exited, or an operator has stated so. `promiseMs` is the
 * longest possible promise. `separatesPromises` is about the writer of `before`.
 */
export const assumePromisesAtStart = (
  options: {
    before: NodeReport | undefined;
    ended: boolean;
    separatesPromises?: boolean;
    timing: Pick<Timing, 'drift' | 'marginMs'>;
    promiseMs?: DurationMs;
  },
  takenOverMs: MonotonicMs,
): Promises => {
  const { before, ended, separatesPromises = false, promiseMs = maxPromiseMs } = options;
  if (before === undefined || (ended && rulesOutOtherPromisers(before, separatesPromises))) {
    return { untilMs: addMs(takenOverMs, promiseMs) };
  }
  const untilMs = addMs(takenOverMs, lapseMs(durationMs(maxSilenceMs + promiseMs), options.timing));
  return { untilMs, othersUntilMs: untilMs };
};

/** True if a promise may be unexpired. The guard's report must then say so. */
export const hasLivePromise = (promises: Promises | null, nowMs: MonotonicMs): boolean =>
  promises === null || nowMs < promises.untilMs;

/**
 * Returns the report's `floor` (highest term seen) and `promised`, taken at the same instant. An
 * older flag next to a newer term could hide a live promise. `promised` is left out while the guard
 * cannot speak for other machines.
 */
export const buildPromiseFields = (
  hold: Pick<HoldState, 'highestTermSeen'>,
  promises: Promises | null,
  nowMs: MonotonicMs,
): Pick<NodeReport, 'floor' | 'promised'> => {
  const isKnown = promises !== null && nowMs >= (promises.othersUntilMs ?? nowMs);
  return {
    floor: hold.highestTermSeen,
    ...(isKnown && { promised: hasLivePromise(promises, nowMs) }),
  };
};

/** The state of the guard that receives a request. */
export interface ResponderState {
  readonly validator: ValidatorId;
  readonly hold: HoldState;
  readonly promises: Promises | null;
  readonly writer: Pick<WriterState, 'mode' | 'ackedMs'>;
  /** True if its validator is verified to be stopped, and no action on it is pending. */
  readonly idle: boolean;
  readonly peers: readonly NodeId[];
}

/**
 * Until the table acknowledges a report from this guard, a delayed report from the previous guard
 * could still be stored, and deny all promises.
 */
const hasRecentAck = ({ mode, ackedMs }: ResponderState['writer'], nowMs: MonotonicMs): boolean =>
  mode === 'writer' && ackedMs !== null && elapsedMs(ackedMs, nowMs) < maxSilenceMs;

const noRecentAckReason = 'the table has acknowledged no report of this guard for too long';

const findRefusal = (
  guard: ResponderState,
  { validator, asker, asked: recipient, term: holderTerm }: PromiseRequest,
  nowMs: MonotonicMs,
): string | null => {
  if (validator !== guard.validator || recipient !== guard.hold.node)
    return 'it asks another guard';
  if (asker === guard.hold.node || !guard.peers.includes(asker)) {
    return `${asker} is none of the nodes that this guard knows`;
  }
  if (!hasRecentAck(guard.writer, nowMs)) return noRecentAckReason;
  if (guard.hold.term !== null) return `this guard holds term ${guard.hold.term}`;
  if (!guard.idle) return 'this guard is not idle';
  if (guard.hold.highestTermSeen > holderTerm) {
    return `this guard has read term ${guard.hold.highestTermSeen}, which is above term ${holderTerm}`;
  }
  return null;
};

/**
 * A promise counts from now, on this guard's clock. The caller must keep the returned `promises`
 * before it sends the response.
 */
export const respondToRequest = (
  guard: ResponderState,
  request: PromiseRequest,
  nowMs: MonotonicMs,
): { readonly answer: PromiseResponse; readonly promises: Promises | null } => {
  const { promises } = guard;
  const refuse = (reason: string) => ({
    answer: { ...request, outcome: 'refused' as const, why: reason },
    promises,
  });
  if (promises === null) return refuse(noRecentAckReason);
  const reason = findRefusal(guard, request, nowMs);
  if (reason !== null) return refuse(reason);
  const untilMs = monotonicMs(Math.max(promises.untilMs, addMs(nowMs, request.promiseMs)));
  return {
    answer: {
      ...request,
      outcome: 'promised',
      why: `This guard holds nothing and has read no term above ${request.term}.`,
    },
    promises: { ...promises, untilMs },
  };
};

/** One round of requests: the holder sends one to each peer that it declared for its term. */
export interface PromiseRound {
  readonly term: Term;
  /** When the round began, before the first request was sent. */
  readonly sentMs: MonotonicMs;
  readonly promiseMs: DurationMs;
  readonly requests: readonly PromiseRequest[];
}

const isMatchingPromise = (request: PromiseRequest, response: PromiseResponse | null): boolean =>
  response !== null &&
  response.outcome === 'promised' &&
  response.validator === request.validator &&
  response.asker === request.asker &&
  response.asked === request.asked &&
  response.term === request.term &&
  response.promiseMs === request.promiseMs &&
  response.nonce === request.nonce;

/**
 * Returns why this round does not extend the holder's deadline. Returns null only if every declared
 * peer was sent a request, and promised in response to exactly that request.
 * @param peers the nodes that the holder declared for its term.
 * @param responses in the order of the requests, with null where none arrived in time.
 */
export const checkUnanimous = (
  round: PromiseRound,
  peers: readonly NodeId[],
  responses: readonly (PromiseResponse | null)[],
): string | null => {
  if (peers.length === 0) return 'there is nobody to ask';
  for (const node of peers) {
    const index = round.requests.findIndex(
      ({ asked: recipient, term: requestTerm, promiseMs }) =>
        recipient === node && requestTerm === round.term && promiseMs === round.promiseMs,
    );
    const request = round.requests[index];
    const response = responses[index] ?? null;
    if (request === undefined) return `${node} was not asked`;
    if (!isMatchingPromise(request, response)) {
      return `${node} ${response?.outcome === 'refused' ? `refuses: ${response.why}` : 'gives no answer that counts'}`;
    }
  }
  return null;
};
