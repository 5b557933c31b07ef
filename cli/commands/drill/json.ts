import { z } from 'zod';
import { executionName, nodeId } from '../../../core/safety/ids.ts';
import { text, ms, count, validator } from '../../io/json-fields.ts';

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

export const drillJson = z.union([localDrillJson, realDrillJson]);
