import fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { run } from '../../test/support/core.ts';
import type { ExecutionName } from '../safety/ids.ts';
import { epochMs } from '../safety/time.ts';
import {
  failovers,
  hourMs,
  liftedUntil,
  mostRefused,
  startedNow,
  withStarts,
  withTelling,
  withoutStart,
  withoutTelling,
  type Starts,
} from './hourly-limit.ts';

const at = (nowMs: number, most = 2) => ({ most, nowMs: epochMs(nowMs) });
const begin = 10 * hourMs;
const names = (count: number): ExecutionName[] =>
  Array.from({ length: count }, (_, index) => run(`run-${index}`));
const started = (record: Starts | undefined): string[] =>
  (record?.started ?? []).map(({ execution }) => execution);

describe('the places of an hour', () => {
  test('go to the first who ask, each once', () => {
    const { places, next } = withStarts(
      undefined,
      [run('a'), run('a'), run('b'), run('c')],
      at(begin),
    );
    expect([...places.keys()]).toEqual(['a', 'b']);
    expect(next).toEqual({
      version: 1,
      most: 2,
      started: [
        { execution: 'a', atMs: begin },
        { execution: 'b', atMs: begin },
      ],
    });
    const again = withStarts(next ?? undefined, [run('b'), run('c')], at(begin + 5));
    expect([...again.places.values()]).toEqual([{ execution: 'b', atMs: begin, isNew: false }]);
    expect(again.next).toBe(null);
    const roomier = withStarts(next ?? undefined, [run('b'), run('c')], at(begin + 5, 3));
    expect([...roomier.places.values()]).toEqual([
      { execution: 'b', atMs: begin, isNew: false },
      { execution: 'c', atMs: begin + 5, isNew: true },
    ]);
    expect(started(roomier.next ?? undefined)).toEqual(['a', 'b', 'c']);
  });
  test('are free again after an hour, to the millisecond, and for a clock that was wrong by more than that', () => {
    const record = withStarts(undefined, names(2), at(begin)).next ?? undefined;
    expect(withStarts(record, [run('late')], at(begin + hourMs - 1)).next).toBe(null);
    expect(
      started(withStarts(record, [run('late')], at(begin + hourMs)).next ?? undefined),
    ).toEqual(['late']);
    expect(
      started(withStarts(record, [run('late')], at(begin - hourMs)).next ?? undefined),
    ).toEqual(['late']);
  });
  test('are given back by what was refused; what called a person stays known, and no more than twenty do', () => {
    const record = withStarts(undefined, names(2), at(begin)).next ?? undefined;
    const quiet = withoutStart(record, { execution: run('run-0'), calls: false }, at(begin));
    expect(quiet).toMatchObject({ version: 2, started: [{ execution: 'run-1' }] });
    expect(withoutStart(record, { execution: run('other'), calls: false }, at(begin))).toBe(null);
    let loud = record;
    for (const [index, execution] of names(mostRefused).entries()) {
      expect(
        withStarts(loud, [run('new')], at(begin)).places.has(run('new')),
        `${index} were refused`,
      ).toBe(index > 0);
      loud = withStarts(loud, [execution], at(begin)).next ?? loud;
      loud = withoutStart(loud, { execution, calls: true }, at(begin)) ?? loud;
    }
    expect(startedNow(loud, epochMs(begin)).filter(({ refused }) => refused)).toHaveLength(
      mostRefused,
    );
    expect(withStarts(loud, [run('new')], at(begin)).next).toBe(null);
  });
  test('are never more than allowed within any hour, whatever is asked and when', () => {
    const ask = fc.record({
      afterMs: fc.integer({ min: 0, max: hourMs }),
      count: fc.integer({ min: 1, max: 4 }),
    });
    fc.assert(
      fc.property(
        fc.array(ask, { maxLength: 20 }),
        fc.integer({ min: 1, max: 5 }),
        (asks, most) => {
          let [nowMs, record, number] = [begin, undefined as Starts | undefined, 0];
          const all: number[] = [];
          for (const { afterMs, count } of asks) {
            nowMs += afterMs;
            const wanted = Array.from({ length: count }, () => run(`run-${(number += 1)}`));
            const found = withStarts(record, wanted, at(nowMs, most));
            record = found.next ?? record;
            all.push(...[...found.places.values()].map(({ atMs }) => atMs));
          }
          for (const fromMs of all) {
            expect(
              all.filter((atMs) => atMs >= fromMs && atMs - fromMs < hourMs).length,
            ).toBeLessThanOrEqual(most);
          }
        },
      ),
    );
  });
});

test('a limit is lifted for an hour', () => {
  const record = { by: 'robin', reason: 'Looked.', atMs: begin };
  expect(liftedUntil(record, epochMs(begin + hourMs - 1))).toBe('1970-01-01 11:00:00 UTC');
  expect(liftedUntil(record, epochMs(begin + hourMs))).toBe(null);
  expect(liftedUntil(undefined, epochMs(begin))).toBe(null);
});

test('people are told once an hour of each thing that holds something back', () => {
  const first = withTelling(undefined, { id: 'one', by: 'freeze' }, at(begin)) ?? undefined;
  expect(first).toMatchObject({ told: { id: 'one', by: 'freeze', atMs: begin } });
  expect(withTelling(first, { id: 'two', by: 'freeze' }, at(begin + hourMs - 1))).toBe(null);
  expect(withTelling(first, { id: 'two', by: 'limit' }, at(begin + 1))).toMatchObject({
    told: { id: 'two', by: 'limit' },
  });
  expect(withTelling(first, { id: 'two', by: 'freeze' }, at(begin + hourMs))).toMatchObject({
    told: { id: 'two' },
  });
  expect(withoutTelling(first, { id: 'two', by: 'freeze' }, at(begin))).toBe(null);
  expect(withoutTelling(first, { id: 'one', by: 'freeze' }, at(begin))).toEqual({
    version: 2,
    most: 2,
    started: [],
  });
});

test('what people were told and what has started are kept beside each other', () => {
  const one = { id: 'one', by: 'limit' } as const;
  const counted = withStarts(undefined, [run('a')], at(begin)).next ?? undefined;
  for (const record of [undefined, counted]) {
    expect(withoutTelling(record, one, at(begin))).toBe(null);
  }
  const told = withTelling(counted, one, at(begin)) ?? undefined;
  expect(started(told)).toEqual(['a']);
  expect(withStarts(told, [run('b')], at(begin)).next).toMatchObject({
    told: { ...one, atMs: begin },
    started: [{}, {}],
  });
});

test('failovers are counted in words', () => {
  expect([0, 1, 2].map(failovers)).toEqual(['0 failovers', '1 failover', '2 failovers']);
});
