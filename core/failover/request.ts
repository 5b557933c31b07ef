import * as z from 'zod';
import { executionName } from '../safety/ids.ts';
import { asked } from './asked-move.ts';

/**
 * What a requester sends to the endpoint. It names no sender: the signature of the request does.
 */

const moveRequest = z.strictObject({
  want: z.literal('move'),
  execution: executionName,
  reason: asked.shape.cause.shape.reason,
  move: asked.omit({ cause: true }),
});

/**
 * A name starts one execution only, so a person must not use up a name that the watch will need.
 */
const isNamedByPerson = ({ execution, move }: z.output<typeof moveRequest>): boolean => {
  const [, validator, episode] =
    /^(.+)\.t\d+\.(by-hand|lower-floor|drill-real)-[a-z0-9-]+$/.exec(execution) ?? [];
  return validator === move.validator && (episode !== 'drill-real' || move.kind === 'switchover');
};

export const personRequest = z.discriminatedUnion('want', [
  moveRequest.refine(isNamedByPerson, {
    error: 'expected VALIDATOR.tTERM.by-hand-…',
    path: ['execution'],
  }),
  z.strictObject({ want: z.literal('alert-test') }),
  z.strictObject({ want: z.literal('tell-stop') }),
]);
export type PersonRequest = z.infer<typeof personRequest>;

/** `test` names the alert test that was sent. */
export const requestReply = z.strictObject({ by: z.string(), test: z.string().optional() });
export type RequestReply = z.infer<typeof requestReply>;

export interface Requests {
  /**
   * @throws BatonError as the endpoint tells it; WorkflowFailed when nobody can say whether it was
   * done.
   */
  request(request: PersonRequest): Promise<RequestReply>;
}
