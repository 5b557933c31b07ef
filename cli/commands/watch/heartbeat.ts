import type { Notifier } from '../../../adapters/alerts/notifier.ts';
import type { Clock } from '../../../core/safety/time.ts';

/** With rounds five seconds apart, pings are then at most a minute apart. */
const intervalMs = 55_000;

/** Returns a function that pings if that is due, and reports when the outcome changes. */
export const createHeartbeat = (
  clock: Clock,
  emit: (event: 'note' | 'warning', message: string) => void,
): ((notifier: Notifier | undefined, signal: AbortSignal) => Promise<void>) => {
  let dueMs = 0;
  let lastFailure: string | null = null;
  return async (notifier, signal) => {
    if (!notifier?.ping || clock.monotonicMs() < dueMs) return;
    dueMs = clock.monotonicMs() + intervalMs;
    const failure = await notifier.ping(signal);
    if (signal.aborted || failure === lastFailure) return;
    lastFailure = failure;
    if (failure === null) emit('note', 'The heartbeat works again.');
    else emit('warning', `The heartbeat failed: ${failure}.`);
  };
};
