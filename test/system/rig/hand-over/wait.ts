import { setTimeout as sleep } from 'node:timers/promises';
import { systemClock } from '../../../../adapters/os/clock.ts';
import { until } from '../../../../local/until.ts';

/** A busy host takes its time. */
export const limitMs = 240_000;

/** Polls slowly, because a poll may start a process or read a long log. */
export const waitFor = <T>(
  description: string,
  poll: () => Promise<T | undefined | false>,
): Promise<T> => until(systemClock, limitMs, description, () => sleep(150).then(poll));
