import { z } from 'zod';
import { approvalRecord } from '../../../core/safety/approval.ts';
import { executionName, nodeId } from '../../../core/safety/ids.ts';
import { text, ms, count, validator } from '../../io/json-fields.ts';

export const moveJson = z.object({
  validator,
  execution: executionName,
  status: text,
  error: text.nullable().exactOptional(),
  cause: text.nullable().exactOptional(),
  /** The request joined an execution that was already waiting for approval of the same move. */
  joined: z.boolean().exactOptional(),
  /** With --at or --window. */
  planned: z.object({ to: nodeId, notBeforeMs: ms, notAfterMs: ms }).optional(),
});

export const decisionJson = z.object({
  validator,
  state: approvalRecord.shape.state,
  counted: count,
  quorum: approvalRecord.shape.quorum,
  execution: executionName.optional(),
  /** With --show. `moves` is set for a list of moves. */
  planHash: text.optional(),
  moves: z.array(z.object({ validator, from: nodeId, to: nodeId, term: count })).optional(),
});
