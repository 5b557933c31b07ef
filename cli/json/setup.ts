import { z } from 'zod';
import { validatorId } from '../../core/safety/ids.ts';
import { text, count, validator } from './fields.ts';

/** The JSON output of `plan`, `init` and `cost`. */

export const planJson = z.object({
  /** The plan id, 64 hex digits. */
  plan: text,
  counts: z.object({ enrol: count, change: count, unchanged: count, kept: count }),
  risky: count,
  changes: z.array(
    z.object({
      validator,
      kind: z.enum(['enrol', 'change', 'unchanged']),
      timing: text,
      fields: z.array(
        z.object({
          op: z.enum(['+', '~', '-']),
          path: text,
          before: text.nullable(),
          after: text.nullable(),
          consequence: text.nullable(),
          risky: z.boolean(),
        }),
      ),
    }),
  ),
  /** Validators that are configured but not in the file. `apply` keeps them. */
  kept: z.array(validator),
});

export const initJson = z.object({
  file: text,
  validator,
  written: z.boolean(),
  timing: text,
  nodes: z.array(
    z.object({
      node: text,
      role: text,
      tags: z.record(text, text),
      keys: z.array(text),
      policies: z.array(text),
      guard: z.record(text, z.unknown()),
      install: text,
    }),
  ),
  commands: z.array(text),
});

const usd = z.number().min(0);
const lines = z.array(z.strictObject({ what: z.string(), usd }));

/** All in US dollars a month. */
export const costJson = z.object({
  prices: z.object({ date: z.string(), region: z.string() }),
  stack: lines,
  validators: z.array(
    z.object({
      validator: validatorId,
      custody: z.enum(['release', 'gate']),
      nodes: z.number().int().min(1),
      lines,
      usd,
    }),
  ),
  usd,
  perValidatorUsd: usd,
  /** The cost of three small machines, for comparison. */
  quorumUsd: usd,
});
