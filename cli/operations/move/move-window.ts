import { z } from 'zod';
import { clockTime } from '../../../core/config/daily-window.ts';
import { BatonError } from '../../../core/errors.ts';
import { parseWith } from '../../../core/parse.ts';
import { dayMs, epochMs, type EpochMs } from '../../../core/safety/time.ts';

/**
 * Parses the time at which a planned move may begin. Times are in UTC unless they have an offset.
 */

export interface MoveWindow {
  readonly notBeforeMs: EpochMs;
  /** From this time on, the move is refused. */
  readonly notAfterMs: EpochMs;
}

const minuteMs = 60_000;
/** How late a move with `--at` may begin. */
export const lateMs = 15 * minuteMs;

const fix =
  'Give for example --at 02:00, --at 2026-11-28T02:00:00Z or --window 02:00-04:00 (UTC, at most 24 hours ahead).';
const timestamp = z
  .string()
  .regex(
    /^\d{4}-\d{2}-\d{2}T\d{2}:\d{2}(:\d{2})?(Z|[+-]\d{2}:\d{2})$/,
    'expected HH:MM, or a time like 2026-11-28T02:00:00Z',
  )
  .refine(
    (text) => !Number.isNaN(Date.parse(text)) && z.iso.date().safeParse(text.slice(0, 10)).success,
    'expected a valid date and time',
  );

const invalid = (field: string, message: string): BatonError =>
  new BatonError('InputInvalid', `${field}: ${message}`, { field, fix });

/** The next time that a UTC clock shows this HH:MM. */
const nextOccurrence = (text: string, nowMs: number): number => {
  const [hours = 0, minutes = 0] = text.split(':').map(Number);
  const today = nowMs - (nowMs % dayMs) + (hours * 60 + minutes) * minuteMs;
  return today > nowMs ? today : today + dayMs;
};

/** Step Functions waits in whole seconds. */
const wholeSecond = (ms: number): EpochMs => epochMs(ms - (ms % 1_000));

/**
 * Parses `--at`: HH:MM or RFC 3339.
 * @throws BatonError InputInvalid if it is in the past, or more than 24 hours ahead.
 */
export const parseAt = (text: string, nowMs: EpochMs): MoveWindow => {
  const options = { what: '--at', code: 'InputInvalid', fix } as const;
  const at = clockTime.safeParse(text).success
    ? nextOccurrence(text, nowMs)
    : Date.parse(parseWith(timestamp, text, options));
  if (at <= nowMs) throw invalid('--at', `${text} is in the past`);
  if (at - nowMs > dayMs) throw invalid('--at', `${text} is more than 24 hours ahead`);
  return { notBeforeMs: wholeSecond(at), notAfterMs: wholeSecond(at + lateMs) };
};

/**
 * Parses `--window HH:MM-HH:MM` as the next window that has not ended. If that is open now, the
 * move begins immediately.
 * @throws BatonError InputInvalid.
 */
export const parseWindow = (text: string, nowMs: EpochMs): MoveWindow => {
  const [from = '', to = '', ...rest] = text.split('-');
  const times = z.tuple([clockTime, clockTime]).safeParse([from, to]);
  if (!times.success || rest.length > 0) {
    throw invalid('--window', `${text.slice(0, 80)} is not HH:MM-HH:MM`);
  }
  if (from === to) throw invalid('--window', 'it starts and ends at the same time');
  const end = nextOccurrence(to, nowMs);
  const begin = nextOccurrence(from, nowMs);
  return {
    notBeforeMs: wholeSecond(begin < end ? begin : begin - dayMs),
    notAfterMs: wholeSecond(end),
  };
};

/** The timestamp format of Step Functions. */
export const formatInstant = (atMs: EpochMs): string =>
  `${new Date(atMs).toISOString().slice(0, 19)}Z`;
