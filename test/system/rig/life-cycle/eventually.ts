import { setTimeout as sleep } from 'node:timers/promises';
import type { Environment } from '../../../support/life-cycle/life.ts';

/** Only ends a run that is stuck. What a step may cost is in its budget. */
const limitMs = 600_000;

export const eventually: Environment['eventually'] = async (check, pauseMs = 500) => {
  const endMs = Date.now() + limitMs;
  for (;;) {
    try {
      return await check();
    } catch (error) {
      if (Date.now() > endMs) throw error;
      await sleep(pauseMs);
    }
  }
};
