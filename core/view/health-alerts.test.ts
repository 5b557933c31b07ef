import { describe, expect, test } from 'vitest';
import { makeConfig } from '../../test/support/core.ts';
import type { Notice } from '../approvals/notice.ts';
import type { MonitoredConfig } from '../config/config.ts';
import type { Condition, Conditions } from '../health/reading.ts';
import { applyConditions, emptyHealthRecord, type HealthRecord } from '../health/record.ts';
import { validatorId } from '../safety/ids.ts';
import { planAlerts } from './health-alerts.ts';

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
    expect(notices[0]?.message).toBe('a: It missed 9 of 10.\nNext: Check the node.');
    expect(notices[2]?.message).toBe('Resolved after 5 min. a: missing duties.');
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
    expect(notices.map(({ subject }) => subject)).toEqual(['Baton: a: jailed']);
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
    expect(notices[0]?.message).toContain('Affected: a, b.');
    expect(notices[1]?.page).toBe(notices[0]?.page);
  });

  test('each have their own alert about themselves', () => {
    const { notices } = run([[0, { a: { Jailed: critical }, b: { Jailed: critical } }]]);
    expect(notices.map(({ validator }) => validator)).toEqual(['a', 'b']);
    expect(notices[0]?.page).not.toBe(notices[1]?.page);
  });
});
