import { describe, expect, test } from 'vitest';
import { wording } from '../../test/support/message-matchers.ts';
import type { ConditionType } from '../config/health.ts';
import type { VerdictState } from '../watch/verdict.ts';
import {
  emptyHealthRecord,
  isFiring,
  type HealthRecord,
  type ProbeState,
  type TrackedCondition,
} from './record.ts';
import { applyVerdict, type Preparation } from './verdict-conditions.ts';

const probe = { details: '', head: 1, samples: [], uncounted: [], vantages: {}, memories: {} };

/** Each step is the minute, the verdict, and whether `NotSigning` then alerts. */
test.each<[string, [number, VerdictState, boolean][]]>([
  [
    'a short relapse does not alert again, and a later outage alerts at once',
    [
      [0, 'failing', true],
      [1, 'healthy', false],
      [3, 'failing', false],
      [4, 'healthy', false],
      [6, 'healthy', false],
      [30, 'failing', true],
      [31, 'healthy', false],
    ],
  ],
  [
    'a relapse alerts after two minutes without a signature',
    [
      [0, 'failing', true],
      [1, 'healthy', false],
      [3, 'failing', false],
      [4, 'suspect', false],
      [5, 'failing', false],
      [7, 'failing', true],
      [8, 'suspect', true],
      [9, 'healthy', false],
    ],
  ],
])('%s', (_, steps) => {
  let record = emptyHealthRecord;
  for (const [minute, state, isAlerting] of steps) {
    const atMs = minute * 60_000;
    const samples = [{ observations: { east: state === 'failing' ? state : 'signing' } } as const];
    record = applyVerdict(record, { ...probe, state, atMs, samples });
    const firing = record.conditions.filter((condition) => isFiring(condition, atMs));
    expect(firing.length > 0, `minute ${minute}`).toBe(isAlerting);
    // As if each alert and its end were delivered at once.
    const pending = record.conditions.filter(({ notified }) => !notified && !isAlerting);
    const notified = firing.map((condition) => ({ ...condition, notified: condition.severity }));
    record = { ...record, conditions: [...pending, ...notified] };
  }
});

const minuteMs = 60_000;
const nowMs = 60 * minuteMs;
const details = 'As east and west report.';

const apply = (
  state: VerdictState,
  record: Partial<HealthRecord> = {},
  fields: Partial<ProbeState> = {},
): HealthRecord =>
  applyVerdict(
    { ...emptyHealthRecord, ...record },
    { ...probe, details, state, atMs: nowMs, ...fields },
  );

const track = (type: ConditionType, fields: Partial<TrackedCondition> = {}): TrackedCondition => ({
  type,
  severity: 'critical',
  message: '',
  action: '',
  sinceMs: 0,
  dueMs: 0,
  ...fields,
});

const listTypes = ({ conditions }: HealthRecord): ConditionType[] =>
  conditions.map(({ type }) => type);

test('a healthy verdict only stores the probe', () => {
  expect(apply('healthy', { recent: '++' })).toStrictEqual({
    ...emptyHealthRecord,
    recent: '++',
    probe: { ...probe, details, state: 'healthy', atMs: nowMs },
  });
});

test.each<[VerdictState, ConditionType[]]>([
  ['healthy', ['HealthUnknown']],
  ['inactive', ['HealthUnknown']],
  ['suspect', ['NotSigning', 'HealthUnknown']],
  ['failing', ['NotSigning', 'HealthUnknown']],
  ['halted', ['NotSigning', 'ChainHalted', 'HealthUnknown']],
  ['unobservable', ['NotSigning', 'ChainHalted', 'Unobservable']],
])('the verdict %s ends all conditions but %j', (state, remaining) => {
  const types = ['NotSigning', 'ChainHalted', 'Unobservable', 'HealthUnknown'] as const;
  const conditions = types.map((type) => track(type));
  expect(listTypes(apply(state, { conditions }))).toEqual(remaining);
});

test.each([
  { east: true, west: true },
  { east: true, west: false },
])(
  'a validator that fails with the vantages %j is told whether it would have failed over',
  (vantages) => {
    expect(apply('failing', {}, { vantages }).conditions).toEqual([
      {
        type: 'NotSigning',
        severity: 'critical',
        message: wording(details),
        action: wording(),
        sinceMs: nowMs,
        dueMs: nowMs,
      },
    ]);
  },
);

test('a halted chain is critical at once', () => {
  expect(apply('halted').conditions).toEqual([
    {
      type: 'ChainHalted',
      severity: 'critical',
      message: details,
      action: wording(),
      sinceMs: nowMs,
      dueMs: nowMs,
    },
  ]);
});

test('an unobservable validator is a warning after 5 minutes, and critical after 20', () => {
  const first = apply('unobservable', { conditions: [track('Jailed')] });
  expect(first.conditions[1]).toEqual({
    type: 'Unobservable',
    severity: 'warning',
    message: details,
    action: wording(),
    sinceMs: nowMs,
    dueMs: nowMs + 5 * minuteMs,
  });
  const getSeverity = (afterMs: number) =>
    apply('unobservable', first, { atMs: nowMs + afterMs }).conditions[1]?.severity;
  expect(getSeverity(20 * minuteMs - 1)).toBe('warning');
  expect(getSeverity(20 * minuteMs)).toBe('critical');
});

describe('a relapse', () => {
  const missing = track('MissingDuties', { sinceMs: 30 * minuteMs });

  test.each<[string, number, TrackedCondition[], number]>([
    ['within ten minutes waits', 50 * minuteMs + 1, [], 2 * minuteMs],
    ['after ten minutes does not wait', 50 * minuteMs, [track('LowBalance')], 0],
    ['waits if duties have been missed ever since', 20 * minuteMs + 1, [missing], 2 * minuteMs],
    ['does not wait if the misses began ten minutes after the outage', 20 * minuteMs, [missing], 0],
  ])('%s', (_, endedMs, conditions, delayMs) => {
    const shadowFailovers = [
      { atMs: 1, head: 1, endedMs: 2 },
      { atMs: 3, head: 1, endedMs },
    ];
    expect(apply('failing', { conditions, shadowFailovers }).conditions.at(-1)).toMatchObject({
      type: 'NotSigning',
      dueMs: nowMs + delayMs,
    });
  });

  const delayed = track('NotSigning', { dueMs: 2 * minuteMs });
  const signed = { observations: { east: 'failing', west: 'signing' } } as const;
  const missed = { observations: { east: 'failing', west: 'failing' } } as const;

  test('ends with one signature in the latest probe', () => {
    const conditions = [track('LowBalance'), delayed, track('ChainHalted')];
    const record = apply('suspect', { conditions }, { samples: [missed, missed, signed] });
    expect(listTypes(record)).toEqual(['LowBalance']);
  });

  test.each<[string, TrackedCondition, ProbeState['samples']]>([
    ['does not end with an earlier signature', delayed, [signed, signed, missed]],
    ['does not end without a probe', delayed, []],
    [
      'needs more than one signature after its alert',
      { ...delayed, notified: 'critical' },
      [signed],
    ],
    [
      'differs from a first outage, which one signature does not end',
      track('NotSigning'),
      [signed],
    ],
  ])('%s', (_, condition, samples) => {
    const conditions = [track('VoteLag', { dueMs: minuteMs }), condition];
    expect(apply('suspect', { conditions }, { samples }).conditions).toEqual(conditions);
  });
});

describe('a failover that Baton would have started', () => {
  const ended = { atMs: 1, head: 5, endedMs: 2 };
  const open = { atMs: 3, head: 6 };

  test('is recorded with its time and height', () => {
    expect(apply('failing', {}, { head: 9 }).shadowFailovers).toEqual([{ atMs: nowMs, head: 9 }]);
  });

  test.each(['healthy', 'suspect', 'halted'] as const)('is not recorded when %s', (state) => {
    expect(apply(state, { shadowFailovers: [ended] }).shadowFailovers).toEqual([ended]);
  });

  test.each(['healthy', 'inactive'] as const)('ends when the validator is %s', (state) => {
    const { shadowFailovers } = apply(state, { shadowFailovers: [ended, ended, open] });
    const leftSet = state === 'inactive' ? true : undefined;
    expect(shadowFailovers).toEqual([ended, ended, { ...open, endedMs: nowMs, leftSet }]);
  });

  test.each(['failing', 'suspect', 'halted', 'unobservable'] as const)(
    'continues when %s',
    (state) => {
      expect(apply(state, { shadowFailovers: [open] }).shadowFailovers).toEqual([open]);
    },
  );

  test('replaces the oldest of ten', () => {
    const ten = Array.from({ length: 10 }, (_, head) => ({ ...ended, head }));
    expect(apply('failing', { shadowFailovers: ten }).shadowFailovers).toEqual([
      ...ten.slice(1),
      { atMs: nowMs, head: 1 },
    ]);
  });
});

test.each<[Preparation | undefined, number, string]>([
  [undefined, 0, 'critical'],
  ['prepared', 1, 'warning'],
  ['prepared', 2, 'critical'],
  ['handed-over', 29, 'warning'],
  ['handed-over', 30, 'critical'],
])('a validator that is %s and has not signed for %i minutes is %s', (stage, minutes, severity) => {
  const fail = (record: HealthRecord, atMs: number): HealthRecord =>
    applyVerdict(record, { ...probe, state: 'failing', atMs }, stage);
  const record = fail(fail(emptyHealthRecord, nowMs), nowMs + minutes * minuteMs);
  expect(record.conditions).toMatchObject([{ type: 'NotSigning', severity }]);
});
