import { z } from 'zod';
import { validatorId } from '../../../core/safety/ids.ts';
import { text, count, validator } from '../../io/json-fields.ts';
import { doctorJson } from '../../commands/status/json.ts';

/** The JSON output of `plan`, `apply`, `init` and `cost`. */

export const monitoredChangeKinds = [
  'add',
  'change',
  'unchanged',
  'kept',
  'protect',
  'prepare',
  'unprepare',
] as const;

const fieldChange = z.object({
  op: z.enum(['+', '~', '-']),
  path: text,
  before: text.nullable(),
  after: text.nullable(),
});
const monitoredChange = z.object({
  validator,
  kind: z.enum(monitoredChangeKinds),
  /** Set if it has nodes once the file is applied, but is not enrolled. */
  prepared: z.literal(true).optional(),
});

export const applyJson = z.object({
  changes: z.array(z.object({ validator, kind: z.enum(['enrol', 'change', 'unchanged']) })),
  /** The validators that are only monitored or prepared, if there are any. */
  monitored: z.array(monitoredChange).optional(),
  /** Set if the stack is too old to monitor them. */
  warning: text.optional(),
  applied: z.boolean(),
  /** With `--wait`: what was checked before the hand-over. */
  checks: doctorJson.shape.findings.optional(),
  /** With `--wait`: how long the chain showed no signature, if it showed one before. */
  downMs: count.optional(),
});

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
      fields: z.array(fieldChange.extend({ consequence: text.nullable(), risky: z.boolean() })),
    }),
  ),
  /** Validators that are configured but not in the file. `apply` keeps them. */
  kept: z.array(validator),
  /** The validators that are only monitored or prepared, if there are any. */
  monitored: z.array(monitoredChange.extend({ fields: z.array(fieldChange) })).optional(),
  /** Set if the stack is too old to monitor them. */
  warning: text.optional(),
  /** Warnings about labels and capacities, if there are any. */
  placement: z.array(z.object({ code: text, machine: text, message: text, next: text })).optional(),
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
  /** The validators without nodes, if there are any. */
  monitored: z.array(z.object({ validator: validatorId, lines, usd })).optional(),
  usd,
  perValidatorUsd: usd,
  /** The cost of three small machines, for comparison. */
  quorumUsd: usd,
});
