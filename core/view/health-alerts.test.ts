import { describe, expect, test } from 'vitest';
import { makeConfig, v } from '../../test/support/core.ts';
import { wording } from '../../test/support/message-matchers.ts';
import type { Notice } from '../approvals/notice.ts';
import type { ChainConfig, MonitoredConfig } from '../config/config.ts';
import type { Condition, Conditions } from '../health/reading.ts';
import {
  applyConditions,
  emptyHealthRecord,
  type HealthRecord,
  type TrackedCondition,
} from '../health/record.ts';
import { validatorId } from '../safety/ids.ts';
import { listOpenPages, planAlerts, type ValidatorHealth } from './health-alerts.ts';

const warning: Condition = {
  severity: 'warning',
  message: 'It missed 9 of 10.',
  action: 'Check the node.',
};
const critical: Condition = { ...warning, severity: 'critical' };

type Step = [second: number, observed?: Record<string, Conditions>];

interface Options {
  health?: MonitoredConfig['health'];
  delivered?: (second: number) => boolean;
}

/** Returns what was sent at each step. */
const run = (steps: Step[], { health, delivered = () => true }: Options = {}) => {
  const records = new Map<string, HealthRecord>();
  const notices: Notice[] = [];
  const sent = steps.map(([second, observed = {}]) => {
    const nowMs = second * 1_000;
    for (const [id, conditions] of Object.entries(observed)) {
      records.set(id, applyConditions(records.get(id) ?? emptyHealthRecord, conditions, nowMs));
    }
    const fleet = [...records].map(([id, record]) => ({
      config: { ...makeConfig(), id: validatorId.parse(id), health },
      record,
    }));
    return planAlerts(fleet, nowMs).flatMap(({ notice, validators, update }) => {
      if (!delivered(second)) return [];
      for (const id of validators) records.set(id, update(records.get(id) ?? emptyHealthRecord));
      if (notice) notices.push(notice);
      return notice ? [`${notice.over ? 'resolved ' : ''}${notice.severity}`] : [];
    });
  });
  return { sent: sent.map((kinds) => kinds.join()), notices, records };
};

describe('an alert', () => {
  test('fires once, rises once, and resolves a minute after its cause', () => {
    const { sent, notices, records } = run([
      [0, { a: { MissingDuties: warning } }],
      [60, { a: { MissingDuties: warning } }],
      [120, { a: { MissingDuties: critical } }],
      [180, { a: { MissingDuties: warning } }],
      [240, { a: { MissingDuties: critical } }],
      [300, { a: { MissingDuties: null } }],
      [360],
      [420],
    ]);
    expect(sent).toEqual(['warning', '', 'critical', '', '', '', 'resolved critical', '']);
    expect(new Set(notices.map(({ page }) => page)).size).toBe(1);
    expect(notices[0]?.message).toEqual(wording('It missed 9 of 10.', 'Check the node.'));
    expect(notices[2]?.message).toEqual(wording('5 min'));
    expect(records.get('a')?.conditions).toEqual([]);
  });

  test('continues if its cause returns within that minute', () => {
    const { sent } = run([
      [0, { a: { NotSigning: critical } }],
      [10, { a: { NotSigning: null } }],
      [60, { a: { NotSigning: critical } }],
      [600],
    ]);
    expect(sent).toEqual(['critical', '', '', '']);
  });

  test('stays open while its condition is unknown', () => {
    const { sent } = run([
      [0, { a: { Jailed: critical } }],
      [600, { a: {} }],
      [6_000, { a: {} }],
    ]);
    expect(sent).toEqual(['critical', '', '']);
  });

  test('waits until the condition has held without a break', () => {
    const VoteLag = { ...warning, forMs: 120_000 };
    const { sent } = run([
      [0, { a: { VoteLag } }],
      [100, { a: { VoteLag: null } }],
      [110, { a: { VoteLag } }],
      [229],
      [230],
    ]);
    expect(sent).toEqual(['', '', '', '', 'warning']);
  });

  test('is sent again until it is delivered, and so is its end', () => {
    const steps: Step[] = [
      [0, { a: { Jailed: critical } }],
      [5],
      [10, { a: { Jailed: null } }],
      [70],
      [75],
    ];
    const { sent } = run(steps, { delivered: (second) => second % 10 === 5 });
    expect(sent).toEqual(['', 'critical', '', '', 'resolved critical']);
  });

  test('is not sent for a muted condition', () => {
    const { notices } = run([[0, { a: { NotInSet: warning, Jailed: critical } }]], {
      health: { mute: ['NotInSet'] },
    });
    expect(notices.map(({ subject }) => subject)).toEqual([wording()]);
  });
});

describe('the validators of one chain', () => {
  test('share an alert about the chain, until the last one is clear', () => {
    const on = { UpgradePlanned: warning };
    const off = { UpgradePlanned: null };
    const { sent, notices } = run([
      [0, { a: on, b: on }],
      [60, { c: on }],
      [120, { a: off, b: off }],
      [600],
      [660, { c: off }],
      [720],
    ]);
    expect(sent).toEqual(['warning', '', '', '', '', 'resolved warning']);
    expect(notices[0]?.message).toEqual(wording('a, b'));
    expect(notices[1]?.page).toBe(notices[0]?.page);
  });

  test('each have their own alert about themselves', () => {
    const { notices } = run([[0, { a: { Jailed: critical }, b: { Jailed: critical } }]]);
    expect(notices.map(({ validator }) => validator)).toEqual(['a', 'b']);
    expect(notices[0]?.page).not.toBe(notices[1]?.page);
  });
});

const nowMs = 600_000;
const hub = { kind: 'cometbft', chainId: 'hub' };

const track = (fields: Partial<TrackedCondition> = {}): TrackedCondition => ({
  ...warning,
  type: 'ChainDegraded',
  sinceMs: 60_000,
  dueMs: 60_000,
  ...fields,
});

const ended = { notified: 'warning', clearedMs: 180_000 } as const;

const member = (
  id: string,
  conditions: TrackedCondition[],
  chain: ChainConfig = hub,
): ValidatorHealth => ({
  config: { ...makeConfig(), id: validatorId.parse(id), chain },
  record: { ...emptyHealthRecord, conditions },
});

/** The validators hub-1, hub-2, … of one chain, each with one condition. */
const makeFleet = (...conditions: Partial<TrackedCondition>[]): ValidatorHealth[] =>
  conditions.map((fields, index) => member(`hub-${index + 1}`, [track(fields)]));

describe('a notice', () => {
  const common = { kind: 'trouble', page: expect.stringMatching(/^[0-9a-f]{32}$/) as string };

  test.each<[string, Partial<TrackedCondition>[], Partial<Notice>]>([
    [
      'about one validator names it',
      [{}],
      {
        validator: v,
        severity: 'warning',
        over: false,
        subject: wording('hub-1'),
        message: wording('hub-1', 'It missed 9 of 10.', 'Check the node.'),
      },
    ],
    [
      'about several describes the worst, and lists those that are firing',
      [{}, { severity: 'critical', message: 'No finality.' }, { dueMs: nowMs + 1 }],
      {
        severity: 'critical',
        over: false,
        subject: wording('cometbft hub'),
        message: wording('cometbft hub', 'No finality.', 'hub-1, hub-2', 'Check the node.'),
      },
    ],
    [
      'of the end has the severity that was sent',
      [{ ...ended, notified: 'critical' }],
      {
        validator: v,
        severity: 'critical',
        over: true,
        subject: wording('hub-1'),
        message: wording('2 min', 'hub-1'),
      },
    ],
    [
      'of the end for several has the highest severity sent, and lists those that alerted',
      [ended, { ...ended, notified: 'critical' }, { dueMs: nowMs + 1 }],
      {
        severity: 'critical',
        over: true,
        subject: wording('cometbft hub'),
        message: wording('2 min', 'cometbft hub', 'hub-1, hub-2'),
      },
    ],
  ])('%s', (_, conditions, notice) => {
    const plans = planAlerts(makeFleet(...conditions), nowMs);
    expect(plans.map((plan) => plan.notice)).toEqual([{ ...common, ...notice }]);
    expect(plans).toMatchObject([{ type: 'ChainDegraded', page: plans[0]?.notice?.page }]);
  });
});

test.each(['chainId', 'genesisHash', 'genesisValidatorsRoot', 'kind'])(
  'networks that differ in %s do not share an alert',
  (field) => {
    const fleet = ['main', 'test', 'main'].map((network, index) =>
      member(`v${index}`, [track()], { kind: 'chain', [field]: network }),
    );
    const groups = planAlerts(fleet, nowMs).map(({ validators }) => validators);
    expect(groups).toEqual([['v0', 'v2'], ['v1']]);
  },
);

describe('a plan', () => {
  test.each<[string, Partial<TrackedCondition>[]]>([
    ['the alert was sent', [{ notified: 'warning' }]],
    ['it ended less than a minute ago', [{ ...ended, clearedMs: nowMs - 59_999 }]],
    ['it has ended for only some validators', [ended, { notified: 'warning' }]],
    ['another validator is not due yet', [{ notified: 'warning' }, { dueMs: nowMs + 1 }]],
  ])('is not needed if %s', (_, conditions) => {
    expect(planAlerts(makeFleet(...conditions), nowMs)).toEqual([]);
  });

  test('sends an announcement too', () => {
    const plans = planAlerts(makeFleet({ severity: 'info' }), nowMs);
    expect(plans).toMatchObject([{ notice: { severity: 'info' } }]);
  });

  test('adds a validator to the open alert without a notice', () => {
    const plans = planAlerts(makeFleet({}, { notified: 'critical' }), nowMs);
    expect(plans).toMatchObject([{ notice: null, validators: ['hub-1'] }]);
    const other = track({ type: 'Jailed' });
    const record = { ...emptyHealthRecord, recent: '+', conditions: [other, track()] };
    expect(plans[0]?.update(record)).toEqual({
      ...record,
      conditions: [other, track({ notified: 'critical' })],
    });
  });

  test('is followed by a resolution if the condition ends while the alert is being sent', () => {
    const other = track({ type: 'Jailed', notified: 'warning' });
    const validator = member('hub-1', [other, track()]);
    const [plan] = planAlerts([validator], nowMs);
    const cleared = applyConditions(validator.record, { ChainDegraded: null }, nowMs + 1_000);
    const record = plan?.update(cleared) ?? cleared;
    expect(record.conditions).toEqual([other, track({ notified: 'warning', clearedMs: nowMs })]);
    expect(planAlerts([{ ...validator, record }], nowMs + 60_000)).toMatchObject([
      { page: plan?.page, notice: { over: true } },
    ]);
  });

  test('records a higher severity also for a validator that has recovered', () => {
    const plans = planAlerts(makeFleet(ended, { severity: 'critical' }), nowMs);
    expect(plans).toMatchObject([
      { notice: { severity: 'critical', validator: 'hub-2' }, validators: ['hub-1', 'hub-2'] },
    ]);
  });

  test('forgets only the resolved condition, and only if it has not returned', () => {
    const [plan] = planAlerts(makeFleet(ended), nowMs);
    const other = track({ ...ended, type: 'Jailed' });
    const record = { ...emptyHealthRecord, recent: '+', conditions: [other, track(ended)] };
    expect(plan?.update(record)).toEqual({ ...record, conditions: [other] });
    const returned = { ...record, conditions: [track({ notified: 'warning' })] };
    expect(plan?.update(returned)).toEqual(returned);
  });
});

test('a page is open from its alert until its resolution is sent', () => {
  const [plan] = planAlerts(makeFleet({}), nowMs);
  expect(listOpenPages(makeFleet({}, {}))).toEqual(new Set());
  expect(listOpenPages(makeFleet({}, { notified: 'warning' }))).toEqual(new Set([plan?.page]));
  expect(listOpenPages(makeFleet(ended))).toEqual(new Set([plan?.page]));
});
