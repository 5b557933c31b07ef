import * as z from 'zod';
import { durationMs, type DurationMs } from './time.ts';

const ms = (max: number) => z.number().int().min(1).max(max).transform(durationMs);

/**
 * The upper limit of `promiseMs`. A guard that has just started assumes that its predecessor
 * promised this much.
 */
export const maxPromiseMs = durationMs(60_000);

/** All of a validator's durations, in milliseconds. `checkTiming` validates them together. */
export const timing = z.strictObject({
  /** The interval between Watch's probes of the chain. */
  probeMs: ms(60_000).prefault(5_000),
  /** How often the guard reads the lease in the steady state. */
  pollMs: ms(60_000).prefault(3_000),
  /**
   * How often the guard reads the lease during a failover, and after a wake-up signal
   * (core/guard/pace.ts).
   */
  movingPollMs: ms(60_000).prefault(200),
  readTimeoutMs: ms(60_000).prefault(2_000),
  /** The maximum time that the guard needs to close the gate and stop the validator. */
  stopMs: ms(120_000).prefault(3_000),
  marginMs: ms(60_000).prefault(2_000),
  leaseMs: ms(600_000).prefault(15_000),
  /** How long a peer's promise lasts, under policy `ask`. */
  promiseMs: ms(maxPromiseMs).prefault(15_000),
  /** The maximum relative error of a machine's clock rate. */
  drift: z.number().min(0).max(0.2).prefault(0.05),
  /** How often `fence` polls for evidence. */
  fencePollMs: ms(10_000).prefault(250),
  /** How long `fence` waits for a relinquish before it sends the SSM command. */
  softFenceMs: ms(60_000).prefault(2_000),
  /** How long `fence` waits before it powers the instance off. */
  powerOffAfterMs: ms(600_000).prefault(10_000),
  /** When `fence` gives up, and requests an attestation or reinstates the holder. */
  fenceDeadlineMs: ms(3_600_000).prefault(120_000),
  verifyDeadlineMs: ms(3_600_000).prefault(120_000),
  /**
   * How long a switchover may wait for a period without duties, on chains that publish duties in
   * advance. 0 disables the wait.
   */
  quietWaitMs: z.number().int().min(0).max(3_600_000).transform(durationMs).prefault(600_000),
  /** How long the fenced node stays in quarantine before `rejoin`. */
  quarantineMs: ms(86_400_000).prefault(1_000),
  /** The minimum time between two failovers of one validator. */
  coolDownMs: ms(86_400_000).prefault(600_000),
});
export type Timing = z.infer<typeof timing>;

/**
 * The time after an acknowledged TakeTerm by which an armed guard has certainly stopped:
 *
 *     lease × (1 + drift) ÷ (1 − drift) + margin
 *
 * This allows for two wrong clocks. The guard's may run slow, so that it signs for longer, and the
 * clock that measures the wait may run fast.
 */
export const lapseMs = (
  leaseMs: DurationMs,
  tolerances: Pick<Timing, 'drift' | 'marginMs'>,
): DurationMs =>
  durationMs(
    Math.ceil((leaseMs * (1 + tolerances.drift)) / (1 - tolerances.drift)) + tolerances.marginMs,
  );

/**
 * How long a holder may rely on a promise, counted from its request:
 *
 *     promise × (1 − drift) ÷ (1 + drift) − stop − margin
 *
 * The peer's clock may run fast, so that its promise expires early, and the holder's clock may run
 * slow.
 */
export const usablePromiseMs = (
  promiseMs: DurationMs,
  tolerances: Pick<Timing, 'drift' | 'stopMs' | 'marginMs'>,
): DurationMs =>
  durationMs(
    Math.max(
      0,
      Math.floor((promiseMs * (1 - tolerances.drift)) / (1 + tolerances.drift)) -
        tolerances.stopMs -
        tolerances.marginMs,
    ),
  );
