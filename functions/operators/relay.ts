import type { RelayResult } from '../../adapters/aws/alert-test.ts';
import { BatonError } from '../../core/errors.ts';
import { durationMs } from '../../core/safety/time.ts';
import { toAlert, type Alert } from '../../adapters/alerts/index.ts';
import { sendTo, type SendOutcome } from '../../adapters/alerts/send.ts';
import { relay as contract } from '../contract.ts';
import type { Deps } from '../middleware/deps.ts';
import { createHandler, type Task } from '../middleware/handler.ts';
import * as make from '../middleware/make.ts';
import { logAndReturn } from '../../adapters/os/failure-log.ts';

/** Time reserved for recording which destinations accepted the alert. */
const recordReserveMs = 3_000;

type RelayDeps = Pick<Deps, 'clock' | 'relay' | 'relayLog' | 'alertTests' | 'metrics'>;

const recordTestResult = async (
  alert: Alert,
  outcomes: readonly SendOutcome[],
  deps: RelayDeps,
  signal: AbortSignal,
): Promise<void> => {
  if (alert.test === undefined) return;
  const atMs = deps.clock.epochMs();
  const relays = Object.fromEntries(
    outcomes.map(({ name, kind, taken, how }): [string, RelayResult] => [
      name,
      { kind, taken, how, atMs },
    ]),
  );
  await deps.alertTests
    .recordRelayResults(alert.test, relays, signal)
    .catch(logAndReturn('Recording the results of the alert test', false));
};

/** Never rejects because of a destination: each destination's outcome is in the result. */
const forwardAlert = async (
  alert: Alert,
  deps: RelayDeps,
  signal: AbortSignal,
  sendSignal: AbortSignal,
): Promise<readonly SendOutcome[]> => {
  const { destinations } = await deps.relay.settings(signal);
  // Without the delivery log the alert is sent again: a duplicate is better than a lost alert.
  const alreadyDelivered = await deps.relayLog
    .takenBy(alert, signal)
    .catch(logAndReturn<readonly string[]>('Reading the delivery log', []));
  const outcomes = await Promise.all(
    destinations.map(async (destination): Promise<SendOutcome> => {
      const { name, kind } = destination;
      if (alreadyDelivered.includes(name)) return { name, kind, taken: true, how: 'taken before' };
      const outcome = await sendTo(
        destination,
        alert,
        { ...deps.relay, clock: deps.clock },
        sendSignal,
      );
      deps.metrics.split(outcome.taken ? 'RelaySent' : 'RelayFailed', kind, 1);
      return outcome;
    }),
  );
  const newlyDelivered = outcomes.flatMap(({ name, taken }) =>
    taken && !alreadyDelivered.includes(name) ? [name] : [],
  );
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
export const relay: Task<
  typeof contract,
  'clock' | 'relay' | 'relayLog' | 'alertTests' | 'metrics'
> = async (input, deps, signal, remainingMs) => {
  const sendSignal = AbortSignal.any([
    signal,
    deps.clock.timeout(durationMs(Math.max(0, remainingMs() - recordReserveMs))),
  ]);
  const outcomes: SendOutcome[] = [];
  for (const { Sns: sns } of input.Records) {
    outcomes.push(
      ...(await forwardAlert(toAlert(sns, deps.relay.stack), deps, signal, sendSignal)),
    );
  }
  const failures = outcomes
    .filter(({ taken }) => !taken)
    .map(({ name, kind, how }) => `${name} (${kind}): ${how}`);
  if (failures.length === 0) {
    return {
      sentence: `Passed on to ${outcomes.map(({ name }) => name).join(', ')}.`.slice(0, 2_000),
    };
  }
  throw new BatonError('AlertFailed', `not taken by ${failures.join('; ')}`.slice(0, 2_000), {
    fix: 'Correct that destination in the parameter as docs/alerts.md says, then: baton alert-test --wait',
  });
};

export const handler = createHandler({ name: 'Relay', ...contract }, relay, {
  clock: make.clock,
  relay: make.relay,
  relayLog: make.relayLog,
  alertTests: make.alertTests,
  metrics: make.metrics,
});
