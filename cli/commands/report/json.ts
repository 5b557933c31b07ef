import { z } from 'zod';
import { executionName } from '../../../core/safety/ids.ts';
import { text, ms, count, validator } from '../../io/json-fields.ts';

const figures = z.object({
  runs: count,
  drills: count,
  ends: z.record(text, count),
  recoveries: count,
  /** This and `longestMs` count from the start of an execution to the new signature. */
  medianMs: ms.nullable(),
  longestMs: ms.nullable(),
  /** The time without a signature; null if no execution recorded any. */
  downtime: z.object({ count, medianMs: ms, longestMs: ms, totalMs: ms }).nullable(),
  within: count,
  /** 0 to 1. */
  share: z.number().nullable(),
});

const validatorReport = z.object({
  /** Null for the whole fleet. */
  validator: validator.nullable(),
  now: figures,
  before: figures,
  trend: z.enum(['faster', 'slower', 'same']).nullable(),
  movedDays: count.nullable(),
  drillOverdue: z.boolean(),
  forgotten: count,
});

export const reportJson = z.object({
  days: count,
  objectiveSeconds: z.number(),
  knownSinceMs: ms,
  unread: count,
  validators: z.array(validatorReport),
  fleet: validatorReport,
  runs: z.array(
    z.object({
      execution: executionName,
      kind: z.enum(['failover', 'by-hand', 'drill']),
      startedMs: ms,
      end: text,
      tookTerm: z.boolean(),
      toSignatureMs: ms.nullable(),
      askedMs: ms,
      downMs: ms.nullable(),
    }),
  ),
});
