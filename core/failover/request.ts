import * as z from 'zod';
import { executionName } from '../safety/ids.ts';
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

export const operatorRequest = z.discriminatedUnion('want', [
  moveOperatorRequest.refine(hasOperatorEpisode, {
    error: 'expected VALIDATOR.tTERM.by-hand-…',
    path: ['execution'],
  }),
  z.strictObject({ want: z.literal('alert-test') }),
  z.strictObject({ want: z.literal('tell-stop') }),
]);
export type OperatorRequest = z.infer<typeof operatorRequest>;

/** `test` is the id of the alert test that was sent. */
export const requestResponse = z.strictObject({ by: z.string(), test: z.string().optional() });
export type RequestResponse = z.infer<typeof requestResponse>;

export interface RequestClient {
  /** @throws BatonError with the endpoint's error, or WorkflowFailed if the outcome is unknown. */
  request(request: OperatorRequest): Promise<RequestResponse>;
}
