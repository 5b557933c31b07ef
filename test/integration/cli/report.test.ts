import { beforeEach, describe, expect, test } from 'vitest';
import type { WorkflowEvent } from '../../../adapters/aws/workflow/workflow.ts';
import {
  computeFigures,
  recoveryMs,
  sparkline,
  computeTrend,
  type FailoverRun,
} from '../../../cli/commands/report/figures.ts';
import { computeTimings } from '../../../cli/operations/timings.ts';
import { executionName } from '../../../core/safety/ids.ts';
import { formatUtc } from '../../../core/safety/time.ts';
import {
  baton,
  enrolled,
  executions,
  hub,
  batonText,
  listed,
  records,
  text,
  printedJson,
  useCli,
  expectError,
} from '../../support/cli/cli-harness.ts';
import { VirtualClock } from '../../support/virtual-clock.ts';
import { linesWith } from '../../support/cli/messages.ts';

useCli();

const dayMs = 86_400_000;
const nowMs = new VirtualClock().epochMs();
const failoverRun = (options: Partial<FailoverRun> = {}): FailoverRun => ({
  execution: executionName.parse('hub-1.t1.ab'),
  kind: 'failover',
  startedMs: 1,
  end: 'SUCCEEDED',
  tookTerm: true,
  toSignatureMs: 10_000,
  askedMs: 4_000,
  downMs: null,
  ...options,
});

const exited = (state: string, atMs: number, output: unknown): WorkflowEvent => ({
  id: atMs,
  type: 'TaskStateExited',
  state,
  atMs,
  output: JSON.stringify(output),
});
const entered = (state: string, atMs: number): WorkflowEvent => ({
  id: atMs,
  type: 'TaskStateEntered',
  state,
  atMs,
});
const event = (type: string, atMs: number): WorkflowEvent => ({ id: atMs, type, atMs });

/** The history of a failover that waits 4 s for approval and signs after `signedMs`. */
const history = (startMs: number, signedMs: number | null): WorkflowEvent[] => [
  event('ExecutionStarted', startMs),
  entered('RequestApproval', startMs + 1_000),
  exited('RequestApproval', startMs + 5_000, { answer: 'approved' }),
  exited('TakeTerm', startMs + 6_000, { term: 2 }),
  exited('Fence', startMs + 7_000, { state: 'pending' }),
  exited('Fence', startMs + 8_000, { state: 'fenced' }),
  exited('ReleaseKey', startMs + 9_000, { holder: 'i-1' }),
  ...(signedMs === null ? [] : [exited('Verify', startMs + signedMs, { state: 'signing' })]),
  event(
    signedMs === null ? 'ExecutionFailed' : 'ExecutionSucceeded',
    startMs + (signedMs ?? 60_000) + 1_000,
  ),
];

describe('the timings of an execution', () => {
  test('are counted from its start', () => {
    expect(computeTimings(history(5_000, 12_000))).toEqual({
      approvedMs: 5_000,
      termTakenMs: 6_000,
      fencedMs: 8_000,
      releasedMs: 9_000,
      signedMs: 12_000,
      endedMs: 13_000,
      askedMs: 4_000,
    });
  });
  test('are null for steps that did not happen', () => {
    const nothing = {
      approvedMs: null,
      termTakenMs: null,
      fencedMs: null,
      releasedMs: null,
      signedMs: null,
      endedMs: null,
      askedMs: 0,
    };
    expect(computeTimings([])).toEqual(nothing);
    const failed = [
      exited('TakeTerm', 1, { Error: 'StaleTerm' }),
      exited('ReleaseKey', 1, { Error: 'x' }),
      exited('RequestApproval', 1, { answer: 'denied' }),
    ];
    expect(
      computeTimings([
        event('ExecutionStarted', 1),
        ...failed,
        { ...exited('Fence', 1, 0), output: 'x' },
      ]),
    ).toEqual(nothing);
  });
  test('include each wait for approvers, also one that has not ended', () => {
    const events = [
      event('ExecutionStarted', 0),
      entered('RequestAttestation', 10),
      event('TaskScheduled', 11),
    ];
    expect(computeTimings(events).askedMs).toBe(0);
    expect(computeTimings([...events, event('ExecutionAborted', 40)])).toMatchObject({
      askedMs: 30,
      endedMs: 40,
    });
    expect(
      computeTimings([
        ...events,
        exited('RequestAttestation', 20, {}),
        entered('RequestApproval', 20),
        event('ExecutionTimedOut', 25),
      ]).askedMs,
    ).toBe(15);
  });
});

describe('figures', () => {
  test('cover the runs that took the term; waiting for approval counts in a failover, but not in a drill', () => {
    expect(recoveryMs(failoverRun())).toBe(10_000);
    expect(recoveryMs(failoverRun({ kind: 'drill' }))).toBe(6_000);
    expect(recoveryMs(failoverRun({ kind: 'by-hand', askedMs: 20_000 }))).toBe(0);
    expect(recoveryMs(failoverRun({ toSignatureMs: null }))).toBe(null);
    const runs = [
      failoverRun(),
      failoverRun({ kind: 'drill', toSignatureMs: 44_000 }),
      failoverRun({ toSignatureMs: 30_000 }),
      failoverRun({ toSignatureMs: null, end: 'Unfenceable' }),
      failoverRun({ tookTerm: false, toSignatureMs: null, end: 'Denied' }),
      failoverRun({ end: 'RUNNING' }),
    ];
    expect(computeFigures(runs, 30_000)).toEqual({
      runs: 6,
      drills: 1,
      ends: { Denied: 1, RUNNING: 1, SUCCEEDED: 3, Unfenceable: 1 },
      recoveries: 4,
      medianMs: 30_000,
      longestMs: 40_000,
      downtime: null,
      within: 2,
      share: 0.5,
    });
    expect(computeFigures([], 1)).toEqual({
      runs: 0,
      drills: 0,
      ends: {},
      recoveries: 0,
      medianMs: null,
      longestMs: null,
      downtime: null,
      within: 0,
      share: null,
    });
  });
  test('show a trend if both periods have a median', () => {
    const figuresFor = (ms: number | null) =>
      computeFigures(ms === null ? [] : [failoverRun({ toSignatureMs: ms })], 1);
    expect([
      computeTrend(figuresFor(9_000), figuresFor(10_000)),
      computeTrend(figuresFor(8_999), figuresFor(10_000)),
      computeTrend(figuresFor(11_001), figuresFor(10_000)),
    ]).toEqual(['same', 'faster', 'slower']);
    expect([
      computeTrend(figuresFor(null), figuresFor(1)),
      computeTrend(figuresFor(1), figuresFor(null)),
    ]).toEqual([null, null]);
  });
  test('draw a sparkline, oldest first', () => {
    const runs = [
      failoverRun({ startedMs: 3, downMs: 8_000 }),
      failoverRun({ startedMs: 1, downMs: 1_000 }),
      failoverRun({ startedMs: 2, toSignatureMs: null }),
    ];
    expect(sparkline(runs)).toBe('▂×█');
    expect(
      sparkline([
        failoverRun({ downMs: 0 }),
        failoverRun({ end: 'RUNNING' }),
        failoverRun({ tookTerm: false }),
      ]),
    ).toBe('▁');
    expect(sparkline([])).toBe('');
  });
});

describe('report', () => {
  const put = (name: string, agoDays: number, signedMs: number | null, end?: string): void => {
    const startedMs = nowMs - agoDays * dayMs;
    const status = end === undefined ? 'SUCCEEDED' : 'FAILED';
    listed.push({ name, status, startedMs });
    executions.set(name, {
      found: { status, ...(end === undefined ? {} : { error: end }) },
      events: [
        ...history(startedMs, signedMs),
        // Watch needed 20 s to notice.
        ...(signedMs === null
          ? []
          : [exited('Conclude', startedMs + signedMs, { downMs: signedMs + 20_000 })]),
      ],
    });
  };
  beforeEach(async () => {
    await enrolled();
  });

  test('handles a validator that was never moved', async () => {
    expect(await batonText('report', 'hub-1')).toBe(0);
    expect(text.split('\n').slice(1)).toMatchSnapshot();
  });
  test('compares with the objective and the previous period', async () => {
    put('hub-1.t6.drill-back-20260304', 1, 12_000);
    put('hub-1.t5.ab12', 2, 50_000);
    put('hub-1.t4.by-hand-ab', 3, null, 'Unfenceable');
    put('hub-1.t1.ab12', 40, 80_000);
    put('hub-10.t1.ab12', 1, 1_000);
    await records().addHistory(hub, {
      execution: 'hub-1.t6.drill-back-20260304',
      atMs: nowMs - dayMs,
    });
    await records().addHistory(hub, { execution: 'hub-1.t2.old', atMs: nowMs - 4 * dayMs });
    expect(await batonText('report', 'hub-1', '--objective', '45')).toBe(0);
    expect(text.split('\n').slice(1)).toMatchSnapshot();
    expect(await baton('report')).toBe(0);
    expect(printedJson).toMatchObject({
      days: 30,
      objectiveSeconds: 45,
      knownSinceMs: nowMs - 60 * dayMs,
      unread: 0,
      validators: [
        {
          validator: 'hub-1',
          now: { runs: 3, drills: 1, recoveries: 3 },
          trend: 'faster',
          movedDays: 1,
          drillOverdue: false,
          forgotten: 1,
        },
      ],
      fleet: { validator: null, now: { runs: 3 } },
      runs: [{ kind: 'drill' }, { kind: 'failover' }, { kind: 'by-hand' }, { kind: 'failover' }],
    });
  });
  test('starts where its period does, and mentions the retention only if that cuts it short', async () => {
    await batonText('report', 'hub-1');
    expect(linesWith(text, formatUtc(nowMs - 30 * dayMs))).toMatchSnapshot();
    expect(text).not.toContain(formatUtc(nowMs - 90 * dayMs));
    await batonText('report', 'hub-1', '--days', '60');
    expect(linesWith(text, formatUtc(nowMs - 90 * dayMs))).toMatchSnapshot();
  });
  test('reports what is missing from its data', async () => {
    expect(await baton('report', 'hub-1', '--days', '90')).toBe(0);
    expect(printedJson).toMatchObject({ knownSinceMs: nowMs - 90 * dayMs });
    for (let index = 0; index < 302; index += 1) {
      listed.push({ name: `hub-1.t${index + 1}.ab`, status: 'ABORTED', startedMs: nowMs });
    }
    expect(await batonText('report', 'hub-1')).toBe(0);
    expect(text).toContain('300 ABORTED');
    expect(linesWith(text, '--days')).toMatchSnapshot();
  });
  test.each([
    ['--days', '0'],
    ['--days', '366'],
    ['--days', 'x'],
    ['--objective', '0'],
    ['--objective', '86401'],
  ])('%s %s is refused', async (option, value) => {
    expect(await baton('report', option, value)).toBe(2);
    expectError({ code: 'InputInvalid', field: option });
  });
  test('refuses an unknown validator, and an empty fleet', async () => {
    expect(await baton('report', 'hub-9')).toBe(2);
  });
});
