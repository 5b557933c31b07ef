import { AlertTests } from '../../../adapters/aws/stores/alert-test.ts';
import { Notify } from '../../../adapters/aws/messaging/notify.ts';
import { listSubscriptions } from '../../../adapters/aws/messaging/subscriptions.ts';
import { canDeliverAlerts } from '../../../functions/operators/alert-paths.ts';
import { Outbox } from '../../../adapters/aws/stores/outbox.ts';
import { SecretParameter } from '../../../adapters/aws/secrets/parameter.ts';
import { createRecords } from '../../../adapters/aws/stores/records.ts';
import { RelayLog } from '../../../adapters/aws/stores/relay-log.ts';
import { TableCheck } from '../../../adapters/aws/stores/table.ts';
import { alertTest } from '../../../functions/drills/alert-test.ts';
import { relay } from '../../../functions/operators/relay.ts';
import { relaySettings } from '../../../adapters/alerts/index.ts';
import { randomHex, systemClock } from '../../../adapters/os/clock.ts';
import { createClients, type OnCall, type Services } from '../../safety/sim/cloud/clients.ts';
import { tableName } from '../../safety/sim/node/guard-run.ts';
import { topic } from '../../safety/sim/cloud/lambda.ts';
import { getScenario } from '../../safety/sim/scenarios.ts';
import { World } from '../../safety/sim/world.ts';
import { noMetrics } from '../../support/aws/fake-metrics.ts';
import { Receivers } from '../../support/alerts/relay.ts';
import { makeSnsMessage, subscriptions } from '../../support/aws/sns.ts';
import { directWire, nobody, clientsOfFunction } from './operators.ts';

/**
 * Sends a scheduled alert test through the relay, against the simulated services and fake
 * receivers.
 */

const parameter = '/baton/relay';
const never = new AbortController().signal;

/** @throws Error unless every destination accepted the test and its record shows that. */
export const recordRelayCalls = async (onCall: OnCall): Promise<void> => {
  const world = new World({ seed: 1, scenario: getScenario('switchover') });
  const receivers = new Receivers();
  await receivers.start();
  const services: Services = {
    ...world.services,
    ssm: (action, input) => {
      if (action === 'GetParameter' && input['Name'] === parameter) {
        return {
          Parameter: {
            Name: parameter,
            Value: JSON.stringify({ ...receivers.settings(), heartbeat: receivers.heartbeat() }),
          },
        };
      }
      throw new Error(`the relay needs no ${action}`);
    },
    sns: () => ({ Subscriptions: [subscriptions.relay, subscriptions.announce] }),
  };
  const buildDependencies = (name: 'AlertTest' | 'Relay') => {
    const clients = clientsOfFunction(name, services, onCall);
    const table = { client: clients.dynamo, table: tableName };
    const schema = relaySettings('loopback');
    const settings = new SecretParameter({
      client: clients.ssm,
      name: parameter,
      schema,
      clock: systemClock,
      fix: 'Put it.',
    });
    return {
      clock: systemClock,
      randomHex,
      metrics: noMetrics,
      alertTests: new AlertTests(table),
      tableCheck: new TableCheck(table),
      outbox: new Outbox(table),
      records: createRecords(table),
      watchShards: 2,
      relayLog: new RelayLog(table),
      notify: new Notify({ client: clients.sns, topic }),
      relay: {
        stack: 'baton',
        hosts: receivers.hosts(),
        reach: 'loopback' as const,
        settings: (signal: AbortSignal) => settings.read(signal),
        subscriptions: (signal: AbortSignal) => listSubscriptions(clients.sns, topic, signal),
      },
    };
  };
  try {
    await alertTest({}, buildDependencies('AlertTest'), never, () => 10_000);
    const stored = new AlertTests({
      client: createClients(directWire, world.services, nobody).dynamo,
      table: tableName,
    });
    const Sns = makeSnsMessage({}, { kind: 'test', test: (await stored.read())?.id ?? '' });
    const problem = makeSnsMessage({ id: 'problem' }, { kind: 'trouble' });
    const Records = [Sns, problem].map((message) => ({ EventSource: 'aws:sns', Sns: message }));
    for (const event of [{ Records }, { heartbeat: true }]) {
      await relay(event as never, buildDependencies('Relay'), never, () => 20_000);
    }
    // No watcher runs here, so the heartbeat did not get this far.
    await canDeliverAlerts(receivers.settings().destinations, buildDependencies('Relay'), never);
    const deliveries = Object.values((await stored.read())?.relays ?? {});
    if (deliveries.length !== 4 || !deliveries.every(({ taken }) => taken)) {
      throw new Error('the relay passed nothing on');
    }
  } finally {
    await receivers.close();
  }
};
