import { expect, test } from 'vitest';
import type { ClientInfo } from '../../core/guard/client.ts';
import { noProofPrefix } from '../../core/compat/legacy-text.ts';
import { emptyHealthRecord } from '../../core/health/record.ts';
import { hashChain, maxHealthAgeMs } from '../../core/health/stored.ts';
import { durationMs } from '../../core/safety/time.ts';
import type { Lease } from '../../core/safety/lease.ts';
import { amber, birch, fencing, makeConfig, makeLease, t, v } from '../../test/support/core.ts';
import { FakeWorld, never } from '../../test/support/deps.ts';
import { makeDrain, makeDrainRecord } from '../../test/support/drain.ts';
import { wording } from '../../test/support/message-matchers.ts';
import { restorePower } from './power-on.ts';

const moved = makeLease({ holder: birch, term: t(2) });

/** Baton has switched amber off. */
const createWorld = async (policy: object = { powerOn: true }): Promise<FakeWorld> => {
  const world = new FakeWorld();
  world.config = makeConfig({ policy: { approvers: ['role/approver'], ...policy } });
  world.powerState = 'stopped';
  const cut = { term: t(2), atMs: world.clock.epochMs(), failures: 0, isClosed: false };
  await world.records.machines.writeCut(world.config.id, amber, cut);
  return world;
};

const restore = async (
  world: FakeWorld,
  lease: Lease = moved,
  node = amber,
  client?: ClientInfo,
): Promise<string | null> => {
  world.lease = lease;
  const deps = world.deps();
  if (client) await world.records.writeClient({ validator: v, node }, client);
  return restorePower(deps, world.config, node, never);
};

const restoreLater = async (world: FakeWorld, state: string): Promise<string | null> => {
  await world.clock.run(world.clock.sleep(durationMs(60_000)));
  world.powerState = state;
  return restore(world);
};

test('leaves a machine alone once it has run, so that an operator can stop it again', async () => {
  const world = await createWorld();
  expect(await restore(world)).toEqual(wording());
  expect(world.powerState).toBe('pending');
  expect(await restoreLater(world, 'running')).toBe(null);
  expect([await restoreLater(world, 'stopped'), world.powerState]).toEqual([null, 'stopped']);
});

test('counts a start as failed if the instance stops again without having run', async () => {
  const world = await createWorld();
  await restore(world);
  expect(await restoreLater(world, 'pending')).toEqual(wording());
  expect([await restoreLater(world, 'stopped'), world.powerState]).toEqual([wording(), 'pending']);
  expect(await world.records.machines.readCut(v, amber)).toMatchObject({
    failures: 1,
    isClosed: false,
  });
});

test.each([
  ['is down', 'failing', 0, 'pending'],
  ['signs, and so runs elsewhere', 'healthy', 0, 'stopped'],
  ['was last probed long ago', 'failing', maxHealthAgeMs, 'stopped'],
] as const)(
  'a machine with the key of a prepared validator that %s',
  async (_, state, ageMs, after) => {
    const world = await createWorld();
    const other = makeConfig({ id: 'hub-2' });
    await world.records.machines.addNeighbours([world.config, other]);
    await world.records.monitored.write(other, { over: null, atMs: 0 });
    const atMs = world.clock.epochMs() - ageMs;
    const history = { samples: [], uncounted: [], vantages: {}, memories: {} };
    const record = {
      ...emptyHealthRecord,
      probe: { ...history, atMs, state, details: 'So.', head: 100 },
    };
    await world.records.health.write(other.id, { record, savedMs: atMs, chain: hashChain(other) });
    expect([await restore(world), world.powerState]).toEqual([wording(), after]);
  },
);

test('leaves a drained machine off, unless the key is still there', async () => {
  const world = await createWorld();
  await world.records.drains.replace(makeDrainRecord(makeDrain()));
  expect(await restore(world)).toEqual(wording());
  expect(world.powerState).toBe('stopped');
  expect(await restore(world, makeLease())).toEqual(wording());
  expect(world.powerState).toBe('pending');
});

test('leaves the machine off without the setting', async () => {
  const world = await createWorld({});
  expect([await restore(world), world.powerState]).toEqual([null, 'stopped']);
});

test('leaves a machine off that Baton did not switch off', async () => {
  const world = await createWorld();
  expect([await restore(world, makeLease(), birch), world.powerState]).toEqual([null, 'stopped']);
});

test('waits for the proof, and for the end of a pause', async () => {
  const world = await createWorld();
  expect(await restore(world, fencing())).toEqual(wording('hub-1'));
  world.paused = { by: 'robin', reason: 'Repairs.', atMs: 1 };
  expect(await restore(world)).toEqual(wording());
  expect(world.powerState).toBe('stopped');
});

test('reports a refused order with its fix, and pauses before the next', async () => {
  const world = await createWorld();
  world.down.add('ec2');
  expect(await restore(world)).toBe('ec2 gives no answer. Wait.');
  world.down.clear();
  expect(await restore(world)).toEqual(wording());
  expect(world.powerState).toBe('stopped');
});

test('leaves a machine off whose guard could not prove a stop', async () => {
  const world = await createWorld();
  const setting = { state: 'on', sentence: noProofPrefix, fix: 'Fix.' } as const;
  expect(await restore(world, moved, amber, { release: null, setting })).toEqual(wording());
  expect(world.powerState).toBe('stopped');
});
