import { expect, test } from 'vitest';
import type { ClientInfo } from '../../core/guard/client.ts';
import { noProofPrefix } from '../../core/compat/legacy-text.ts';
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

test('starts the machine once, so that it stays off if an operator stops it again', async () => {
  const world = await createWorld();
  expect(await restore(world)).toEqual(wording());
  expect(world.powerState).toBe('pending');
  world.powerState = 'stopped';
  expect([await restore(world), world.powerState]).toEqual([null, 'stopped']);
});

test('leaves a machine off on which a prepared validator would start with its own key', async () => {
  const world = await createWorld();
  world.lease = moved;
  const other = makeConfig({ id: 'hub-2' });
  await world.records.machines.addNeighbours([world.config, other]);
  const deps = world.deps();
  await deps.records.monitored.write(other, { over: null, atMs: 0 });
  expect(await restorePower(deps, world.config, amber, never)).toEqual(wording());
  expect(world.powerState).toBe('stopped');
});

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
