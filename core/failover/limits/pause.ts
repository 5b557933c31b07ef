import * as z from 'zod';
import { parseWith } from '../../parse.ts';
import { toOneLine } from '../../safety/text.ts';
import { durationMs, type DurationMs, type EpochMs } from '../../safety/time.ts';

/**
 * A pause only keeps failovers from starting. Neither a pause nor its end ever grants a right to
 * sign.
 */

export const pauseRecord = z.strictObject({
  by: z.string().overwrite(toOneLine),
  reason: z.string().overwrite(toOneLine),
  atMs: z.number(),
  /**
   * When the pause expires, on the clock of the caller that paused. Absent if it lasts until
   * `resume`, and in records of older versions.
   */
  untilMs: z.number().int().min(0).optional(),
});
export type Pause = z.infer<typeof pauseRecord>;

/**
 * Returns the pause if it is still in effect on the caller's clock.
 *
 * This compares the clocks of two machines, which is safe here. A pause that ends too early lets a
 * failover start, which is still assessed, approved and fenced. One that ends too late only costs
 * downtime.
 */
export const getActivePause = <P extends Pick<Pause, 'untilMs'>>(
  pause: P | undefined,
  nowMs: EpochMs,
): P | undefined => (pause?.untilMs !== undefined && nowMs >= pause.untilMs ? undefined : pause);

const unitMs = { s: 1_000, m: 60_000, h: 3_600_000, d: 86_400_000 } as const;
export const maxPauseMs = durationMs(30 * unitMs.d);

const durationText = z
  .string()
  .regex(
    /^[1-9]\d{0,6}[smhd]$/,
    'expected a number and s, m, h or d, for example 30s, 15m, 2h or 3d',
  )
  .transform((text) =>
    durationMs(Number(text.slice(0, -1)) * unitMs[text.slice(-1) as keyof typeof unitMs]),
  )
  .refine((ms) => ms <= maxPauseMs, 'expected at most 30d');

/** @throws BatonError InputInvalid. */
export const parseDuration = (text: string, option: string, example = '2h'): DurationMs =>
  parseWith(durationText, text, {
    what: option,
    code: 'InputInvalid',
    fix: `Give a length of time to ${option}, for example ${example}.`,
  });
