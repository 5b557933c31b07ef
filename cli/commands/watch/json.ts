import { z } from 'zod';
import { conditionTypes } from '../../../core/config/health.ts';
import type { HealthSummary } from '../../../core/health/summary.ts';
import { healthSummaryJson } from '../../operations/duty-health-json.ts';
import { count, ms, text, validator } from '../../io/json-fields.ts';

/** What `baton watch --json` prints: one document with --once or --test-alert, or else events. */

const common = { atMs: ms, message: text };

const changeEvent = z.object({
  event: z.enum([
    'verdict',
    'status',
    'checks',
    'firing',
    'cleared',
    'would-fail-over',
    'outage-ended',
  ]),
  ...common,
  validator,
  /** With `firing` and `cleared`. */
  condition: z.enum(conditionTypes).optional(),
  health: healthSummaryJson,
});

const watchEvent = z.union([
  changeEvent,
  z.object({
    event: z.literal('started'),
    ...common,
    validators: count,
    /** Of --listen. */
    url: text.nullable(),
    stateFile: text.nullable(),
  }),
  z.object({ event: z.literal('vantage'), ...common, chain: text, vantage: text, up: z.boolean() }),
  z.object({
    event: z.literal('delivery'),
    ...common,
    destination: text,
    subject: text,
    delivered: z.boolean(),
  }),
  z.object({ event: z.literal('paused'), ...common, validator, untilMs: ms.nullable() }),
  z.object({ event: z.literal('resumed'), ...common, validator }),
  z.object({
    event: z.literal('reloaded'),
    ...common,
    added: z.array(validator),
    changed: z.array(validator),
    removed: z.array(validator),
  }),
  /** `warning` is about the watcher itself, such as its state file. */
  z.object({ event: z.enum(['note', 'warning', 'reload-failed', 'stopped']), ...common }),
]);

export const watchJson = z.union([
  z.object({
    result: z.enum(['healthy', 'problem', 'unknown']),
    validators: z.array(healthSummaryJson),
  }),
  z.object({
    destinations: z.array(z.object({ name: text, delivered: z.boolean(), message: text })),
  }),
  watchEvent,
]);

type WithSummary<Event> = Event extends { health: unknown }
  ? Omit<Event, 'health'> & { readonly health: HealthSummary }
  : Event;
export type ChangeEvent = WithSummary<z.output<typeof changeEvent>>;
export type WatchEvent = WithSummary<z.output<typeof watchEvent>>;
