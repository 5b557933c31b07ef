import { expect, test } from 'vitest';
import { itemKeys } from '../../adapters/aws/stores/items.ts';
import { BatonError } from '../../core/errors.ts';
import { maxEffectMs, orderTimesMs } from '../../core/failover/fencing/power-order.ts';
import type { NodeId } from '../../core/safety/ids.ts';
import { durationMs } from '../../core/safety/time.ts';
import {
  amber,
  birch,
  cedar,
  driven,
  fencing,
  makeConfig,
  makeLease,
  proof,
  t,
  v,
} from '../../test/support/core.ts';
import { FakeWorld, never } from '../../test/support/deps.ts';
import { call, fenceInput } from '../../test/support/failover.ts';
import { respondToStop } from '../../test/support/power/ec2.ts';
import { readPendingOrder } from '../queries/power-orders.ts';
import { fence } from './fence.ts';
import { followPowerOrder } from './follow-power-order.ts';
import { createAnnouncer, type Announcement } from './record-order.ts';
import { reinstate } from './reinstate.ts';
import { rejoinSweep } from './rejoin-sweep.ts';
import { releaseKey } from './release-key.ts';

const notReady = { code: 'CandidateNotReady' };

const createWorld = (): FakeWorld => {
  const world = new FakeWorld();
  world.lease = fencing({ phase: 'FENCED', evidence: proof() });
  return world;
};

/** The sender knows the machine as cedar. */
const announce = (world: FakeWorld, id: NodeId, change: Partial<Announcement> = {}) => {
  const request = { validator: v, node: cedar, term: t(2), power: { kind: 'ec2' } } as const;
  const users = [cedar, id].map((node) => ({ node, lease: undefined, report: undefined }));
  return createAnnouncer(
    world.deps(),
    { request, purpose: 'fence', users, ...change },
    never,
  )(true);
};

const isBlocked = async (world: FakeWorld, node: NodeId): Promise<boolean> => {
  const { config, lease } = world;
  return (await readPendingOrder(world.deps(), { config, lease, node })) !== undefined;
};

const release = (world: FakeWorld) => call(world, releaseKey, { ...driven, candidate: birch });
const wait = ({ clock }: FakeWorld, lengthMs: number) =>
  clock.run(clock.sleep(durationMs(lengthMs)));

test.each([
  ['a release', birch, release],
  [
    'a reinstatement',
    amber,
    (world: FakeWorld) => call(world, reinstate, { ...driven, holder: amber }),
  ],
])('%s waits for the end of an order', async (_, node, give) => {
  const world = createWorld();
  await announce(world, node);
  await expect(give(world)).rejects.toMatchObject(notReady);
  await wait(world, orderTimesMs.ec2);
  expect(await give(world)).toMatchObject({ holder: node });
});

test('a standby takes no key while SSM may deliver a fence command to it', async () => {
  const world = createWorld();
  const command = { term: t(1), dueMs: world.clock.epochMs() + 60_000 };
  await world.records.orders.addCommand({ validator: v, node: birch }, command);
  await expect(release(world)).rejects.toMatchObject(notReady);
  await wait(world, 60_000);
  expect(await release(world)).toMatchObject({ holder: birch });
});

const sweep = (world: FakeWorld) => call(world, rejoinSweep, { sweep: true });

test.each([
  [itemKeys.powerOrder(birch), 300_000],
  [itemKeys.lastFenceCommand(v, birch), 100_000],
])('a malformed %s counts until %i ms after a sweep has found it', async (item, lengthMs) => {
  const world = createWorld();
  world.table.put(item, { dueMs: 'soon' });
  await expect(release(world)).rejects.toMatchObject({
    ...notReady,
    message: expect.stringContaining(item) as string,
  });
  await sweep(world);
  await wait(world, lengthMs - 1_000);
  await sweep(world);
  await expect(release(world)).rejects.toMatchObject(notReady);
  await wait(world, 1_000);
  expect(await release(world)).toMatchObject({ holder: birch });
});

test('a malformed order still counts after a refused one', async () => {
  const world = createWorld();
  world.table.put(itemKeys.powerOrder(birch), {});
  const withdraw = await announce(world, birch);
  await withdraw();
  expect(await isBlocked(world, birch)).toBe(true);
});

test('a malformed order is no reason to start a holder that is off', async () => {
  const world = new FakeWorld();
  world.table.put(itemKeys.powerOrder(amber), {});
  world.powerState = 'stopped';
  await sweep(world);
  await sweep(world);
  expect(world.powerState).toBe('stopped');
});

test.each([
  [undefined, 'pending'],
  [true, 'pending'],
  [false, 'stopped'],
])('with powerOn %s, a holder that an order has hit is %s', async (powerOn, state) => {
  const world = new FakeWorld();
  world.config = makeConfig({ policy: { approvers: ['role/approver'], powerOn } });
  await announce(world, amber);
  world.powerState = 'stopped';
  await sweep(world);
  expect(world.powerState).toBe(state);
});

test('a refused repeat leaves the first order in place', async () => {
  const world = createWorld();
  await announce(world, birch);
  const withdraw = await announce(world, birch);
  await withdraw();
  expect(await isBlocked(world, birch)).toBe(true);
});

test('an order is recorded before the leases are read again, and yields to a key', async () => {
  const world = createWorld();
  const confirm = async (): Promise<void> => {
    if (await isBlocked(world, birch)) throw new Error('a key has arrived');
  };
  await expect(announce(world, birch, { confirm })).rejects.toThrow();
  expect(await isBlocked(world, birch)).toBe(false);
});

const createFencing = (): FakeWorld => {
  const world = new FakeWorld();
  world.lease = fencing();
  world.config = makeConfig({
    policy: { approvers: ['role/approver'], evidence: ['powered-off'] },
  });
  return world;
};

test.each([
  ['stopping', true],
  ['stopped', false],
  [{}, true],
  [{ httpStatusCode: 503, attempts: 1 }, true],
  [{ httpStatusCode: 403, attempts: 1 }, false],
  [{ httpStatusCode: 400, attempts: 2 }, true],
])('after EC2 responds with %j, the order is under way: %s', async (response, expected) => {
  const world = createFencing();
  const deps = world.deps();
  deps.power.off = async () => {
    if (typeof response === 'string') {
      world.powerState = response;
      return respondToStop(response);
    }
    throw new BatonError('PowerFailed', 'no', { cause: { $metadata: response }, fix: 'Wait.' });
  };
  await call(world, fence, { ...fenceInput, waitedMs: 20_000 }, deps);
  expect(await isBlocked(world, amber)).toBe(expected);
});

test('a fence that gives up on a living holder sends no more orders, and waits for its last', async () => {
  const world = createFencing();
  const deps = world.deps();
  let sequence = 0;
  const readReport: typeof deps.records.readReport = async (...args) => {
    const report = await deps.records.readReport(...args);
    sequence += 1;
    return report && { ...report, sequence };
  };
  const living = { ...deps, records: { ...deps.records, readReport } };
  const pass = (waitedMs: number) => call(world, fence, { ...fenceInput, waitedMs }, living);
  const stoppingDeadlineMs = 24 * 60_000;
  expect(await pass(stoppingDeadlineMs)).toMatchObject({ state: 'pending' });
  await wait(world, orderTimesMs.ec2);
  expect(await pass(stoppingDeadlineMs + orderTimesMs.ec2)).toMatchObject({
    state: 'exhausted',
    holderAlive: true,
  });
  expect(world.powerOffs).toBe(1);
});

test('a fence command counts from when SSM accepts it, not from the first try', async () => {
  const world = createFencing();
  world.config = makeConfig({ policy: { approvers: ['role/approver'], evidence: ['stopped'] } });
  const refusing = world.deps();
  refusing.fenceCommand.sendOnce = () => Promise.reject(new Error('throttled'));
  await call(world, fence, { ...fenceInput, waitedMs: 2_000 }, refusing);
  await wait(world, 100_000);
  await call(world, fence, { ...fenceInput, waitedMs: 110_000 });
  world.lease = makeLease({ holder: birch, candidate: birch });
  expect([world.sent.length > 0, await isBlocked(world, amber)]).toEqual([true, true]);
});

test.each([
  [0, true],
  [maxEffectMs, false],
])(
  'an "off" that is first read %i ms after an order is due is undone: %s',
  async (lateMs, expected) => {
    const world = new FakeWorld();
    await announce(world, amber);
    await wait(world, orderTimesMs.ec2 + lateMs);
    world.powerState = 'stopped';
    for (const node of world.config.nodes) {
      await followPowerOrder(world.deps(), world.config, node, never);
    }
    expect((await world.records.machines.readCut(v, amber, never)) !== undefined).toBe(expected);
    expect(await world.records.orders.readPower(amber)).toMatchObject({ status: 'closed' });
  },
);
