import * as z from 'zod';
import { durationMs, type DurationMs } from './time.ts';

const ms = (max: number) => z.number().int().min(1).max(max).transform(durationMs);

/**
 * No guard promises for longer. One that has just started may have promised so much in its last
 * life.
 */
export const longestPromiseMs = durationMs(60_000);

/** Every duration of one validator, in milliseconds; all are checked together by `checkTiming`. */
export const timing = z.strictObject({
  /** Time between two probes of `watch`. */
  probeMs: ms(60_000).prefault(5_000),
  /** How often the guard reads the lease while nothing happens. */
  pollMs: ms(60_000).prefault(3_000),
  /**
   * How often the guard reads it while a phase is moving, and after a call (core/guard/pace.ts).
   */
  movingPollMs: ms(60_000).prefault(200),
  readTimeoutMs: ms(60_000).prefault(2_000),
  /** Longest time the guard may need to close the gate and stop the validator. */
  stopMs: ms(120_000).prefault(3_000),
  marginMs: ms(60_000).prefault(2_000),
  leaseMs: ms(600_000).prefault(15_000),
  /** How long a promise of another guard counts, under policy `ask`. */
  promiseMs: ms(longestPromiseMs).prefault(15_000),
  /** Largest relative error of a machine's clock rate. */
  drift: z.number().min(0).max(0.2).prefault(0.05),
  /** Time between two looks of `fence` at the evidence. */
  fencePollMs: ms(10_000).prefault(250),
  /** How long `fence` waits for a relinquish before it sends the SSM command. */
  softFenceMs: ms(60_000).prefault(2_000),
  /** How long `fence` waits before it powers the instance off. */
  powerOffAfterMs: ms(600_000).prefault(10_000),
  /** When `fence` gives up and asks a person or reinstates. */
  fenceDeadlineMs: ms(3_600_000).prefault(120_000),
  verifyDeadlineMs: ms(3_600_000).prefault(120_000),
  /**
   * How long a switchover waits at most for a time in which nothing is due of the validator, on
   * chains that tell it ahead; 0: not at all.
   */
  quietWaitMs: z.number().int().min(0).max(3_600_000).transform(durationMs).prefault(600_000),
  /** How long the fenced node stays in quarantine before `rejoin`. */
  quarantineMs: ms(86_400_000).prefault(1_000),
  /** Shortest time between two failovers of one validator. */
  coolDownMs: ms(86_400_000).prefault(600_000),
});
export type Timing = z.infer<typeof timing>;

/**
 * How long after an acknowledged TakeTerm an armed guard with this lease length has surely stopped:
 * lease × (1 + drift) ÷ (1 − drift) + margin. Two clocks may be wrong at once: the guard's may run
 * slow, so that it holds longer, and the one that measures the wait may run fast.
 */
export const lapseMs = (leaseMs: DurationMs, of: Pick<Timing, 'drift' | 'marginMs'>): DurationMs =>
  durationMs(Math.ceil((leaseMs * (1 + of.drift)) / (1 - of.drift)) + of.marginMs);

/**
 * How long after its question a holder may sign by a promise: promise × (1 − drift) ÷ (1 + drift) −
 * stop − margin. The clock of the guard that promised may run fast, so that its promise is over
 * early, and the holder's may run slow.
 */
export const usablePromiseMs = (
  promiseMs: DurationMs,
  of: Pick<Timing, 'drift' | 'stopMs' | 'marginMs'>,
): DurationMs =>
  durationMs(
    Math.max(
      0,
      Math.floor((promiseMs * (1 - of.drift)) / (1 + of.drift)) - of.stopMs - of.marginMs,
    ),
  );
