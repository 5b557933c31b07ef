import { describe, expect, test } from 'vitest';
import {
  buildSummary,
  formatRow,
  formatSection,
  isWorse,
  type Measurement,
  type Row,
} from '../../../bench/uptime/report.ts';

/** The arithmetic of bench/uptime. */

const down = (seconds: number, changes: Partial<Measurement> = {}): Measurement => ({
  seconds,
  recovered: true,
  missedDuties: seconds / 2,
  reachedStep: true,
  powerOffs: 0,
  needlessPowerOffs: 0,
  doubleSignatures: 0,
  violations: [],
  ...changes,
});

const row = (id: string, changes: Partial<Row> = {}): Row => ({
  id,
  title: 'A reset',
  faults: 1,
  seed: 1,
  plain: down(30),
  auto: down(20),
  approve: down(30),
  ...changes,
});

test.each([
  ['10 s more', { auto: down(40) }, false],
  ['11 s more in mode auto', { auto: down(41) }, true],
  ['11 s more in mode approve', { approve: down(41) }, true],
  ['less time, but no recovery', { auto: down(20, { recovered: false }) }, true],
  ['more time before the fault began', { auto: down(41, { reachedStep: false }) }, true],
])('%s than without Baton', (_, changes, expected) => {
  expect(isWorse(row('a', changes))).toBe(expected);
});

test('the summary counts an event once, however many seeds it had', () => {
  const summary = buildSummary([
    row('a', { auto: down(50, { powerOffs: 2, needlessPowerOffs: 1 }) }),
    row('a', { seed: 2, approve: down(60, { doubleSignatures: 1, violations: ['two gates'] }) }),
    row('b', { faults: 2, auto: down(90, { recovered: false }) }),
    row('october', { countsDuties: true, auto: down(0), approve: down(8) }),
  ]);
  expect(summary).toEqual({
    events: 3,
    singleFaultEvents: 2,
    worseSingleFault: ['a'],
    worseDoubleFault: 1,
    unexplained: ['a', 'b'],
    outdatedReasons: [],
    notRecovered: ['b'],
    octoberMissedDuties: 4,
    powerOffs: 2,
    needlessPowerOffs: 1,
    doubleSignatures: 1,
    violations: 1,
  });
});

test('a single fault with a reason still counts, and the reason must still apply', () => {
  const reason = 'EC2 is slow.';
  const summary = buildSummary([
    row('worse', { reason, auto: down(50) }),
    row('worse', { reason, seed: 2 }),
    row('fixed', { reason }),
    row('lucky', { reason, isOccasional: true }),
    row('coincidence', { reason, faults: 2 }),
  ]);
  expect(summary).toMatchObject({
    worseSingleFault: ['worse'],
    unexplained: [],
    outdatedReasons: ['fixed'],
  });
});

test('a line shows a fault that never began, and a validator that never signed again', () => {
  const changes = { auto: down(0, { reachedStep: false }), approve: down(9, { recovered: false }) };
  expect(formatRow(row('a', changes))).toMatch(/^a +1 +1 +30 +– +never {2}worse: NOT EXPLAINED$/);
});

describe('the section of the manual', () => {
  test('shows the range of the events that share a title', () => {
    const section = formatSection([row('a'), row('b', { auto: down(4) })], 'caption');
    expect(section).toContain('| A reset | 2 | 30 | 4 to 20 | 30 |');
  });

  test('joins events with equal figures, and keeps apart one in which Baton is worse', () => {
    const rows = [row('a'), row('b', { title: 'A freeze' }), row('c', { auto: down(90) })];
    const section = formatSection(rows, 'caption');
    expect(section).toContain('| A reset<br>A freeze | 2 | 30 | 20 | 30 |  |');
    expect(section).toContain('| A reset | 1 | 30 | 90 | 30 | NOT EXPLAINED |');
  });

  test.each([
    [{ auto: down(90), reason: 'KMS is needed.' }, 'KMS is needed.'],
    [{ auto: down(90) }, 'NOT EXPLAINED'],
    [{ reason: 'KMS is needed.' }, ''],
  ])('gives a reason only where Baton is worse', (changes, reason) => {
    expect(formatSection([row('a', { faults: 2, ...changes })], '')).toContain(
      `| 30 | ${reason} |`,
    );
  });
});
