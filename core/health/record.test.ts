import { describe, expect, test } from 'vitest';
import type { Condition, Conditions, DutyResult, HealthReading } from './reading.ts';
import {
  applyConditions,
  applyDuties,
  applyReading,
  emptyHealthRecord,
  getNextReadingMs,
  healthRecord,
  isFiring,
  isReadingOutdated,
  listFiring,
  toStoredRecord,
  type HealthRecord,
  type TrackedCondition,
} from './record.ts';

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

test('the time of the last signature follows only new duties that were done, also in a reading', () => {
  const first = applyDuties(emptyHealthRecord, [vote(1)], 'vote', 10);
  const missed = applyDuties(first, [vote(1), vote(2, 1)], 'vote', 20);
  const reading = { gauges: {}, conditions: {}, duties: [vote(3)] } as unknown as HealthReading;
  const read = applyReading(missed, reading, { vantage: 'east', mainDuty: 'vote', nowMs: 30 });
  expect([first, missed, read].map(({ signedMs }) => signedMs)).toEqual([10, 10, 30]);
});

test('the strip shows only the main duty, and only the latest', () => {
  const results = Array.from({ length: 100 }, (_, at) => vote(at));
  const epoch: DutyResult = { kind: 'vote', at: 100, done: 63, missed: 1 };
  const proposal: DutyResult = { kind: 'proposal', at: 101, done: 0, missed: 1 };
  const { recent } = applyDuties(emptyHealthRecord, [...results, epoch, proposal], 'vote');
  expect(recent).toBe(`${'+'.repeat(59)}~`);
});

test('conditions that older releases would refuse are stored apart, and restored', () => {
  const condition: Condition = { severity: 'warning', message: '', action: '' };
  const conditions = { Jailed: condition, VantageDown: condition, GovernanceVoteDue: condition };
  const record = applyConditions(emptyHealthRecord, conditions, 0);
  const stored = toStoredRecord(record);
  expect(stored.conditions).toMatchObject([{ type: 'Jailed' }]);
  expect(healthRecord.parse(stored)).toEqual(record);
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

test('duties count in order from height 0, however they are reported', () => {
  const results = [vote(3), vote(1, 1), vote(1), vote(2), vote(2, 1), vote(0, 1)];
  expect(applyDuties(emptyHealthRecord, results, 'vote')).toEqual({
    conditions: [],
    recent: 'x+++',
    duties: { vote: { at: 3, done: 3, missed: 1 } },
  });
});

test('an epoch without duties does not count, and one with half of them missed does', () => {
  const results = [vote(1, 1, { done: 1 }), vote(2, 0, { done: 0 })];
  expect(applyDuties(emptyHealthRecord, results, 'vote')).toEqual({
    conditions: [],
    recent: '~',
    duties: { vote: { at: 1, done: 1, missed: 1 } },
  });
});

test('a probe without duties returns the same record', () => {
  expect(applyDuties(emptyHealthRecord, [], 'vote')).toBe(emptyHealthRecord);
});

const lag: Condition = { severity: 'warning', message: 'It lags.', action: 'Check the node.' };

const track = (fields: Partial<TrackedCondition> = {}): TrackedCondition => ({
  ...lag,
  type: 'VoteLag',
  sinceMs: 100,
  dueMs: 100,
  ...fields,
});

const withConditions = (...conditions: TrackedCondition[]): HealthRecord => ({
  ...emptyHealthRecord,
  conditions,
});

describe('a condition', () => {
  const notified = 'warning';
  const worse = { severity: 'critical', message: 'It stopped.', action: 'Restart it.' } as const;

  test.each<[string, TrackedCondition[], Condition | null, TrackedCondition[]]>([
    ['is due at once', [], lag, [track({ sinceMs: 500, dueMs: 500 })]],
    ['is due after its delay', [], { ...lag, forMs: 30 }, [track({ sinceMs: 500, dueMs: 530 })]],
    ['keeps its start when it changes', [track()], worse, [track(worse)]],
    ['is not recorded while it is absent', [], null, []],
    ['is dropped if it ends before its alert', [track()], null, []],
    [
      'is kept if it ends after its alert',
      [track({ notified })],
      null,
      [track({ notified, clearedMs: 500 })],
    ],
    [
      'keeps the time at which it first ended',
      [track({ notified, clearedMs: 200 })],
      null,
      [track({ notified, clearedMs: 200 })],
    ],
    [
      'continues its alert if it returns',
      [track({ notified, clearedMs: 200 })],
      lag,
      [track({ notified })],
    ],
  ])('%s', (_, before, VoteLag, after) => {
    expect(applyConditions(withConditions(...before), { VoteLag }, 500)).toEqual(
      withConditions(...after),
    );
  });

  test('stays as it was if it is left out or undefined', () => {
    const record = withConditions(track(), track({ type: 'Jailed', notified }));
    const unknown = { VoteLag: undefined, Jailed: undefined } as unknown as Conditions;
    expect(applyConditions(record, {}, 500)).toEqual(record);
    expect(applyConditions(record, unknown, 500)).toEqual(record);
  });

  test.each<[string, Partial<TrackedCondition>, boolean]>([
    ['does not fire before it is due', { dueMs: 501 }, false],
    ['fires when it is due', { dueMs: 500 }, true],
    ['keeps firing after its alert, even if it is due later now', { dueMs: 501, notified }, true],
    ['does not fire once it has ended', { notified, clearedMs: 200 }, false],
  ])('%s', (_, fields, expected) => {
    expect(isFiring(track(fields), 500)).toBe(expected);
  });
});

test('only firing conditions are listed, the most severe first', () => {
  const record = withConditions(
    track({ type: 'VoteLag' }),
    track({ type: 'UpgradePlanned', severity: 'info' }),
    track({ type: 'PenaltyAhead', severity: 'critical', dueMs: 501 }),
    track({ type: 'Jailed', severity: 'critical' }),
  );
  const types = listFiring(record, 500).map(({ type }) => type);
  expect(types).toEqual(['Jailed', 'VoteLag', 'UpgradePlanned']);
});

test('a reading is stored with its conditions and duties, if it has any', () => {
  const facts = {
    height: 7,
    status: 'active',
    summary: 'rank 3 of 9',
    gauges: { setRank: 3 },
    memory: { epoch: 2 },
  } as const;
  const options = { vantage: 'east', mainDuty: 'vote', nowMs: 100 } as const;
  const reading = { ...facts, vantage: 'east', atMs: 100 };
  expect(applyReading(emptyHealthRecord, { ...facts, conditions: {} }, options)).toEqual({
    ...emptyHealthRecord,
    reading: { ...reading, nextMs: 60_000 },
  });
  const full = { ...facts, conditions: { VoteLag: lag }, duties: [vote(7)], nextInMs: 12_000 };
  expect(applyReading(emptyHealthRecord, full, options)).toEqual({
    conditions: [track()],
    recent: '+',
    signedMs: 100,
    duties: { vote: { at: 7, done: 1, missed: 0 } },
    reading: { ...reading, nextMs: 12_000 },
  });
});

test.each([
  [59_999, undefined, 60_000],
  [60_000, undefined, 120_000],
  [25_000, 12_000, 36_000],
  [25_000, 10, 26_000],
])('after a reading at %i ms with the interval %s, the next is at %i ms', (nowMs, step, nextMs) => {
  expect(getNextReadingMs(nowMs, step)).toBe(nextMs);
});

test('a reading is outdated after ten minutes, and a missing one never is', () => {
  expect(isReadingOutdated(1_000, 601_000)).toBe(false);
  expect(isReadingOutdated(1_000, 601_001)).toBe(true);
  expect(isReadingOutdated(null, 601_001)).toBe(false);
});
