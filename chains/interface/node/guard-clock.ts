import type { Clock, EpochMs } from '../../../core/safety/time.ts';

/** A guard's clock. The client shares its `epochMs`, so that cannot show the client's time is wrong. */
export interface GuardClock extends Clock {
  /**
   * The time in AWS's latest response, advanced by the monotonic clock. Null before the first
   * response, which comes before any key.
   */
  readonly awsEpochMs?: () => EpochMs | null;
}
