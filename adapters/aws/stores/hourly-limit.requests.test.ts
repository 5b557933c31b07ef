import { describe, expect, test } from 'vitest';
import { epochMs } from '../../../core/safety/time.ts';
import { run } from '../../../test/support/core.ts';
import { get, ifAbsent, ifEqual, put, stored } from '../../../test/support/aws/dynamo-requests.ts';
import { tableWith } from '../../../test/support/aws/dynamo-wire.ts';
import { someSignal, type FakeResponse } from '../../../test/support/chains/wire.ts';
import { Limits } from './hourly-limit.ts';

/** Allows two failovers per chain, and three in the fleet. */
const limitsWith = (...responses: FakeResponse[]) => {
  const { sent, table } = tableWith(
    (_, index) => responses[index] ?? new Error('no response left'),
  );
  return { sent, limits: new Limits(table, 2, 3), signal: someSignal() };
};

const nowMs = epochMs(1_700_000_000_000);
const pk = 'breaker#starts#hub';
const fleetKey = 'breaker#starts#all chains';
const own = { execution: run('own'), nowMs };
const buildStart = (execution: string) => ({ execution, atMs: nowMs });
const buildCount = (...names: string[]) => ({
  version: 1,
  most: 2,
  started: names.map(buildStart),
});

describe('the limit', () => {
  test.each([
    ['hub', ['one'], false],
    ['hub', ['one', 'two'], true],
    ['hub', ['one', 'own'], false],
    ['all chains', ['one', 'two'], false],
    ['all chains', ['one', 'two', 'three'], true],
  ])('of %s after %j holds an execution back: %s', async (scope, names, isFull) => {
    const key = `breaker#starts#${scope}`;
    const { sent, limits, signal } = limitsWith(stored(key, buildCount(...names)));
    expect(await limits.isFull(scope, own, signal)).toBe(isFull);
    expect(sent).toEqual([get(key, signal)]);
  });
  test("of the fleet is never below a chain's", async () => {
    const { table } = tableWith(stored(fleetKey, buildCount('one')));
    expect(await new Limits(table, 2, 1).isFull('all chains', own)).toBe(false);
  });
});

describe('a slot', () => {
  test('is counted only after the batch that is under way', async () => {
    const { sent, limits, signal } = limitsWith({}, {}, stored(pk, buildCount('one')), {});
    const first = limits.count('hub', { execution: run('one'), nowMs }, signal);
    // A batch closes after one microtask.
    await Promise.resolve();
    expect(await Promise.all([first, limits.count('hub', own, signal)])).toEqual(
      ['one', 'own'].map((name) => ({ ...buildStart(name), isNew: true })),
    );
    expect(sent).toEqual([
      get(pk, signal),
      put(pk, buildCount('one'), ifAbsent, signal),
      get(pk, signal),
      put(pk, { ...buildCount('one', 'own'), version: 2 }, ifEqual('version', 1), signal),
    ]);
  });
  test.each([
    ['without a trace', false, []],
    ['and only the chain counts its alert', true, [{ ...buildStart('own'), refused: true }]],
  ])('is released in the chain and the fleet %s', async (_, calls, refused) => {
    const count = buildCount('own', 'one');
    const { sent, limits, signal } = limitsWith(stored(pk, count), stored(fleetKey, count), {}, {});
    await limits.releaseSlot('hub', { ...own, calls }, signal);
    const items = [
      { pk, version: 2, most: 2, started: [buildStart('one'), ...refused] },
      { pk: fleetKey, version: 2, most: 3, started: [buildStart('one')] },
    ];
    expect(new Set(sent)).toEqual(
      new Set(
        items.flatMap((item) => [
          get(item.pk, signal),
          put(item.pk, item, ifEqual('version', 1), signal),
        ]),
      ),
    );
  });
});
