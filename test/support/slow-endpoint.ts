import type { OutgoingRequest } from '../../adapters/os/http-client.ts';
import { durationMs, type Clock } from '../../core/safety/time.ts';

/** Waits for an endpoint with this latency, and times out as the HTTP client does. */
export const delayResponse = async (
  clock: Clock,
  { timeoutMs }: OutgoingRequest,
  latencyMs: number,
): Promise<void> => {
  if (latencyMs > 0) await clock.sleep(durationMs(Math.min(latencyMs, timeoutMs)));
  if (latencyMs > timeoutMs) {
    throw new DOMException(`no response within ${timeoutMs} ms`, 'TimeoutError');
  }
};
