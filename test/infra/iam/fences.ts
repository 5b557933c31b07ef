import { FenceTests } from '../../../adapters/aws/stores/fence-tests.ts';
import { itemKeys } from '../../../adapters/aws/stores/items.ts';
import { LeaseStore } from '../../../adapters/aws/stores/lease.ts';
import { SecretParameter } from '../../../adapters/aws/secrets/parameter.ts';
import { Power } from '../../../adapters/aws/fencing/power.ts';
import { PowerSightings } from '../../../adapters/aws/stores/power-sightings.ts';
import { createRecords } from '../../../adapters/aws/stores/records.ts';
import { Command } from '../../../adapters/aws/fencing/ssm-command.ts';
import { hashJson } from '../../../core/canonical.ts';
import { fenceTest } from '../../../functions/drills/fence-test.ts';
import { WebhookSwitch, webhookPowerSecret } from '../../../adapters/power/webhook.ts';
import { randomHex, systemClock } from '../../../adapters/os/clock.ts';
import type { OnCall, Services } from '../../safety/sim/cloud/clients.ts';
import { tableName } from '../../safety/sim/node/guard-run.ts';
import { getScenario } from '../../safety/sim/scenarios.ts';
import { World } from '../../safety/sim/world.ts';
import { noMetrics } from '../../support/aws/fake-metrics.ts';
import { PowerHook, secretOne } from '../../support/power/power-hook.ts';
import { makeInspectOutput, noRemotePower } from '../../support/power/remote-power.ts';
import { clientsOfFunction, storeItem } from './operators.ts';

/**
 * Tests every fence and powers off a machine outside EC2, against the simulated services and a fake
 * webhook.
 */

const never = new AbortController().signal;

/** @throws Error unless every fence passed its test and the power was cut. */
export const recordFenceCalls = async (onCall: OnCall): Promise<void> => {
  const world = new World({ seed: 1, scenario: getScenario('switchover') });
  const hook = new PowerHook();
  await hook.start();
  hook.nowSeconds = Math.floor(systemClock.epochMs() / 1_000);
  const [first, ...more] = world.config.nodes.map((node) => ({ ...node, power: true }));
  if (!first) throw new Error('no node');
  const config = { ...world.config, nodes: [{ ...first, power: hook.power() }, ...more] };
  storeItem(world, itemKeys.config(config.id), {
    config: JSON.parse(JSON.stringify(config)) as object,
    hash: hashJson(config),
  });
  let comment = '';
  const services: Services = {
    ...world.services,
    ssm: (action, input) => {
      if (action === 'GetParameter') {
        return { Parameter: { Value: JSON.stringify({ secrets: [secretOne] }) } };
      }
      if (action === 'ListCommands') return { Commands: [] };
      if (action === 'SendCommand') comment = String(input['Comment']);
      if (action === 'SendCommand') return { Command: { CommandId: comment } };
      const StandardOutputContent = JSON.stringify(
        makeInspectOutput({
          validator: config.id,
          nonce: String(input['CommandId']).replace('baton ', ''),
        }),
      );
      return {
        Status: 'Success',
        StatusDetails: 'Success',
        CommandId: input['CommandId'],
        InstanceId: input['InstanceId'],
        StandardOutputContent,
      };
    },
    ec2: (action, input) => {
      if (action === 'StopInstances') {
        throw Object.assign(new Error('dry'), { name: 'DryRunOperation' });
      }
      if (action === 'DescribeInstanceAttribute') return { DisableApiStop: { Value: false } };
      if (action === 'DescribeSpotInstanceRequests') {
        return { SpotInstanceRequests: [{ SpotInstanceRequestId: 'sir-1', Type: 'persistent' }] };
      }
      const spot = { InstanceLifecycle: 'spot', SpotInstanceRequestId: 'sir-1' };
      return {
        Reservations: [
          {
            Instances: [
              {
                InstanceId: (input['InstanceIds'] as string[])[0],
                State: { Name: 'running' },
                ...spot,
              },
            ],
          },
        ],
      };
    },
  };
  const buildDependencies = (name: 'FenceTest' | 'Fence' | 'Rejoin') => {
    const clients = clientsOfFunction(name, services, onCall);
    const table = { client: clients.dynamo, table: tableName };
    const secret = new SecretParameter({
      client: clients.ssm,
      name: '/baton/power/amber',
      schema: webhookPowerSecret,
      clock: systemClock,
      fix: 'Put it.',
    });
    return {
      clock: systemClock,
      randomHex,
      metrics: noMetrics,
      records: createRecords(table),
      lease: new LeaseStore(table),
      inspectCommand: new Command({
        client: clients.ssm,
        document: 'baton-inspect',
        deliverySeconds: 30,
      }),
      power: new Power({ client: clients.ec2 }),
      remotePower: {
        ...noRemotePower(),
        webhook: new WebhookSwitch({
          clock: systemClock,
          randomHex,
          loopback: true,
          sightings: new PowerSightings(table),
          secret: async (_, signal) => secret.read(signal),
        }),
      },
      fenceTests: new FenceTests(table),
    };
  };
  try {
    const { failed, sentence } = await fenceTest(
      {},
      buildDependencies('FenceTest'),
      never,
      () => 500_000,
    );
    if (failed > 0) throw new Error(sentence);
    const lease = await buildDependencies('Fence').lease.read(config.id);
    if (!lease) throw new Error('no lease');
    const powerRequest = {
      validator: config.id,
      node: first.id,
      term: lease.term,
      power: hook.power(),
    };
    if (!(await buildDependencies('Fence').remotePower.webhook.off(powerRequest, never))) {
      throw new Error('the power was not cut');
    }
    await buildDependencies('Rejoin').remotePower.webhook.on(powerRequest, never);
  } finally {
    await hook.close();
  }
};
