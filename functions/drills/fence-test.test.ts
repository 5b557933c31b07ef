import { describe, expect, test } from 'vitest';
import { itemKeys } from '../../adapters/aws/stores/items.ts';
import { amber, birch, makeConfig, makeLease, v } from '../../test/support/core.ts';
import { never, FakeWorld } from '../../test/support/deps.ts';
import { wording, errorNamed } from '../../test/support/message-matchers.ts';
import { makeProviderPower } from '../../test/support/power/providers.ts';
import { makeInspectOutput } from '../../test/support/power/remote-power.ts';
import { fenceTest } from './fence-test.ts';

const call = (world: FakeWorld, input: Parameters<typeof fenceTest>[0] = {}) =>
  world.clock.run(fenceTest(input, world.deps(), never, () => 500_000));
const createWorld = (): FakeWorld => {
  const world = new FakeWorld();
  world.lease = makeLease();
  return world;
};
const readRecord = (world: FakeWorld) => world.stores.fenceTests.read(v);
const codes = async (world: FakeWorld): Promise<string[]> =>
  ((await readRecord(world))?.results ?? []).map(
    ({ node, kind, code }) => `${node} ${kind} ${code}`,
  );

describe('fence-test', () => {
  test('tests every fence of every node, stops nothing, and records the results', async () => {
    const world = createWorld();
    expect(await call(world)).toEqual({
      validators: 1,
      failed: 0,
      sentence: wording(),
    });
    expect(await codes(world)).toEqual([
      `${amber} stopped works`,
      `${amber} powered-off works`,
      `${birch} stopped works`,
      `${birch} powered-off works`,
    ]);
    expect(await readRecord(world)).toMatchObject({ validator: v, by: wording() });
    expect([world.powerOffs, world.sent, world.lease]).toEqual([0, [], makeLease()]);
    expect(world.fences.sent.map((item) => item.split('/')[0])).toEqual([amber, birch]);
    expect(new Set(world.fences.sent).size).toBe(2);
  });
  test('the schedule also tests a prepared validator, and its failure is no error', async () => {
    const world = new FakeWorld();
    world.lease = undefined;
    world.fences.powerTest = { works: false, code: 'PowerNotAllowed', how: 'So.' };
    const deps = world.deps();
    world.setFleet([]);
    world.table.delete(itemKeys.config(v));
    await deps.records.monitored.write(world.config, { over: null, atMs: 0 });
    await deps.records.monitored.addToList([v]);
    const result = await world.clock.run(fenceTest({}, deps, never, () => 500_000));
    expect(result).toMatchObject({ validators: 1, failed: 2 });
    expect(await codes(world)).toContain(`${amber} stopped works`);
    expect([world.powerOffs, world.sent, world.lease]).toEqual([0, [], undefined]);
  });
  test.each([
    ['CommandNotRun', { outcome: 'unknown', reason: 'SSM reports Undeliverable' }],
    ['CommandNotRun', { outcome: 'unknown', reason: 'SSM reports TimedOut' }],
    ['CommandNotRun', { outcome: 'pending' }],
    [
      'CommandUnusable',
      { outcome: 'failed', reason: 'no facts about this validator on this node' },
    ],
    ['CommandUnusable', { outcome: 'done', output: makeInspectOutput({ nonce: 'f'.repeat(32) }) }],
    ['UnitMissing', undefined],
  ] as const)('a command result of %s is a failure', async (code, result) => {
    const world = createWorld();
    world.fences.inspect = (nonce) =>
      result ?? { outcome: 'done', output: makeInspectOutput({ nonce, unitLoad: 'notfound' }) };
    const { failed, sentence } = await call(world);
    expect(failed).toBe(2);
    expect(sentence).toEqual(wording(v, amber, code));
    expect(world.clock.monotonicMs()).toBeLessThanOrEqual(76_000);
  });
  test("a switch's warning is recorded, and ends with its cause", async () => {
    const world = createWorld();
    for (const risk of [{ warning: 'A risk.' }, undefined]) {
      world.fences.powerTest = { works: true, code: 'works', how: 'So.', ...risk };
      expect(await call(world)).toMatchObject({ failed: 0 });
      expect((await readRecord(world))?.results.at(-1)?.warning).toBe(risk?.warning);
    }
  });
  test('a power switch that would not work is a failure', async () => {
    const world = createWorld();
    world.fences.powerTest = {
      works: false,
      code: 'PowerNotAllowed',
      how: 'EC2 would not let it stop amber.',
    };
    expect((await call(world)).failed).toBe(2);
    // `works: false` takes precedence over the code.
    world.fences.powerTest = { works: false, code: 'works', how: 'So.' };
    expect((await call(world)).failed).toBe(2);
  });
  test('an unreachable service fails its own fences and does not affect the others', async () => {
    const world = createWorld();
    world.down.add('ssm');
    expect((await call(world)).failed).toBe(2);
    expect(await codes(world)).toEqual([
      `${amber} stopped CommandNotRun`,
      `${amber} powered-off works`,
      `${birch} stopped CommandNotRun`,
      `${birch} powered-off works`,
    ]);
  });
  test('a machine with a management controller is tested through it', async () => {
    const world = createWorld();
    world.config = makeConfig((item) => {
      const power = { kind: 'webhook', url: 'https://hooks.example/power', parameter: 'amber' };
      (item['nodes'] as Record<string, unknown>[])[0] = {
        ...(item['nodes'] as Record<string, unknown>[])[0],
        power,
      };
    });
    await call(world);
    expect((await codes(world))[1]).toBe(`${amber} powered-off PowerUnreachable`);
  });
  test('testing one node keeps the results of the others', async () => {
    const world = createWorld();
    await call(world);
    const before = (await readRecord(world))?.results;
    world.fences.powerTest = { works: false, code: 'PowerUnreachable', how: 'No.' };
    expect(await call(world, { validator: v, node: 'birch', by: 'robin' })).toMatchObject({
      failed: 1,
    });
    expect((await readRecord(world))?.results.slice(0, 2)).toEqual(before?.slice(0, 2));
    expect((await readRecord(world))?.by).toBe('robin');
  });
  test.each([
    ['a node that is not there', { validator: v, node: 'cedar' }, 'InputInvalid'],
    ['a validator that is not enrolled', { validator: v }, 'ValidatorUnknown'],
  ])('%s is reported, and nothing is recorded', async (_, input, code) => {
    const world = createWorld();
    if (!('node' in input)) world.lease = undefined;
    await expect(call(world, input)).rejects.toThrow(errorNamed('CommandFailed', code));
    expect(await readRecord(world)).toBeUndefined();
  });
  test('a record that cannot be read is not overwritten', async () => {
    const world = createWorld();
    world.down.add('fence-tests');
    await expect(call(world)).rejects.toThrow(errorNamed('CommandFailed'));
    expect(await readRecord(world)).toBeUndefined();
  });
});

test.each([
  ['this node and server', amber, 1, 'works'],
  ['another node', birch, 1, 'PowerUnconfirmed'],
  ['another server', amber, 2, 'PowerUnconfirmed'],
])("a provider's switch after a real cut of %s", async (_, node, server, code) => {
  const world = createWorld();
  const nodes = world.config.nodes.map((entry, index) => ({
    ...entry,
    power: makeProviderPower('ovh', index + 1),
  }));
  world.config = { ...world.config, nodes };
  const passed = { isConfirmed: true, by: 'robin', atMs: 0 };
  await world.records.servers.writeConfirmation(node, makeProviderPower('ovh', server), passed);
  const deps = world.deps();
  deps.remotePower.provider.test = async () => ({ works: true, code: 'works', how: 'On.' });
  await world.clock.run(fenceTest({ validator: v }, deps, never, () => 500_000));
  expect(await codes(world)).toContain(`${amber} powered-off ${code}`);
});
