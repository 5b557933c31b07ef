import { durationMs } from '../safety/time.ts';

/** Long enough for a guard to follow other keys, and for its client to restart and crash twice. */
export const keyTrialMs = durationMs(90_000);
