import type { RelayResult } from '../../adapters/aws/stores/alert-test.ts';
import { getRelayOutbox } from '../../adapters/aws/stores/outbox.ts';
import { BatonError } from '../../core/errors.ts';
import { durationMs } from '../../core/safety/time.ts';
import {
  bindDestination,
  isWanted,
  toAlert,
  type Alert,
  type Destination,
} from '../../adapters/alerts/index.ts';
import { sendTo, type SendOutcome } from '../../adapters/alerts/send.ts';
import { relay as contract } from '../contract.ts';
import type { Deps } from '../middleware/deps.ts';
import { createHandler, type Task } from '../middleware/handler.ts';
import * as make from '../middleware/make.ts';
import { logAndReturn, logFailure } from '../../adapters/os/failure-log.ts';
import { sendHeartbeat } from './relay-heartbeat.ts';
import { sendPaced } from './send-paced.ts';

/** Time reserved for recording which destinations accepted the alert. */
const recordReserveMs = 3_000;

/** How long a chat's sender waits when the service asks it to. Telegram may ask for a minute. */
const maxChatWaitMs = 60_000;

type RelayDeps = Pick<
  Deps,
  'clock' | 'relay' | 'relayLog' | 'outbox' | 'alertTests' | 'records' | 'watchShards' | 'metrics'
>;

interface Limits {
  readonly signal: AbortSignal;
  /** Ends earlier, to leave time for the records. */
  readonly sendSignal: AbortSignal;
  readonly remainingMs: () => number;
}

const recordTestResult = async (
  alert: Alert,
  outcomes: readonly SendOutcome[],
  deps: RelayDeps,
  signal: AbortSignal,
): Promise<void> => {
  if (alert.test === undefined) return;
  const atMs = deps.clock.epochMs();
  const relays = Object.fromEntries(
    outcomes.map(({ name, kind, taken, how, advice }): [string, RelayResult] => [
      name,
      { kind, taken, how: advice === undefined ? how : `${how}; ${advice}`, atMs },
    ]),
  );
  await deps.alertTests
    .recordRelayResults(alert.test, relays, signal)
    .catch(logAndReturn('Recording the results of the alert test', false));
};

const deliver = async (
  {
    destination,
    alert,
    isDelivered,
  }: { destination: Destination; alert: Alert; isDelivered: boolean },
  deps: RelayDeps,
  { signal, sendSignal, remainingMs }: Limits,
): Promise<SendOutcome> => {
  const { name, kind } = destination;
  const { intervalMs } = bindDestination(destination);
  // A test reports the service's own response, so it skips the queue.
  const isPaced = intervalMs !== undefined && alert.kind !== 'test';
  const send = async (message: Alert): Promise<SendOutcome> => {
    const sendDeps = {
      ...deps.relay,
      clock: deps.clock,
      ...(isPaced && { maxWaitMs: maxChatWaitMs }),
    };
    const outcome = await sendTo(destination, message, sendDeps, sendSignal);
    deps.metrics.split(outcome.taken ? 'RelaySent' : 'RelayFailed', kind, 1);
    if (outcome.advice !== undefined) logFailure(`Reaching ${name} as configured`, outcome.advice);
    await deps.outbox
      .noteDelivery(getRelayOutbox(name), outcome.taken, signal)
      .catch(logAndReturn(`Recording the delivery to ${name}`, undefined));
    return outcome;
  };
  if (!isPaced) return isDelivered ? { name, kind, taken: true, how: 'taken before' } : send(alert);
  const chat = { name: getRelayOutbox(name), intervalMs, send, remainingMs };
  return { name, kind, ...(await sendPaced(deps, { chat, alert, isDelivered }, signal)) };
};

/** Never rejects because of a destination: each destination's outcome is in the result. */
const forwardAlert = async (
  alert: Alert,
  deps: RelayDeps,
  limits: Limits,
): Promise<readonly SendOutcome[]> => {
  const { signal } = limits;
  const { destinations } = await deps.relay.settings(signal);
  // Without the delivery log the alert is sent again: a duplicate is better than a lost alert.
  const alreadyDelivered = await deps.relayLog
    .takenBy(alert, signal)
    .catch(logAndReturn<readonly string[]>('Reading the delivery log', []));
  const outcomes = await Promise.all(
    destinations
      .filter((destination) => isWanted(destination, alert))
      .map((destination) =>
        deliver(
          { destination, alert, isDelivered: alreadyDelivered.includes(destination.name) },
          deps,
          limits,
        ),
      ),
  );
  const newlyDelivered = outcomes
    .filter(({ taken }) => taken)
    .map(({ name }) => name)
    .filter((name) => !alreadyDelivered.includes(name));
  await Promise.all([
    newlyDelivered.length === 0
      ? undefined
      : deps.relayLog
          .note(alert, newlyDelivered, signal)
          .catch(logAndReturn('Writing the delivery log', false)),
    recordTestResult(alert, outcomes, deps, signal),
  ]);
  return outcomes;
};

/**
 * Forwards what is published to the topic. If a destination rejects an alert, the function fails
 * after delivering to the others, so that Lambda retries.
 */
export const relay: Task<typeof contract, keyof RelayDeps> = async (
  input,
  deps,
  signal,
  remainingMs,
) => {
  if (!('Records' in input)) return { sentence: await sendHeartbeat(deps, signal) };
  const sendSignal = AbortSignal.any([
    signal,
    deps.clock.timeout(durationMs(Math.max(0, remainingMs() - recordReserveMs))),
  ]);
  const outcomes: SendOutcome[] = [];
  for (const { Sns: sns } of input.Records) {
    outcomes.push(
      ...(await forwardAlert(toAlert(sns, deps.relay.stack), deps, {
        signal,
        sendSignal,
        remainingMs,
      })),
    );
  }
  const failures = outcomes
    .filter(({ taken }) => !taken)
    .map(({ name, kind, how }) => `${name} (${kind}): ${how}`);
  if (failures.length === 0) {
    return {
      sentence:
        `Passed on to ${outcomes.map(({ name }) => name).join(', ') || 'no destination, because none selects it'}.`.slice(
          0,
          2_000,
        ),
    };
  }
  throw new BatonError('AlertFailed', `not taken by ${failures.join('; ')}`.slice(0, 2_000), {
    fix: 'Fix that destination in the relay parameter (see docs/guides/alerts.md), then run: baton alert-test --wait',
  });
};

export const handler = createHandler({ name: 'Relay', ...contract }, relay, {
  clock: make.clock,
  relay: make.relay,
  relayLog: make.relayLog,
  outbox: make.outbox,
  records: make.records,
  watchShards: make.watchShards,
  alertTests: make.alertTests,
  metrics: make.metrics,
});
