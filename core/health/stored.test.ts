import { describe, expect, test } from 'vitest';
import { makeConfig } from '../../test/support/core.ts';
import { conditionTypes, type ConditionType } from '../config/health.ts';
import type { VerdictState } from '../watch/verdict.ts';
import { validatorStatuses, type ValidatorStatus } from './reading.ts';
import { emptyHealthRecord, type HealthRecord, type TrackedCondition } from './record.ts';
import {
  clearConditions,
  deriveVerdict,
  hashChain,
  isHeldByPause,
  isHeldByVerdict,
  restoreRecord,
  type StoredHealth,
} from './stored.ts';

const nowMs = 3_600_000;
const fiveMinutesMs = 300_000;

const track = (type: ConditionType, fields: Partial<TrackedCondition> = {}): TrackedCondition => ({
  type,
  severity: 'warning',
  message: '',
  action: '',
  sinceMs: 0,
  dueMs: 0,
  ...fields,
});

const withReading = (status: ValidatorStatus, ageMs = 0): HealthRecord => ({
  ...emptyHealthRecord,
  reading: {
    atMs: nowMs - ageMs,
    nextMs: nowMs,
    vantage: 'east',
    height: 7,
    status,
    summary: '',
    gauges: {},
    memory: {},
  },
});

const store = (record: HealthRecord, fields: Partial<StoredHealth> = {}): StoredHealth => ({
  record,
  savedMs: nowMs,
  chain: '',
  ...fields,
});

test('only the named conditions are cleared', () => {
  const record = { ...emptyHealthRecord, conditions: [track('NotSigning'), track('Jailed')] };
  expect(clearConditions(record, ['NotSigning'], nowMs).conditions).toEqual([track('Jailed')]);
});

describe('a stored record', () => {
  const alerted = track('Jailed', { notified: 'warning' });
  const record: HealthRecord = {
    ...withReading('jailed'),
    conditions: [alerted, track('VoteLag')],
    recent: '+x',
    duties: { vote: { at: 7, done: 1, missed: 1 } },
  };

  test('names its chain with eight hex digits', () => {
    expect(hashChain(makeConfig())).toMatch(/^[0-9a-f]{8}$/);
  });

  test('survives a change outside the chain', () => {
    const config = makeConfig();
    const stored = store(record, { chain: hashChain(config) });
    expect(restoreRecord(stored, { ...config, vantages: [] }, nowMs)).toEqual(record);
  });

  test('keeps only the alerts to resolve after a change of the chain', () => {
    const config = makeConfig();
    const stored = store(record, { chain: hashChain(config) });
    const changed = { ...config, chain: { ...config.chain, chainId: 'other' } };
    expect(restoreRecord(stored, changed, nowMs)).toEqual({
      conditions: [{ ...alerted, clearedMs: nowMs }],
      recent: '',
      duties: {},
    });
  });
});

describe('the verdict of a validator with nodes', () => {
  test('is healthy unless Watch has stored another', () => {
    expect(deriveVerdict(undefined, undefined, nowMs)).toBe('healthy');
    expect(deriveVerdict(undefined, store(emptyHealthRecord), nowMs)).toBe('healthy');
    expect(deriveVerdict('failing', undefined, nowMs)).toBe('failing');
  });

  test.each<[VerdictState | undefined, number, VerdictState]>([
    [undefined, fiveMinutesMs - 1, 'inactive'],
    [undefined, fiveMinutesMs, 'healthy'],
    ['unobservable', 0, 'unobservable'],
    ['failing', 0, 'failing'],
  ])('stored as %s, and marked inactive %i ms ago, is %s', (stored, ageMs, expected) => {
    const health = store(emptyHealthRecord, { inactive: true, savedMs: nowMs - ageMs });
    expect(deriveVerdict(stored, health, nowMs)).toBe(expected);
  });

  test.each<[VerdictState | undefined, number, VerdictState]>([
    [undefined, fiveMinutesMs - 1, 'inactive'],
    [undefined, fiveMinutesMs, 'healthy'],
    ['unobservable', 0, 'inactive'],
    ['failing', 0, 'failing'],
    ['halted', 0, 'halted'],
  ])('stored as %s, and read as jailed %i ms ago, is %s', (stored, ageMs, expected) => {
    expect(deriveVerdict(stored, store(withReading('jailed', ageMs)), nowMs)).toBe(expected);
  });

  test('is inactive only for a status without duties', () => {
    const inactive = validatorStatuses.filter(
      (status) => deriveVerdict(undefined, store(withReading(status)), nowMs) === 'inactive',
    );
    expect(inactive).toEqual(['pending', 'inactive', 'jailed', 'tombstoned', 'exited']);
  });
});

const missedDuties = [
  'NotSigning',
  'MissingDuties',
  'MissedProposal',
  'MissingSyncDuties',
  'Delinquent',
  'VoteLag',
  'LowRewards',
  'HighSkipRate',
];

test('a pause holds back alerts about missed duties and vantages, but none about a penalty', () => {
  expect(new Set(conditionTypes.filter(isHeldByPause))).toEqual(
    new Set([...missedDuties, 'ChainHalted', 'Unobservable', 'VantageDown', 'HealthUnknown']),
  );
});

test.each<[VerdictState, string[]]>([
  ['healthy', []],
  ['suspect', []],
  ['inactive', []],
  ['failing', missedDuties],
  ['halted', [...missedDuties, 'ChainDegraded']],
  ['unobservable', ['HealthUnknown']],
])('the verdict %s holds back only the alerts that its own page covers', (verdict, held) => {
  expect(conditionTypes.filter((type) => isHeldByVerdict(type, verdict))).toEqual(held);
  expect(isHeldByVerdict('Jailed', verdict)).toBe(false);
});
