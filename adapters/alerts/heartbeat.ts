import { durationMs } from '../../core/safety/time.ts';
import { post, NoResponseError } from './post.ts';
import type { SendDeps } from './send.ts';

const timeoutMs = durationMs(10_000);

/**
 * Requests the URL of a service that alerts when the requests stop.
 * @throws NoResponseError, which never quotes the URL.
 */
export const pingHeartbeat = async (
  url: string,
  { clock, reach, getAgent }: Omit<SendDeps, 'hosts'>,
  signal: AbortSignal,
): Promise<void> => {
  const { status } = await post(
    { method: 'GET', url, headers: { 'user-agent': 'Baton' }, body: '' },
    { reach, getAgent, signal: AbortSignal.any([signal, clock.timeout(timeoutMs)]) },
  );
  if (status < 200 || status > 299) throw new NoResponseError(`refused it (status ${status})`);
};
