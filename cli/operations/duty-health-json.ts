import { z } from 'zod';
import { conditionTypes } from '../../core/config/health.ts';
import { checkNames } from '../../core/health/checks.ts';
import { severities, validatorStatuses } from '../../core/health/reading.ts';
import { checkResults, healthLevels, type HealthSummary } from '../../core/health/summary.ts';
import { allVerdictStates } from '../../core/watch/verdict.ts';
import { count, ms, text, validator } from '../io/json-fields.ts';

/** A validator's duty health, as every command prints it. `HealthSummary` explains the fields. */

export const conditionJson = z.object({
  type: z.enum(conditionTypes),
  title: text,
  severity: z.enum(severities),
  message: text,
  action: text,
  sinceMs: ms,
  muted: z.boolean(),
});

export const healthSummaryJson = z.object({
  validator,
  chain: text,
  level: z.enum(healthLevels),
  verdict: z.enum(allVerdictStates).nullable(),
  details: text.nullable(),
  probedAtMs: ms.nullable(),
  head: z.number().nullable(),
  vantages: z.record(text, z.boolean()),
  status: z.enum(validatorStatuses).nullable(),
  summary: text.nullable(),
  readAtMs: ms.nullable(),
  checks: z.array(
    z.object({
      name: z.enum(checkNames),
      result: z.enum(checkResults),
      reason: text.nullable(),
      muted: z.boolean(),
    }),
  ),
  conditions: z.array(conditionJson),
  recent: text,
  duties: z.record(text, z.object({ done: count, missed: count })),
  gauges: z.record(text, z.number()),
  wouldHaveFailedOver: z.array(
    z.object({
      atMs: ms,
      head: z.number().nullable(),
      endedMs: ms.nullable(),
      leftSet: z.literal(true).optional(),
    }),
  ),
}) satisfies z.ZodType<HealthSummary>;
