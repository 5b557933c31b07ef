import { expect, test } from 'vitest';
import type { Notice } from '../../../core/approvals/notice.ts';
import { durationMs } from '../../../core/safety/time.ts';
import { FakeWorld } from '../../../test/support/deps.ts';
import { MemoryTable } from '../../../test/support/memory-table.ts';
import { itemKeys, type Table } from '../stores/items.ts';
import { TopicPace } from './pace.ts';

const text = { subject: 's', message: 'm' };
const request: Notice = { kind: 'waiting', ...text };
const page: Notice = { kind: 'trouble', ...text };
const notice: Notice = { kind: 'trouble', severity: 'warning', ...text };

/** @returns when each may be published, if all are ready at once. */
const takeTurns = (table: Table, notices: readonly Notice[], processes: number) => {
  const world = new FakeWorld();
  const paces = Array.from({ length: processes }, () => new TopicPace(table, world.clock));
  const startedMs = world.clock.epochMs();
  const turns = notices.map(async (entry, index) => {
    await paces[index % processes]?.awaitTurn(entry);
    return world.clock.epochMs() - startedMs;
  });
  return world.clock.run(Promise.all(turns));
};

const times = (count: number, entry: Notice): Notice[] =>
  Array.from({ length: count }, () => entry);

const countBusiestSecond = (turnsMs: readonly number[]): number =>
  Math.max(
    ...turnsMs.map((fromMs) => turnsMs.filter((ms) => ms >= fromMs && ms < fromMs + 1_000).length),
  );

test.each([1, 7, 60])('%i processes leave two messages a second to others', async (processes) => {
  const burst = [request, page, notice].flatMap((entry) => times(20, entry));
  expect(countBusiestSecond(await takeTurns(new MemoryTable().connect(), burst, processes))).toBe(
    8,
  );
});

test('a request and a page wait behind no notice', async () => {
  const turnsMs = await takeTurns(
    new MemoryTable().connect(),
    [...times(30, notice), page, request],
    1,
  );
  expect(turnsMs.slice(-2)).toEqual([0, 0]);
});

test('a turn that lies far ahead holds up nothing', async () => {
  const table = new MemoryTable();
  table.put(itemKeys.topicLane('page'), { nextMs: Date.UTC(2100) });
  expect(await takeTurns(table.connect(), [page], 1)).toEqual([0]);
});

test.each([
  [4_000, [500, 1_000]],
  [20_000, [500, 1_000]],
  [3_600_000, [0, 500]],
])('after a turn by a clock %i ms ahead, the next two wait %j ms', async (aheadMs, waitsMs) => {
  const table = new MemoryTable().connect();
  const { clock: ahead } = new FakeWorld();
  await ahead.run(ahead.sleep(durationMs(aheadMs)));
  await new TopicPace(table, ahead).awaitTurn(page);
  expect(await takeTurns(table, [page, page], 2)).toEqual(waitsMs);
});

test('without the table, a process still spaces its own messages', async () => {
  const table = new MemoryTable().connect(() => Promise.reject(new Error('no answer')));
  expect(await takeTurns(table, times(3, page), 1)).toEqual([0, 500, 1_000]);
});
