import { expect, test } from 'vitest';
import type { DutyResult, HealthReading } from './reading.ts';
import { applyDuties, applyReading, emptyHealthRecord, healthRecord } from './record.ts';

const vote = (at: number, missed = 0, rest = {}): DutyResult => ({
  kind: 'vote',
  at,
  done: 1 - missed,
  missed,
  ...rest,
});

test('a duty that two vantages report counts once, and as done if either saw that', () => {
  const first = applyDuties(emptyHealthRecord, [vote(1), vote(2, 1), vote(1), vote(2)], 'vote');
  const second = applyDuties(
    first,
    [vote(2, 1), vote(3, 1), vote(4, 1, { chainWide: true })],
    'vote',
  );
  expect(second).toMatchObject({ recent: '++xo', duties: { vote: { at: 4, done: 2, missed: 2 } } });
});

test('the strip shows only the main duty, and only the latest', () => {
  const results = Array.from({ length: 100 }, (_, at) => vote(at));
  const epoch: DutyResult = { kind: 'vote', at: 100, done: 63, missed: 1 };
  const proposal: DutyResult = { kind: 'proposal', at: 101, done: 0, missed: 1 };
  const { recent } = applyDuties(emptyHealthRecord, [...results, epoch, proposal], 'vote');
  expect(recent).toBe(`${'+'.repeat(59)}~`);
});

test('a reading survives JSON, and the next one is due on the minute', () => {
  const gauges = { penaltyInSeconds: Infinity, skipRatio: NaN, keys: 2 };
  const reading: HealthReading = {
    height: 7,
    status: 'active',
    summary: '',
    conditions: {},
    memory: {},
    gauges,
  };
  const options = { vantage: 'east', mainDuty: 'vote', nowMs: 61_234 } as const;
  const record = applyReading(emptyHealthRecord, reading, options);
  expect(healthRecord.parse(JSON.parse(JSON.stringify(record)))).toEqual(record);
  expect(record.reading).toMatchObject({ nextMs: 120_000, gauges: { keys: 2 } });
});
