import type { Destination } from '../../adapters/alerts/index.ts';
import { probeDestination } from '../../adapters/alerts/probe.ts';
import { isConfirmed } from '../../adapters/aws/messaging/subscriptions.ts';
import { getRelayOutbox, slackOutbox } from '../../adapters/aws/stores/outbox.ts';
import { logAndReturn } from '../../adapters/os/failure-log.ts';
import type { Deps } from '../middleware/deps.ts';
import { isSlackWorking } from './slack-health.ts';

/** Whether a message on the topic would reach anyone. A path that cannot be checked does not count. */

type PathDeps = Pick<Deps, 'clock' | 'relay' | 'outbox'>;

const isDestinationWorking = async (
  destination: Destination,
  { clock, relay, outbox }: PathDeps,
  signal: AbortSignal,
): Promise<boolean> => {
  // Valid credentials do not show that the service takes a message, so the last delivery counts too.
  const { isFailing } = await outbox.readHealth(getRelayOutbox(destination.name), signal);
  if (isFailing) return false;
  await probeDestination(destination, { ...relay, clock }, signal);
  return true;
};

export const canDeliverAlerts = async (
  destinations: readonly Destination[],
  deps: PathDeps,
  signal: AbortSignal,
): Promise<boolean> => {
  const { clock, relay, outbox } = deps;
  const subscribers = (await relay.subscriptions(signal))
    .filter(isConfirmed)
    .map(({ Endpoint = '' }) => /:function:([^:]+)/.exec(Endpoint)?.[1] ?? Endpoint);
  const relayFunction = `${relay.stack}-relay`;
  const slackFunction = `${relay.stack}-announce`;
  if (subscribers.some((name) => name !== relayFunction && name !== slackFunction)) return true;
  if (subscribers.includes(slackFunction)) {
    if (isSlackWorking(await outbox.readHealth(slackOutbox, signal), clock.epochMs())) return true;
  }
  if (!subscribers.includes(relayFunction)) return false;
  for (const destination of destinations) {
    const isWorking = await isDestinationWorking(destination, deps, signal).catch(
      logAndReturn(`Checking the destination ${destination.name}`, false),
    );
    if (isWorking) return true;
  }
  return false;
};
