import { pingHeartbeat } from '../../adapters/alerts/heartbeat.ts';
import { logAndReturn } from '../../adapters/os/failure-log.ts';
import type { Deps } from '../middleware/deps.ts';
import { readWatchers } from '../queries/snapshot.ts';
import { canDeliverAlerts } from './alert-paths.ts';

/**
 * Pings the heartbeat URL if a watcher has just completed a round and an alert could be delivered.
 * The pings therefore also stop if the table, the relay or the whole Region does, and a service
 * outside AWS raises the alarm.
 */
export const sendHeartbeat = async (
  deps: Pick<Deps, 'clock' | 'relay' | 'outbox' | 'records' | 'watchShards' | 'metrics'>,
  signal: AbortSignal,
): Promise<string> => {
  const { clock, relay, metrics } = deps;
  const { heartbeat, destinations } = await relay.settings(signal);
  if (heartbeat === undefined) return 'No heartbeat is configured.';
  const { watchAlive } = await readWatchers(deps, signal);
  if (watchAlive !== true) return 'No heartbeat was sent, because Watch is not running.';
  if (!(await canDeliverAlerts(destinations, deps, signal))) {
    return 'No heartbeat was sent, because no alert can be delivered. Run: baton alert-test --wait';
  }
  // A failure is not retried: the next ping is due soon, and the service notices if none arrives.
  const isSent = await pingHeartbeat(heartbeat.url, { clock, reach: relay.reach }, signal).then(
    () => true,
    logAndReturn('Sending the heartbeat', false),
  );
  if (!isSent) metrics.split('RelayFailed', 'heartbeat', 1);
  return isSent ? 'The heartbeat was sent.' : 'The heartbeat URL did not accept the ping.';
};
