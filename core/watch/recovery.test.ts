import { describe, expect, test } from 'vitest';
import { amber, birch, makeReport } from '../../test/support/core.ts';
import type { NodeReport } from '../safety/report.ts';
import type { Outage } from './outage.ts';
import { isAwaitingDuty, noteRecoveries } from './recovery.ts';

const nowMs = 20_000;
const up = makeReport();
const down = makeReport({ signing: false });

/** @param recovery the head at which amber recovered, as noted so far. */
const makeOutage = (recovery: number | null | undefined, fields: Partial<Outage> = {}): Outage => ({
  state: 'failing',
  beganMs: 0,
  sinceMs: 0,
  backMs: null,
  from: 80,
  head: 100,
  checks: [],
  ...(recovery !== undefined && { recoveries: { [amber]: recovery } }),
  ...fields,
});

describe('noting recoveries', () => {
  type Noted = number | null | undefined;
  test.each<[string, Noted, NodeReport | undefined, Noted]>([
    ['was never down has none', undefined, up, undefined],
    ['has no report has none', undefined, undefined, undefined],
    ['is down awaits one', undefined, down, null],
    ['signs again recovers at the head', null, up, 100],
    ['keeps signing keeps its first', 90, up, 90],
    ['crashes again keeps its first', 90, down, 90],
  ])('a node that %s', (_, before, report, after) => {
    const round = { reports: { [amber]: report }, paused: false, nowMs };
    expect(noteRecoveries(makeOutage(before), round)[amber]).toBe(after);
  });
  test('a pause lets every node that reports recover again', () => {
    const round = { reports: { [amber]: up, [birch]: undefined }, paused: true, nowMs };
    expect(noteRecoveries(makeOutage(90), round)).toEqual({ [amber]: null });
  });
  test('a guard that has fallen silent has not recovered, whatever it last reported', () => {
    const nodes = { [amber]: { sequence: up.sequence, seenMs: 0, afterMs: null } };
    const outage = makeOutage(null, { reports: { atMs: 0, nodes } });
    expect(noteRecoveries(outage, { reports: { [amber]: up }, paused: false, nowMs })).toEqual({
      [amber]: null,
    });
  });
});

describe('a holder awaits its next duty', () => {
  test.each<[string, Outage, number]>([
    ['its noted recovery', makeOutage(90), 90],
    ['the last head, if its recovery is not noted yet', makeOutage(null), 100],
  ])('until it misses one after %s', (_, outage, head) => {
    expect(isAwaitingDuty(outage, { holder: up, lastMissed: head, nowMs })).toBe(true);
    expect(isAwaitingDuty(outage, { holder: up, lastMissed: head + 1, nowMs })).toBe(false);
  });
  test.each<[string, Outage | undefined, NodeReport | undefined, number | undefined]>([
    ['without an outage', undefined, up, 85],
    ['without a report', makeOutage(90), undefined, 85],
    ['without a known miss', makeOutage(90), up, undefined],
    ['if it was never down', makeOutage(undefined), up, 85],
    ['if it is down again', makeOutage(90), down, 85],
    ['if no head is known', makeOutage(null, { head: null }), up, 0],
  ])('but not %s', (_, outage, holder, lastMissed) => {
    expect(isAwaitingDuty(outage, { holder, lastMissed, nowMs })).toBe(false);
  });
});
