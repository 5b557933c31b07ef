import { describe, expect, test } from 'vitest';
import { itemKeys } from '../../../../adapters/aws/stores/items.ts';
import { orderTimesMs } from '../../../../core/failover/fencing/power-order.ts';
import { validatorId } from '../../../../core/safety/ids.ts';
import { amber, birch, robin, v } from '../../../support/core.ts';
import { makeProviderPower, type ProviderKind } from '../../../support/power/providers.ts';
import { ovhBootIds, type RentedServer } from '../../../support/power/rented-server.ts';
import { runDocument } from '../cloud/documents.ts';
import { listHolders, startFleet, type FleetOptions } from '../fleet.ts';
import { rentServers } from '../rented.ts';
import { advance } from '../unattended.ts';
import type { World } from '../world.ts';

/** Orders that take effect late, and states that are shown late. */

const second = validatorId.parse('hub-2');
const timing = { fencePollMs: 1_000, movingPollMs: 1_000, coolDownMs: 5_000, quarantineMs: 1_000 };
const secondOnBirch: Partial<FleetOptions> = {
  validators: 2,
  configure: (entry, index) => {
    if (index === 1) entry['holder'] = 'birch';
  },
};

const start = async (kind: ProviderKind, options: Partial<FleetOptions> = {}) => {
  const world = await startFleet({
    validators: 1,
    mode: 'auto',
    nodes: () =>
      ['amber', 'birch'].map((name, index) => ({
        name,
        power: makeProviderPower(kind, index + 1),
      })),
    timing,
    ...options,
  });
  const [server, standby] = rentServers(world, kind).servers as [RentedServer, RentedServer];
  return { world, server, standby };
};

const finish = (world: World): void => {
  world.scheduler.end();
  expect(world.violations).toEqual([]);
};

const allSign = (world: World): boolean =>
  world.validators.every(({ machines }) => [...machines.values()].some((node) => node.canSign()));

const returnAfterOrder = async (world: World, server: RentedServer): Promise<void> => {
  world.injectFault(amber, 'crash', 0);
  await advance(world, 60_000, () => server.orders.length > 0);
  world.machine(amber).boot();
  await advance(world, 60_000);
};

const cutForTest = (world: World) =>
  world.lambda.invoke(
    'FenceTest',
    { validator: v, node: 'birch', by: robin, cutPower: true },
    undefined,
  );

describe('a power-off that is under way', () => {
  test('keeps the fenced validator and its neighbour off the machine', async () => {
    const { world, server } = await start('ovh', secondOnBirch);
    await returnAfterOrder(world, server);
    for (const id of [v, second]) world.startByOperator('switchover', 0, robin, id);
    await advance(world, 90_000);
    expect([server.isOn, listHolders(world), allSign(world)]).toEqual([
      false,
      ['birch', 'birch'],
      true,
    ]);
    finish(world);
  });

  test('also counts for a fence test, whose cut is undone even if the test dies', async () => {
    const { world, standby } = await start('latitude');
    void cutForTest(world);
    await advance(world, 60_000, () => standby.orders.length > 0);
    world.lambda.killAll();
    world.startByOperator('switchover', 0);
    await advance(world, 330_000, () => standby.orders.length > 1);
    finish(world);
    expect([world.lease().term, standby.orders]).toEqual([1, ['off', 'on']]);
  });

  test.each([true, false])('ends if OVH ignores it, with powerOn %s', async (powerOn) => {
    const { world, server } = await start('ovh', { policy: { powerOn } });
    server.fault = 'ignores';
    await returnAfterOrder(world, server);
    await advance(world, 310_000);
    world.startByOperator('switchover', 0);
    await advance(world, 30_000);
    finish(world);
    expect([server.bootId, listHolders(world)]).toEqual([ovhBootIds['harddisk'], ['amber']]);
  });

  test.each([
    [{ powerOn: true }, true],
    [{}, true],
    [{ powerOn: false }, false],
  ])('that hits a later holder with the policy %j is undone: %s', async (policy, isUndone) => {
    const { world, server } = await start('latitude', { ...secondOnBirch, policy });
    server.fault = 'ignores';
    await returnAfterOrder(world, server);
    await advance(world, 180_000);
    world.startByOperator('switchover', 0, robin, second);
    await advance(world, 30_000);
    server.fault = null;
    server.setPower(false);
    expect(allSign(world)).toBe(false);
    await advance(world, 300_000, () => allSign(world));
    expect([server.orders.includes('on'), allSign(world)]).toEqual([isUndone, isUndone]);
    if (!isUndone) expect(world.topic.listOpenPages()).not.toEqual([]);
    finish(world);
  });
});

describe('a holder that loses AWS during a switchover, and gets its term back,', () => {
  const reinstate = async (fenceDeadlineMs: number): Promise<World> => {
    const world = await startFleet({ validators: 1, timing: { ...timing, fenceDeadlineMs } });
    world.writeListeners.push(({ before, after }) => {
      if (before?.['phase']?.S === 'HELD' && after?.['term']?.N === '2') {
        world.injectFault(amber, 'cutAws', 1e9);
      }
    });
    world.startByOperator('switchover', 0);
    await advance(world, 200_000, () => world.lease().term === 3);
    await advance(world, 10_000);
    Object.assign(world.scenario, { answerers: [] });
    return world;
  };

  test.each([40_000, 120_000])(
    'has no command waiting after a deadline of %i ms',
    async (deadlineMs) => {
      const world = await reinstate(deadlineMs);
      world.injectFault(amber, 'pauseGuard', 1_000);
      world.machine(amber).endFaults();
      await advance(world, 10_000);
      expect([world.lease().term, world.machine(amber).canSign()]).toEqual([3, true]);
      finish(world);
    },
  );

  test('signs again without an approval if its agent runs the command all the same', async () => {
    const world = await reinstate(120_000);
    const machine = world.machine(amber);
    runDocument(machine, 'baton-fence', { Validator: v, Term: '2', Nonce: '' }, () => undefined);
    await advance(world, 5_000);
    expect(machine.guardMasked).toBe(true);
    machine.endFaults();
    await advance(world, 120_000, () => machine.canSign());
    expect([world.lease().term, machine.canSign()]).toEqual([3, true]);
    finish(world);
  });
});

describe('a state that is shown late', () => {
  test('proves nothing about a guard that has started since', async () => {
    const { world, server } = await start('ovh', { mode: 'approve', policy: { mode: 'watch' } });
    server.lagMs = 150_000;
    server.setPower(false);
    await advance(world, 30_000);
    server.setPower(true);
    await advance(world, 75_000);
    expect(world.machine(amber).canSign()).toBe(true);
    for (const fault of ['cutAws', 'cutChain'] as const) world.injectFault(amber, fault, 1e9);
    world.startByOperator('failover', 0);
    await advance(world, 400_000, () => world.lease().holder === birch);
    finish(world);
    expect([world.lease().holder, server.isOn]).toEqual([birch, false]);
  });

  test.each(['ovh', 'hetzner-robot'] as const)(
    'does not make Baton start a server twice, which would stop it at %s',
    async (kind) => {
      const { world, server } = await start(kind, { policy: { powerOn: true } });
      server.delaysMs = { off: 20_000, on: orderTimesMs[kind] - 10_000 };
      server.lagMs = 130_000;
      world.injectFault(amber, 'cutAws', 1e9);
      world.injectFault(amber, 'cutChain', 1e9);
      await advance(world, 1_200_000);
      finish(world);
      expect([server.orders, server.isOn]).toEqual([['off', 'on'], true]);
    },
  );

  test('fails the confirmation of the switch', async () => {
    const { world, standby } = await start('latitude');
    standby.lagMs = 120_000;
    let isDone = false;
    void cutForTest(world).finally(() => {
      isDone = true;
    });
    await advance(world, 910_000, () => isDone);
    finish(world);
    const stored = world.table.items.get(itemKeys.switchConfirmation(birch));
    expect([stored?.['isConfirmed']?.BOOL, standby.orders]).toEqual([false, ['off', 'on']]);
  });

  test("does not make Hetzner's button start a server that the approver has turned off", async () => {
    const { world, server } = await start('hetzner-robot', { mode: 'approve' });
    world.injectFault(amber, 'freeze', 1e9);
    world.beforeState('CheckRelease', () => server.setPower(false));
    await advance(world, 80_000);
    finish(world);
    expect([world.lease().phase, server.orders]).toEqual(['FENCING', []]);
  });
});
