import type { Timing } from '../safety/timing.ts';
import { isRecord } from './chain-rules.ts';
import type { Policy } from './config.ts';

/** Finds durations that were written in seconds or minutes, although the field is in milliseconds. */

type DurationField =
  | Extract<keyof Timing | keyof Policy, `${string}Ms`>
  // In a guard's `chain`.
  | 'restMs'
  | 'importMs';

/** The least that somebody who means milliseconds would write. */
const minPlausibleMs: Readonly<Record<DurationField, number>> = {
  probeMs: 200,
  pollMs: 200,
  movingPollMs: 20,
  readTimeoutMs: 100,
  stopMs: 200,
  marginMs: 100,
  leaseMs: 1_000,
  promiseMs: 1_000,
  fencePollMs: 20,
  softFenceMs: 100,
  powerOffAfterMs: 1_000,
  fenceDeadlineMs: 5_000,
  verifyDeadlineMs: 5_000,
  quietWaitMs: 5_000,
  quarantineMs: 1_000,
  coolDownMs: 100_000,
  approvalMs: 100_000,
  haltAfterMs: 5_000,
  restMs: 1_000,
  importMs: 5_000,
};

/** A multiple of 500, such as 0 or 2,500, is how people write milliseconds. 3,600 is not. */
const isInAnotherUnit = (field: string, value: number): boolean =>
  value < minPlausibleMs[field as DurationField] && value % 500 !== 0;

/** @param config a validator's entry, or a guard's file. */
export const listDurationWarnings = (config: object, prefix = ''): string[] =>
  Object.entries(config).flatMap(([field, value]: [string, unknown]) => {
    if (isRecord(value)) return listDurationWarnings(value, `${prefix}${field}.`);
    if (typeof value !== 'number' || !isInAnotherUnit(field, value)) return [];
    return `${prefix}${field} is ${value}, which means ${value / 1_000} s: the field is in milliseconds. For ${value} s, write ${value * 1_000}.`;
  });
