import * as z from 'zod';
import { batchId, executionName, nodeId } from '../../safety/ids.ts';
import { batch } from './batch.ts';
import { moveRequest } from './move-request.ts';

/**
 * The contract of the requests endpoint. A request does not name its sender: that comes from its
 * signature.
 */

const moveOperatorRequest = z.strictObject({
  want: z.literal('move'),
  execution: executionName,
  reason: moveRequest.shape.cause.shape.reason,
  move: moveRequest.omit({ cause: true, batch: true }),
});

/**
 * An execution name can be used only once, so an operator must not use up a name that Watch will
 * need.
 */
const hasOperatorEpisode = ({ execution, move }: z.output<typeof moveOperatorRequest>): boolean => {
  const [, validator, episode] =
    /^(.+)\.t\d+\.(by-hand|lower-floor|drill-real)-[a-z0-9-]+$/.exec(execution) ?? [];
  return validator === move.validator && (episode !== 'drill-real' || move.kind === 'switchover');
};

/** A drain or a return, with exactly the moves that the operator was shown. */
const startRequest = z
  .strictObject({
    want: z.literal('moves'),
    /** Chosen by the caller, so that a repeated request starts nothing. */
    id: batchId,
    kind: z.enum(['drain', 'return']),
    ...batch.pick({ machines: true, reason: true, moves: true }).shape,
  })
  .refine(({ kind, machines }) => (kind === 'drain') === machines.length > 0, {
    error: 'expected at least one machine for a drain, and none for a return',
    path: ['machines'],
  })
  .refine(({ kind, moves }) => kind === 'drain' || moves.length > 0, {
    error: 'expected at least one move for a return',
    path: ['moves'],
  });
export type StartRequest = z.infer<typeof startRequest>;

const drainRequests = [
  startRequest,
  /** Makes the machines candidates again, and cancels their drains. */
  z.strictObject({ want: z.literal('undo-drain'), machines: z.array(nodeId).min(1).max(1_000) }),
  /** Starts no further move of a drain or a return. Its machines stay excluded. */
  z.strictObject({ want: z.literal('cancel-moves'), id: batchId }),
] as const;
export type DrainRequest = z.infer<(typeof drainRequests)[number]>;

/** A thousand moves with the longest ids take 230 KB. */
export const maxRequestBytes = 262_144;

export const operatorRequest = z.discriminatedUnion('want', [
  moveOperatorRequest.refine(hasOperatorEpisode, {
    error: 'expected VALIDATOR.tTERM.by-hand-…',
    path: ['execution'],
  }),
  z.strictObject({ want: z.literal('alert-test') }),
  z.strictObject({ want: z.literal('tell-stop') }),
  ...drainRequests,
]);
export type OperatorRequest = z.infer<typeof operatorRequest>;

/** Only the stack may execute these, because it alone can vouch for the requester of a list. */
export const isDrainRequest = (request: OperatorRequest): request is DrainRequest =>
  request.want === 'moves' || request.want === 'undo-drain' || request.want === 'cancel-moves';

export const requestResponse = z.strictObject({
  by: z.string(),
  /** The id of the alert test that was sent. */
  test: z.string().optional(),
  /** The list to follow. `attached` if it was already running, so that the request started none. */
  list: z.strictObject({ id: batchId, attached: z.boolean() }).optional(),
});
export type RequestResponse = z.infer<typeof requestResponse>;

export interface RequestClient {
  /** @throws BatonError with the endpoint's error, or WorkflowFailed if the outcome is unknown. */
  request(request: OperatorRequest): Promise<RequestResponse>;
}
