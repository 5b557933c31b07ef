import { describe, expect, test } from 'vitest';
import { makeConfig, v } from '../../test/support/core.ts';
import type { ConditionType } from '../config/health.ts';
import { toMonitored } from '../config/monitored.ts';
import {
  emptyHealthRecord,
  type HealthRecord,
  type ProbeState,
  type TrackedCondition,
} from '../health/record.ts';
import type { StoredHealth } from '../health/stored.ts';
import type { VerdictState } from '../watch/verdict.ts';
import { computeDutyTotals, listSilent, type DutySubject } from './duty-totals.ts';

const nowMs = 3_600_000;
const fiveMinutesAgo = nowMs - 300_000;

const reading = {
  atMs: 0,
  nextMs: 0,
  vantage: 'east',
  height: 1,
  status: 'active',
  summary: '',
  gauges: {},
  memory: {},
} as const;

const probe = (state: VerdictState): ProbeState => ({
  atMs: nowMs,
  state,
  details: '',
  head: 1,
  samples: [],
  uncounted: [],
  vantages: {},
  memories: {},
});

const track = (type: ConditionType, fields: Partial<TrackedCondition> = {}): TrackedCondition => ({
  type,
  severity: 'critical',
  message: '',
  action: '',
  sinceMs: 0,
  dueMs: fiveMinutesAgo,
  ...fields,
});

const store = (record: Partial<HealthRecord>, savedMs = nowMs): StoredHealth => ({
  record: { ...emptyHealthRecord, ...record },
  savedMs,
  chain: '',
});

const makeSubject = (fields: Partial<DutySubject>): DutySubject => ({
  config: makeConfig(),
  dutyHealth: undefined,
  paused: false,
  ...fields,
});

const isSilent = (fields: Partial<DutySubject>): boolean =>
  listSilent([makeSubject(fields)], nowMs).includes(v);

describe('a validator without nodes', () => {
  test.each<[string, Partial<DutySubject>, boolean]>([
    [
      'is not silent while its record is saved',
      { dutyHealth: store({}, fiveMinutesAgo + 1) },
      false,
    ],
    ['is silent five minutes after the last save', { dutyHealth: store({}, fiveMinutesAgo) }, true],
    ['has five minutes for its first record', { appliedMs: fiveMinutesAgo + 1 }, false],
    ['is silent if that record never comes', { appliedMs: fiveMinutesAgo }, true],
  ])('%s', (_, fields, expected) => {
    expect(isSilent({ ...fields, config: toMonitored(makeConfig()) })).toBe(expected);
  });
});

describe('a validator with nodes', () => {
  const lag = track('VoteLag', { severity: 'warning' });
  const unreadable = track('HealthUnknown', { severity: 'warning' });

  test('is not silent without a record', () => {
    expect(isSilent({})).toBe(false);
  });

  test.each<[string, Partial<HealthRecord>, boolean]>([
    ['is silent if its readings stop being saved', { reading, conditions: [lag] }, true],
    ['is not silent if it never had a reading', {}, false],
    [
      'is not silent while no vantage can be read',
      { reading, conditions: [lag, unreadable] },
      false,
    ],
  ])('%s', (_, record, expected) => {
    expect(isSilent({ dutyHealth: store(record, fiveMinutesAgo) })).toBe(expected);
  });
});

describe('an unsent alert', () => {
  test.each<[boolean, string, TrackedCondition, Partial<DutySubject>?]>([
    [true, 'is critical and five minutes late', track('MissingDuties')],
    [false, 'is less late', track('MissingDuties', { dueMs: fiveMinutesAgo + 1 })],
    [false, 'is a warning', track('MissingDuties', { severity: 'warning' })],
    [true, 'was sent only as a warning', track('MissingDuties', { notified: 'warning' })],
    [false, 'was sent after all', track('MissingDuties', { notified: 'critical' })],
    [false, 'is held back by a pause', track('MissingDuties'), { paused: true }],
    [true, 'is not held back by the pause', track('Jailed'), { paused: true }],
    [false, "is replaced by the failover's", track('MissingDuties'), { verdict: 'failing' }],
    [true, "is not replaced by the failover's", track('Jailed'), { verdict: 'failing' }],
  ])('counts as silence (%s) if it %s', (expected, _, condition, fields) => {
    const conditions = [track('UpgradePlanned', { severity: 'info' }), condition];
    expect(isSilent({ dutyHealth: store({ conditions }), ...fields })).toBe(expected);
  });

  test('does not count as silence if it is muted', () => {
    const config = makeConfig({ health: { mute: ['Jailed'] } });
    expect(isSilent({ config, dutyHealth: store({ conditions: [track('Jailed')] }) })).toBe(false);
  });
});

describe('the totals', () => {
  const count = (subjects: Partial<DutySubject>[]) =>
    computeDutyTotals(subjects.map(makeSubject), { silent: [v], nowMs });

  test('count the unpaused validators at each level, and the silent ones', () => {
    const critical = { dutyHealth: store({ conditions: [track('Jailed')] }) };
    const lag = track('VoteLag', { severity: 'warning' });
    const warning = { dutyHealth: store({ conditions: [lag] }) };
    const others = [{ ...critical, paused: true }, { dutyHealth: store({ reading }) }, {}];
    expect(count([critical, warning, warning, warning, ...others])).toEqual({
      DutyHealthCritical: 1,
      DutyHealthWarning: 3,
      DutyHealthSilent: 1,
      ValidatorsInactive: 0,
    });
  });

  test.each<[string, Partial<DutySubject>, number]>([
    ['count an inactive validator with nodes', { verdict: 'inactive' }, 1],
    ['count one without nodes', { dutyHealth: store({ probe: probe('inactive') }) }, 1],
    ['leave out a paused one', { verdict: 'inactive', paused: true }, 0],
    [
      'prefer the verdict to an earlier probe',
      { verdict: 'healthy', dutyHealth: store({ probe: probe('inactive') }) },
      0,
    ],
  ])('%s', (_, subject, expected) => {
    expect(count([subject]).ValidatorsInactive).toBe(expected);
  });
});
