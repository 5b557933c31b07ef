import * as fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { makeConfig, v } from '../../test/support/core.ts';
import { wording } from '../../test/support/message-matchers.ts';
import type { Notice } from '../approvals/notice.ts';
import { hashJson } from '../canonical.ts';
import type { ChainConfig, MonitoredConfig } from '../config/config.ts';
import type { Condition, Conditions } from '../health/reading.ts';
import {
  applyConditions,
  emptyHealthRecord,
  type HealthRecord,
  type TrackedCondition,
} from '../health/record.ts';
import type { ValidatorHealth } from '../health/summary.ts';
import { applyVerdict } from '../health/verdict-conditions.ts';
import { validatorId } from '../safety/ids.ts';
import { outageStages } from '../watch/outage.ts';
import { listOpenPages, planAlerts } from './health-alerts.ts';

const warning: Condition = {
  severity: 'warning',
  message: 'It missed 9 of 10.',
  action: 'Check the node.',
};
const critical: Condition = { ...warning, severity: 'critical' };

type Step = [second: number, observed?: Record<string, Conditions>];

interface Options {
  health?: MonitoredConfig['health'];
  outagePage?: (second: number) => string | undefined;
  delivered?: (second: number) => boolean;
}

/** Returns what was sent at each step. */
const run = (steps: Step[], { health, outagePage, delivered = () => true }: Options = {}) => {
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
    const getOutagePage = () => outagePage?.(second);
    return planAlerts(fleet, nowMs, { getOutagePage }).flatMap(({ notice, validators, update }) => {
      if (!delivered(second)) return [];
      for (const id of validators) records.set(id, update(records.get(id) ?? emptyHealthRecord));
      if (notice) notices.push(notice);
      if (notice?.update) return ['update'];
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

describe('an outage', () => {
  const at = (second: number, conditions: Conditions): Step => [second, { a: conditions }];

  test('is one incident that pages at each step towards jail, and ends with its downtime', () => {
    const { sent, notices, records } = run([
      at(0, { NotSigning: critical }),
      at(60, { MissingDuties: critical }),
      at(120, { PenaltyAhead: warning }),
      at(600, { PenaltyAhead: critical }),
      at(900, { NotSigning: null, MissingDuties: null, PenaltyAhead: null, Jailed: critical }),
      [1_000],
      at(1_800, { Jailed: null }),
      [1_860],
    ]);
    expect(sent).toEqual([
      'critical',
      '',
      'update',
      'critical',
      'critical',
      '',
      '',
      'resolved critical',
    ]);
    expect(notices.map(({ stage }) => stage)).toEqual([0, 0, 1, 2, 2]);
    expect(new Set(notices.map(({ page }) => page)).size).toBe(1);
    expect(notices[1]?.message).toEqual(wording('cometbft hub', 'PenaltyAhead', 'NotSigning'));
    expect(notices[4]?.message).toEqual(wording('30 min'));
    expect(records.get('a')?.conditions).toEqual([]);
  });

  test('pages for a second stop while a penalty keeps it open, and adds up both', () => {
    const { sent, notices } = run([
      at(0, { NotSigning: critical, PenaltyAhead: critical }),
      at(120, { NotSigning: null }),
      [180],
      at(600, { NotSigning: critical }),
      at(660, { NotSigning: null, PenaltyAhead: null }),
      [720],
    ]);
    expect(sent).toEqual(['critical', '', '', 'critical', '', 'resolved critical']);
    expect(notices[2]).toMatchObject({ stage: 1, message: wording('3 min') });
  });

  test.each<[string, Conditions, Step, string]>([
    ['fades', { LowRewards: warning }, [7_200], ''],
    ['persists', { MissingDuties: warning }, [7_200], 'warning'],
    ['gets worse', { PenaltyAhead: warning }, at(200, { PenaltyAhead: critical }), 'critical'],
  ])('closes although a symptom remains, which then %s', (_, symptom, later, expected) => {
    const { sent } = run([
      at(0, { NotSigning: critical, ...symptom }),
      at(60, { NotSigning: null }),
      [120],
      [180],
      later,
    ]);
    expect(sent).toEqual(['critical', '', 'resolved critical', '', expected]);
  });

  test('hides no slashing and no unrelated warning', () => {
    const { notices } = run([
      at(0, { NotSigning: critical }),
      at(60, { Slashed: critical, LeavingSet: warning }),
    ]);
    expect(new Set(notices.map(({ page }) => page)).size).toBe(3);
  });

  test("of a validator with nodes continues the failover's incident", () => {
    const steps: Step[] = [
      at(0, { MissingDuties: critical, PenaltyAhead: warning }),
      at(60, { PenaltyAhead: critical }),
      at(120, { PenaltyAhead: null }),
      [180],
    ];
    const { sent, notices } = run(steps, {
      outagePage: (second) => (second < 100 ? 'f' : undefined),
    });
    expect(sent).toEqual(['update', 'critical', '', 'resolved critical']);
    const penalty = { page: 'f', stage: outageStages.penalty };
    expect(notices).toMatchObject([{ page: 'f' }, penalty, penalty]);
  });

  test('is never left open, and never silent about a stop, in any order of conditions', async () => {
    const types = [
      'NotSigning',
      'MissingDuties',
      'PenaltyAhead',
      'LowRewards',
      'Jailed',
      'NotInSet',
    ] as const;
    const change = fc.tuple(fc.constantFrom(...types), fc.constantFrom(null, warning, critical));
    const clearAll = Object.fromEntries(types.map((type) => [type, null]));
    const listOpen = (steps: Step[]): Notice[] =>
      [...new Map(run(steps).notices.map((notice) => [notice.page, notice])).values()].filter(
        ({ over }) => !over,
      );
    await fc.assert(
      fc.property(fc.array(change, { maxLength: 20, size: 'max' }), (changes) => {
        const steps = changes.map(([type, level], index) => at(index * 40, { [type]: level }));
        const stopped = listOpen([...steps, at(900, { NotSigning: critical })]);
        expect(stopped.map(({ severity }) => severity)).toContain('critical');
        expect(listOpen([...steps, at(900, clearAll), [960]])).toEqual([]);
      }),
      { seed: 1, numRuns: 300 },
    );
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

const incident = { stage: 0, reported: [] };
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
    const fleet = makeFleet(...conditions);
    const scope = { chain: 'cometbft hub', validators: fleet.map(({ config }) => config.id) };
    const plans = planAlerts(fleet, nowMs);
    expect(plans.map((plan) => plan.notice)).toEqual([{ ...common, stage: 0, scope, ...notice }]);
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
      conditions: [other, track({ notified: 'critical', incident })],
    });
  });

  test('is followed by a resolution if the condition ends while the alert is being sent', () => {
    const other = track({ type: 'Jailed', notified: 'warning' });
    const validator = member('hub-1', [other, track()]);
    const [plan] = planAlerts([validator], nowMs);
    const cleared = applyConditions(validator.record, { ChainDegraded: null }, nowMs + 1_000);
    const record = plan?.update(cleared) ?? cleared;
    expect(record.conditions).toEqual([
      other,
      track({ notified: 'warning', incident, clearedMs: nowMs }),
    ]);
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

  test('forgets only the resolved condition, which alerts again if it has returned', () => {
    const [plan] = planAlerts(makeFleet(ended), nowMs);
    const other = track({ ...ended, type: 'Jailed' });
    const record = { ...emptyHealthRecord, recent: '+', conditions: [other, track(ended)] };
    expect(plan?.update(record)).toEqual({ ...record, conditions: [other] });
    const returned = { ...record, conditions: [track({ notified: 'warning' })] };
    expect(plan?.update(returned)).toEqual({ ...record, conditions: [track()] });
  });
});

test.each([
  ['signs on', [], 80],
  ['misses now and then', [50, 150, 250], 370],
])('the outage of a validator that %s ends like that of the stack', (_, misses, endsAt) => {
  let record = emptyHealthRecord;
  const sent: number[] = [];
  for (let second = 0; second < 600; second += 10) {
    const isMissed = second < 20 || misses.includes(second);
    const probe = {
      atMs: second * 1_000,
      state: second < 20 ? 'failing' : 'healthy',
      ...(second >= 20 && isMissed && { state: 'suspect' }),
      samples: [{ observations: { own: isMissed ? 'failing' : 'signing' } }],
      ...{ details: '', head: second, uncounted: [], vantages: {}, memories: {} },
    } as const;
    record = applyVerdict(record, probe);
    for (const { notice, update } of planAlerts([{ config: makeConfig(), record }], probe.atMs)) {
      if (notice) sent.push(second);
      record = update(record);
    }
  }
  expect(sent).toEqual([0, endsAt]);
});

test('a page is open from its alert until its resolution is sent', () => {
  const [plan] = planAlerts(makeFleet({}), nowMs);
  expect(listOpenPages(makeFleet({}, {}))).toEqual(new Set());
  expect(listOpenPages(makeFleet({}, { notified: 'warning' }))).toEqual(new Set([plan?.page]));
  expect(listOpenPages(makeFleet(ended))).toEqual(new Set([plan?.page]));
});

test('each incident that an earlier release opened closes under its own key', () => {
  const types = ['NotSigning', 'MissingDuties', 'PenaltyAhead'] as const;
  const open = types.map((type) => track({ type, severity: 'critical', notified: 'critical' }));
  expect(planAlerts([member('hub-1', open)], nowMs)).toEqual([]);
  const over = open.map((condition) => ({ ...condition, clearedMs: 180_000 }));
  expect(planAlerts([member('hub-1', over)], nowMs).map(({ notice }) => notice)).toMatchObject(
    types.map((type) => ({
      page: hashJson(`["${type}","hub-1"]`).slice(0, 32),
      stage: 0,
      over: true,
    })),
  );
});

test('a held condition does not hold back the penalty of the same outage', () => {
  const stopped = track({ type: 'NotSigning', severity: 'critical' });
  const fleet = [member('hub-1', [stopped, track({ type: 'PenaltyAhead' })])];
  expect(planAlerts(fleet, nowMs, { held: new Set([stopped]) })).toMatchObject([
    { type: 'PenaltyAhead', notice: { severity: 'warning' } },
  ]);
});

test('each endpoint that is down gets one warning, whichever validators use it', () => {
  const down = (...endpoints: string[]): Conditions => ({ VantageDown: { ...warning, endpoints } });
  const { sent } = run([
    [0, { a: down('east'), b: down('east') }],
    [5, { c: down('east') }],
    [10, { a: down('east', 'west'), d: down('west') }],
    [15],
  ]);
  expect(sent).toEqual(['warning', '', 'warning', '']);
});
