import { describe, expect, test } from 'vitest';
import { itemKeys } from '../../../../adapters/aws/stores/items.ts';
import { amber, birch, robin, v } from '../../../support/core.ts';
import {
  makeProviderPower,
  providerKinds,
  type ProviderKind,
} from '../../../support/power/providers.ts';
import type { RentedServer } from '../../../support/power/rented-server.ts';
import { listHolders, startFleet, type FleetOptions } from '../fleet.ts';
import { rentServers } from '../rented.ts';
import { advance } from '../unattended.ts';
import type { World } from '../world.ts';

/** The switches of hosting providers, under the real workflow, functions and guards. */

const start = async (
  kind: ProviderKind,
  { isConfirmed = true, ...options }: Partial<FleetOptions> & { isConfirmed?: boolean } = {},
) => {
  const world = await startFleet({
    validators: 1,
    mode: 'auto',
    nodes: () =>
      ['amber', 'birch'].map((name, index) => ({
        name,
        power: makeProviderPower(kind, index + 1),
      })),
    policy: { powerOn: true },
    timing: { fencePollMs: 1_000, movingPollMs: 1_000, fenceDeadlineMs: 40_000 },
    ...options,
  });
  const provider = rentServers(world, kind, { isConfirmed });
  const [holder, standby] = provider.servers as [RentedServer, RentedServer];
  return { world, provider, holder, standby };
};

const finish = (world: World): void => {
  world.scheduler.end();
  expect(world.violations).toEqual([]);
};

test.each(providerKinds)('%s: one execution and one order fence a lost server', async (kind) => {
  const { world, provider, holder } = await start(kind);
  world.injectFault(amber, 'crash', 0);
  await advance(world, 60_000, () => holder.orders.length > 0);
  const { claim } = world.lease();
  world.lambda.killAll();
  await advance(world, 200_000, () => world.lease().holder === birch);
  finish(world);
  expect(world.lease()).toMatchObject({ holder: birch, claim, evidence: { kind: 'powered-off' } });
  expect([holder.orders, provider.excess]).toEqual([['off'], 0]);
});

test('validators on one server share one press of its button, and one to start it', async () => {
  const { world, holder } = await start('hetzner-robot', { validators: 2 });
  world.injectFault(amber, 'crash', 0);
  await advance(world, 400_000, () => world.machine(amber).up);
  finish(world);
  expect([listHolders(world), holder.orders]).toEqual([
    ['birch', 'birch'],
    ['off', 'on'],
  ]);
});

test('a server that reboots and relinquishes before the order stops it is powered on again', async () => {
  const { world, holder } = await start('latitude');
  world.injectFault(amber, 'crash', 0);
  await advance(world, 60_000, () => holder.orders.length > 0);
  world.machine(amber).boot();
  await advance(world, 200_000, () => holder.orders.length > 1);
  finish(world);
  expect([world.lease().evidence?.kind === 'powered-off', holder.orders]).toEqual([
    false,
    ['off', 'on'],
  ]);
});

test('an unconfirmed switch gets no order', async () => {
  const { world, holder } = await start('latitude', { isConfirmed: false });
  world.injectFault(amber, 'crash', 0);
  await advance(world, 45_000);
  finish(world);
  expect([world.lease().phase, holder.orders]).toEqual(['FENCING', []]);
});

test('an unconfirmed switch does not delay the request for an attestation', async () => {
  const { world } = await start('latitude', {
    isConfirmed: false,
    mode: 'approve',
    policy: { evidence: ['relinquished', 'powered-off', 'attested'] },
    timing: { fenceDeadlineMs: 120_000 },
  });
  Object.assign(world.scenario, { approveAfterMs: 0 });
  world.injectFault(amber, 'crash', 0);
  await advance(world, 80_000);
  finish(world);
  const purposes = [...world.approvals.records.values()].map(({ purpose }) => purpose);
  expect(purposes).toEqual(['approval', 'attestation']);
});

test.each(['reports', 'signs'])(
  'a node that still %s overrules "off", even if it later goes silent',
  async (sign) => {
    const { world, holder } = await start('latitude', {
      policy: { evidence: ['powered-off'], powerOn: true },
    });
    holder.fault = 'pretends';
    if (sign === 'signs') world.injectFault(amber, 'cutAws', 1e9);
    world.startByOperator('failover', 0);
    await advance(world, sign === 'signs' ? 130_000 : 65_000);
    world.injectFault(amber, 'freeze', 1e9);
    await advance(world, 60_000);
    finish(world);
    expect([world.lease().holder, holder.orders]).toEqual([amber, ['off']]);
  },
);

describe('a real cut', () => {
  const cut = async (world: World, node = 'birch') => {
    let isDone = false;
    const request = { validator: v, node, by: robin, cutPower: true };
    const pending = world.lambda.invoke('FenceTest', request, undefined).finally(() => {
      isDone = true;
    });
    await advance(world, 910_000, () => isDone);
    finish(world);
    const reply = await pending;
    const stored = world.table.items.get(itemKeys.switchConfirmation(birch));
    return { error: reply.ok ? null : reply.error, isConfirmed: stored?.['isConfirmed']?.BOOL };
  };

  test('confirms the slowest switch within one invocation', async () => {
    const { world, standby } = await start('ovh', { isConfirmed: false });
    expect(await cut(world)).toEqual({ error: null, isConfirmed: true });
    expect(standby.orders).toEqual(['off', 'on']);
  });

  test.each(['keeps reporting', 'is only suspended'])(
    'ends the confirmation of a node that %s',
    async (problem) => {
      const { world, standby } = await start('latitude');
      standby.fault = 'pretends';
      if (problem === 'is only suspended') {
        world.scheduler.after(20_000, 'test', () => world.machine(birch).freeze(80_000));
      }
      expect(await cut(world)).toEqual({ error: 'PowerFailed', isConfirmed: false });
      expect(standby.orders).toEqual(['off', 'on']);
    },
  );

  test('is refused for the holder', async () => {
    const { world, holder } = await start('latitude');
    expect([(await cut(world, 'amber')).error, holder.orders]).toEqual(['InputInvalid', []]);
  });

  test("is refused for another validator's holder", async () => {
    const configure: FleetOptions['configure'] = (entry, index) => {
      if (index === 1) entry['holder'] = 'birch';
    };
    const { world, standby } = await start('latitude', { validators: 2, configure });
    expect([(await cut(world)).error, standby.orders]).toEqual(['InputInvalid', []]);
  });

  test('is refused for a guard that is silent already', async () => {
    const { world, standby } = await start('latitude');
    world.injectFault(birch, 'pauseGuard', 1e9);
    expect([(await cut(world)).error, standby.orders]).toEqual(['PowerFailed', []]);
  });
});
