import * as fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { run } from '../../../test/support/core.ts';
import type { ExecutionName } from '../../safety/ids.ts';
import { epochMs } from '../../safety/time.ts';
import {
  formatFailoverCount,
  hourMs,
  liftedUntil,
  maxRefused,
  listRecentStarts,
  countStarts,
  markNotified,
  needsNotification,
  uncountStart,
  type Starts,
} from './hourly-limit.ts';

const at = (nowMs: number, limit = 2) => ({ maxPerHour: limit, nowMs: epochMs(nowMs) });
const begin = 10 * hourMs;
const names = (count: number): ExecutionName[] =>
  Array.from({ length: count }, (_, index) => run(`run-${index}`));
const started = (record: Starts | undefined): string[] =>
  (record?.started ?? []).map(({ execution }) => execution);

describe('the slots of an hour', () => {
  test('go to the first requests, and each execution counts once', () => {
    const { slots, next } = countStarts(
      undefined,
      [run('a'), run('a'), run('b'), run('c')],
      at(begin),
    );
    expect([...slots.keys()]).toEqual(['a', 'b']);
    expect(next).toEqual({
      version: 1,
      most: 2,
      started: [
        { execution: 'a', atMs: begin },
        { execution: 'b', atMs: begin },
      ],
    });
    const again = countStarts(next ?? undefined, [run('b'), run('c')], at(begin + 5));
    expect([...again.slots.values()]).toEqual([{ execution: 'b', atMs: begin, isNew: false }]);
    expect(again.next).toBe(null);
    const roomier = countStarts(next ?? undefined, [run('b'), run('c')], at(begin + 5, 3));
    expect([...roomier.slots.values()]).toEqual([
      { execution: 'b', atMs: begin, isNew: false },
      { execution: 'c', atMs: begin + 5, isNew: true },
    ]);
    expect(started(roomier.next ?? undefined)).toEqual(['a', 'b', 'c']);
  });
  test('are free again after exactly an hour, or if the clock was wrong by more than that', () => {
    const record = countStarts(undefined, names(2), at(begin)).next ?? undefined;
    expect(countStarts(record, [run('late')], at(begin + hourMs - 1)).next).toBe(null);
    expect(
      started(countStarts(record, [run('late')], at(begin + hourMs)).next ?? undefined),
    ).toEqual(['late']);
    expect(
      started(countStarts(record, [run('late')], at(begin - hourMs)).next ?? undefined),
    ).toEqual(['late']);
  });
  test('are freed by a refusal, and up to twenty refusals that alerted an operator stay recorded', () => {
    const record = countStarts(undefined, names(2), at(begin)).next ?? undefined;
    const quiet = uncountStart(record, { execution: run('run-0'), alerted: false }, at(begin));
    expect(quiet).toMatchObject({ version: 2, started: [{ execution: 'run-1' }] });
    expect(uncountStart(record, { execution: run('other'), alerted: false }, at(begin))).toBe(null);
    let loud = record;
    for (const [index, execution] of names(maxRefused).entries()) {
      expect(
        countStarts(loud, [run('new')], at(begin)).slots.has(run('new')),
        `${index} were refused`,
      ).toBe(index > 0);
      loud = countStarts(loud, [execution], at(begin)).next ?? loud;
      loud = uncountStart(loud, { execution, alerted: true }, at(begin)) ?? loud;
    }
    expect(listRecentStarts(loud, epochMs(begin)).filter(({ refused }) => refused)).toHaveLength(
      maxRefused,
    );
    expect(countStarts(loud, [run('new')], at(begin)).next).toBe(null);
  });
  test('never exceed the limit within any hour, for any sequence of requests', async () => {
    const request = fc.record({
      afterMs: fc.integer({ min: 0, max: hourMs }),
      count: fc.integer({ min: 1, max: 4 }),
    });
    await fc.assert(
      fc.property(
        fc.array(request, { maxLength: 20 }),
        fc.integer({ min: 1, max: 5 }),
        (requests, limit) => {
          let [nowMs, record, number] = [begin, undefined as Starts | undefined, 0];
          const all: number[] = [];
          for (const { afterMs, count } of requests) {
            nowMs += afterMs;
            const requested = Array.from({ length: count }, () => run(`run-${(number += 1)}`));
            const found = countStarts(record, requested, at(nowMs, limit));
            record = found.next ?? record;
            all.push(...[...found.slots.values()].map(({ atMs }) => atMs));
          }
          for (const fromMs of all) {
            expect(
              all.filter((atMs) => atMs >= fromMs && atMs - fromMs < hourMs).length,
            ).toBeLessThanOrEqual(limit);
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

test('operators are notified once an hour for each cause', () => {
  const first = markNotified(undefined, { id: 'one', by: 'freeze' }, at(begin)) ?? undefined;
  expect(first).toMatchObject({ told: { id: 'one', by: 'freeze', atMs: begin } });
  expect(markNotified(first, { id: 'two', by: 'freeze' }, at(begin + hourMs - 1))).toBe(null);
  expect(needsNotification(first, 'freeze', at(begin + hourMs - 1))).toBe(false);
  expect(needsNotification(first, 'freeze', at(begin + hourMs))).toBe(true);
  // The limit is not reported while it has room.
  expect(needsNotification(first, 'limit', at(begin + 1))).toBe(false);
  const full = countStarts(first, names(2), at(begin)).next ?? undefined;
  expect(needsNotification(full, 'limit', at(begin + 1))).toBe(true);
});

test('notifications and starts do not overwrite each other', () => {
  const item = { id: 'one', by: 'limit' } as const;
  const counted = countStarts(undefined, [run('a')], at(begin)).next ?? undefined;
  const notified = markNotified(counted, item, at(begin, 1)) ?? undefined;
  expect(started(notified)).toEqual(['a']);
  expect(countStarts(notified, [run('b')], at(begin)).next).toMatchObject({
    told: { ...item, atMs: begin },
    started: [{}, {}],
  });
});

test('the count of failovers is pluralized', () => {
  expect([0, 1, 2].map(formatFailoverCount)).toEqual(['0 failovers', '1 failover', '2 failovers']);
});

test('a limit that was lowered below the count admits nothing', () => {
  const record = countStarts(undefined, names(2), at(begin)).next ?? undefined;
  expect(countStarts(record, [run('a'), run('b')], at(begin, 1)).next).toBe(null);
});

test('after twenty alerts only retries start, and operators learn of the limit', () => {
  const refused = names(maxRefused).map((execution) => ({
    execution,
    atMs: begin,
    refused: true as const,
  }));
  const record = { version: 1, most: 2, started: refused };
  const retry = run('hub-1.t1.again-ab');
  expect([...countStarts(record, [run('new'), retry], at(begin)).slots.keys()]).toEqual([retry]);
  expect(needsNotification(record, 'limit', at(begin))).toBe(true);
});
