import { durationMs } from '../../core/safety/time.ts';
import { bindDestination, type Destination } from './index.ts';
import { post, NoResponseError } from './post.ts';
import type { SendDeps } from './send.ts';

const timeoutMs = durationMs(5_000);

/**
 * Checks a destination's credentials without notifying anyone, if its kind has a way to do that.
 * @throws NoResponseError, which never quotes the request.
 */
export const probeDestination = async (
  destination: Destination,
  { clock, hosts, reach, getAgent }: SendDeps,
  signal: AbortSignal,
): Promise<void> => {
  const probe = bindDestination(destination).buildProbe(hosts);
  if (probe === undefined) return;
  const reply = await post(probe.request, {
    reach,
    getAgent,
    signal: AbortSignal.any([signal, clock.timeout(timeoutMs)]),
  });
  if (!probe.isPassed(reply)) throw new NoResponseError(`refused it (status ${reply.status})`);
};
