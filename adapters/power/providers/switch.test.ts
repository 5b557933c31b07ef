import { describe, expect, test } from 'vitest';
import { orderTimesMs } from '../../../core/failover/fencing/power-order.ts';
import { durationMs } from '../../../core/safety/time.ts';
import { amber, t, v } from '../../../test/support/core.ts';
import { FakeWorld, never } from '../../../test/support/deps.ts';
import {
  FakeProvider,
  makeProviderPower,
  providerKinds,
  type ProviderKind,
} from '../../../test/support/power/providers.ts';
import { ovhBootIds, RentedServer } from '../../../test/support/power/rented-server.ts';

/** Every call comes from a new process, so only the table can remember anything. */

const setUp = (kind: ProviderKind) => {
  const world = new FakeWorld();
  const { clock } = world;
  const nowMs = (): number => clock.monotonicMs();
  const power = makeProviderPower(kind);
  const provider = new FakeProvider(kind, nowMs);
  const server = new RentedServer(power, {
    nowMs,
    after: (lengthMs, action) => void clock.sleep(durationMs(lengthMs)).then(action),
    cut: () => undefined,
    boot: () => undefined,
  });
  provider.servers.push(server);
  const { records, randomHex } = world.deps();
  const connect = () => provider.connect({ clock, randomHex, records: records.servers });
  const request = (term = 2, writer = 'first') => {
    const own = { validator: v, node: amber, term: t(term) };
    return { ...own, power, guards: [{ ...own, writer }] };
  };
  return {
    world,
    provider,
    server,
    connect,
    request,
    wait: (lengthMs: number) => clock.run(clock.sleep(durationMs(lengthMs))),
    off: (term?: number, writer?: string) => clock.run(connect().off(request(term, writer), never)),
    on: () => clock.run(connect().on(request(), never)),
    state: () => clock.run(connect().state(request(), never)),
    check: () => clock.run(connect().test(request(), never)),
  };
};
const powerFailed = { code: 'PowerFailed' };

describe.each(providerKinds)('%s', (kind) => {
  test.each([null, 'lost', 'error'] as const)(
    'sends one order each way, with the fault %s',
    async (fault) => {
      const { world, provider, server, connect, request, wait, off, on, state } = setUp(kind);
      if (fault) provider.orderFaults.push(fault, fault);
      await world.clock.run(Promise.all([1, 2, 3].map(() => connect().off(request(), never))));
      await wait(12_000);
      expect([await off(3, 'restarted'), await off(), await on()]).toEqual([true, true, 'busy']);
      expect(await state()).toMatchObject({ state: 'on' });
      await wait(140_000);
      expect(await state()).toMatchObject({ state: 'off', guards: [{ term: 2 }, { term: 3 }] });
      expect([await on(), await on()]).toEqual(['started', 'starting']);
      expect(await state()).toMatchObject({ state: 'off', guards: [] });
      await wait(210_000);
      expect([await on(), server.orders]).toEqual(['running', ['off', 'on']]);
    },
  );

  test.each([
    [null, 1],
    ['lost', 1],
    ['error', 1],
    ['limited', 0],
  ] as const)('with the fault %s, %i orders stay announced', async (fault, expected) => {
    const { world, provider, server, connect, request } = setUp(kind);
    if (fault) provider.orderFaults.push(fault);
    let announced = 0;
    const off = connect().off(request(), never, undefined, async () => {
      if (server.orders.length === 0) announced += 1;
      return async () => {
        announced -= 1;
      };
    });
    await world.clock.run(Promise.allSettled([off]));
    expect([announced, server.orders.length]).toEqual([expected, expected]);
  });

  test('a finished cut counts for a later term only while no other guard has reported', async () => {
    const { server, wait, off } = setUp(kind);
    await off();
    await wait(400_000);
    expect(await off(3)).toBe(true);
    await expect(off(3, 'restarted')).rejects.toMatchObject(powerFailed);
    expect(server.orders).toEqual(['off']);
  });

  test("an order without effect is followed by another only after the provider's time", async () => {
    const { server, wait, off } = setUp(kind);
    server.fault = 'ignores';
    await off();
    await wait(orderTimesMs[kind] - 10_000);
    await off(3);
    expect(server.orders).toHaveLength(1);
    await wait(15_000);
    await off(3);
    expect(server.orders).toHaveLength(2);
  });

  test('an order that met the rate limit is undone, and sent again after the pause', async () => {
    const { provider, server, wait, off } = setUp(kind);
    provider.orderFaults.push('limited');
    await expect(off()).rejects.toMatchObject(powerFailed);
    await wait(25_000);
    await expect(off()).rejects.toMatchObject(powerFailed);
    expect([server.orders, server.bootId]).toEqual([[], ovhBootIds['harddisk']]);
    await wait(60_000);
    expect([await off(), server.orders]).toEqual([true, ['off']]);
  });

  test.each(['off already', 'in an unknown state', 'without the table'])(
    'sends no order to a server that is %s',
    async (problem) => {
      const { world, server, wait, off } = setUp(kind);
      if (problem === 'off already') server.setPower(false);
      if (problem === 'in an unknown state') server.fault = 'unknown';
      if (problem === 'without the table') world.down.add('dynamodb');
      await wait(server.lagMs);
      await expect(off()).rejects.toHaveProperty('code');
      expect(server.orders).toEqual([]);
    },
  );

  test('fast polling stays within the rate limit', async () => {
    const { provider, wait, state } = setUp(kind);
    const [polls, pauseMs] = kind === 'hetzner-robot' ? [510, 5_000] : [70, 250];
    for (let poll = 0; poll < polls; poll += 1) {
      await state();
      await wait(pauseMs);
    }
    expect(provider.excess).toBe(0);
  });

  test('a wrong password is not shown, and does not get the caller blocked', async () => {
    const { provider, wait, check } = setUp(kind);
    provider.storedPassword = 'mistyped';
    for (let minute = 0; minute < 12; minute += 1) {
      const { code, how } = await check();
      expect([code, how.includes('mistyped')]).toEqual(['PowerNotAllowed', false]);
      await wait(60_000);
    }
    expect(provider.excess).toBe(0);
  });

  test('the test passes without an order, until the account loses the server', async () => {
    const { provider, server, wait, check } = setUp(kind);
    expect([(await check()).code, server.orders]).toEqual(['works', []]);
    provider.servers.pop();
    await wait(10_000);
    expect((await check()).code).toBe('PowerOtherMachine');
  });
});

test.each([
  ['ovh', 'ns1', 'ns2', 'PowerOtherMachine'],
  ['ovh', '"bootId":1', '"bootId":95083', 'PowerUnusable'],
  ['ovh', '[95083]', '[]', 'PowerUnusable'],
  ['latitude', 'sv_1', 'sv_2', 'PowerOtherMachine'],
  ['latitude', '"status"', '"locked":true,"status"', 'PowerUnusable'],
  ['latitude', '"on"', '"deploying"', 'PowerUnusable'],
  ['latitude', 'Normal', 'Intermittent', 'PowerUnusable'],
  ['hetzner-robot', '"server_number":1', '"server_number":2', 'PowerOtherMachine'],
  ['hetzner-robot', 'power_long', 'sw', 'PowerUnusable'],
  ['hetzner-robot', '{', '<html>', 'PowerUnusable'],
] as const)('%s: if %s becomes %s, the test fails with %s', async (kind, from, to, code) => {
  const { provider, check } = setUp(kind);
  provider.rewrite = (body) => body.replace(from, to);
  expect(await check()).toMatchObject({ works: false, code });
});

test('ovh: a server that ignored the order boots from its disk again', async () => {
  const { server, wait, off, on } = setUp('ovh');
  server.fault = 'ignores';
  await off();
  await wait(orderTimesMs.ovh);
  expect([await on(), server.bootId]).toEqual(['running', ovhBootIds['harddisk']]);
});

test.each([
  [true, false, true],
  [true, true, false],
  [false, false, false],
])(
  'ovh: monitoring %s with noIntervention %s adds a warning: %s',
  async (monitoring, noIntervention, warns) => {
    const { provider, check } = setUp('ovh');
    provider.rewrite = (body) =>
      body.replace(
        '"state"',
        `"monitoring":${monitoring},"noIntervention":${noIntervention},"state"`,
      );
    const { works, warning } = await check();
    expect([works, warning !== undefined]).toEqual([true, warns]);
  },
);

test("ovh: an operator's choice of another boot entry stays", async () => {
  const { world, server, connect, request } = setUp('ovh');
  server.bootId = 1_122;
  const shown = await world.clock.run(connect().follow(request(), never));
  expect([shown, server.bootId]).toEqual(['on', 1_122]);
});
