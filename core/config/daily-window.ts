import * as z from 'zod';
import { dayMs, durationMs, type DurationMs, type EpochMs } from '../safety/time.ts';

/** A daily time window in UTC. It may span midnight. */

export const clockTime = z
  .string()
  .regex(/^([01]\d|2[0-3]):[0-5]\d$/, 'expected a time like 03:30');

export const dayWindow = z.strictObject({ from: clockTime, to: clockTime });
export type DayWindow = z.infer<typeof dayWindow>;

const minuteMs = 60_000;
const parseClockTimeMs = (text: string): number =>
  (Number(text.slice(0, 2)) * 60 + Number(text.slice(3))) * minuteMs;

/** How long the window is open each day. It is 0 if `from` equals `to`. */
export const windowMs = ({ from, to }: DayWindow): DurationMs =>
  durationMs((parseClockTimeMs(to) - parseClockTimeMs(from) + dayMs) % dayMs);

/**
 * If the window is open at `nowMs`, returns when it opened and how long it stays open. Otherwise
 * null.
 */
export const findOpenWindow = (
  window: DayWindow,
  nowMs: EpochMs,
): { readonly sinceMs: number; readonly leftMs: DurationMs } | null => {
  const todayStartMs = nowMs - (nowMs % dayMs) + parseClockTimeMs(window.from);
  const sinceMs = nowMs < todayStartMs ? todayStartMs - dayMs : todayStartMs;
  const leftMs = sinceMs + windowMs(window) - nowMs;
  return leftMs > 0 ? { sinceMs, leftMs: durationMs(leftMs) } : null;
};
