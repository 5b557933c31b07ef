import { z } from 'zod';
import { approvalRecord } from '../../../core/safety/approval.ts';
import { executionName, nodeId } from '../../../core/safety/ids.ts';
import { text, ms, count, validator } from '../../io/json-fields.ts';

/** The JSON output of moves, approvals and drills. */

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

export const localDrillJson = z.object({
  ok: z.boolean(),
  signedTwice: z.boolean(),
  scenario: text,
  chain: text,
  end: text,
  expectedEnd: text,
  findings: z.object({
    blocks: count.optional(),
    doubleSigned: count,
    late: count,
    missed: count,
    how: text,
  }),
  verdictToSignatureMs: ms.nullable(),
  faultToVerdictMs: ms.nullable(),
  downMs: ms.nullable().optional(),
  totalMs: ms,
  called: count,
  sentence: text,
});

const timings = {
  approvedMs: ms.nullable(),
  termTakenMs: ms.nullable(),
  fencedMs: ms.nullable(),
  releasedMs: ms.nullable(),
  signedMs: ms.nullable(),
  endedMs: ms.nullable(),
  askedMs: ms,
};
/** With --real; times are counted from the start of each execution. */
export const realDrillJson = z.object({
  validator,
  ok: z.boolean(),
  legs: z.array(
    z.object({
      way: z.enum(['there', 'back']),
      execution: executionName,
      status: text,
      error: text.nullable(),
      cause: text.nullable(),
      ...timings,
    }),
  ),
  /** The execution that is still running after the command was interrupted. */
  open: executionName.nullable(),
  holder: nodeId.nullable(),
  why: text.nullable(),
  next: text.nullable(),
});
