import { describe, expect, test } from 'vitest';
import { makeFailoverEvents, nowMs } from '../../test/support/console.ts';
import { buildFailoverView } from './failover-view.ts';
import { toHtmlString } from './html.ts';
import { buildLanes, getTicks, renderTimeline } from './timeline.ts';

const name = 'hub-1.t1.9c2e';
const ended = () =>
  buildFailoverView(
    name,
    { status: 'SUCCEEDED', sentence: 'birch signs.' },
    makeFailoverEvents(false),
    nowMs + 60_000,
  );
const running = (atMs = nowMs + 29_000) =>
  buildFailoverView(name, { status: 'RUNNING' }, makeFailoverEvents(true), atMs);

describe('a failover', () => {
  test('that succeeded', () => {
    expect(ended()).toMatchObject({
      validator: 'hub-1',
      status: 'SUCCEEDED',
      headline: 'It succeeded in 31 s.',
      end: { what: 'birch signs.' },
      evidence: 'stopped',
      lengthMs: 31_390,
    });
  });
  test('has milestones in order: evidence, release, first signature', () => {
    expect(ended().milestones.map(({ name: mark, atMs }) => [mark, atMs])).toEqual([
      ['evidence', 25_870],
      ['release', 26_110],
      ['first signature', 29_010],
    ]);
  });
  test('that is running shows its current state and grows over time', () => {
    expect(running()).toMatchObject({
      headline: 'Waiting for the first signature for 3 s.',
      end: null,
      lengthMs: 29_000,
    });
    expect(running(nowMs + 31_000).lengthMs).toBe(31_000);
    // The reader's clock is behind that of Step Functions.
    expect(running(nowMs).lengthMs).toBe(26_110);
  });
  test.each([
    ['RequestApproval', 'Waiting for approval for 5 s.'],
    ['Fence', 'Fencing the old node for 5 s.'],
  ])('that is in %s', (state, headline) => {
    const events = [
      { type: 'ExecutionStarted', atMs: nowMs },
      { type: 'TaskStateEntered', atMs: nowMs, state },
    ];
    expect(buildFailoverView(name, { status: 'RUNNING' }, events, nowMs + 5_000).headline).toBe(
      headline,
    );
  });
  test('that failed before the release shows that', () => {
    const events = makeFailoverEvents(false).slice(0, 5);
    const view = buildFailoverView(
      name,
      { status: 'FAILED', error: 'Denied', cause: 'alex said no.' },
      events,
      nowMs,
    );
    expect(view).toMatchObject({
      headline: 'It ended as Denied after 22 s.',
      end: { what: 'alex said no.' },
      milestones: [],
      evidence: null,
    });
  });
  test('that Step Functions no longer has', () => {
    expect(buildFailoverView('by-hand', undefined, [], nowMs)).toMatchObject({
      status: 'UNKNOWN',
      validator: 'by-hand',
      steps: [],
      startedMs: null,
    });
  });
  test('whose outputs are not JSON has no milestones', () => {
    const events = makeFailoverEvents(false).map((event) =>
      event.output === undefined ? event : { ...event, output: '{' },
    );
    expect(
      buildFailoverView(name, { status: 'SUCCEEDED' }, events, nowMs).milestones.map(
        ({ name: mark }) => mark,
      ),
    ).toEqual(['release']);
  });
});

describe('the timeline', () => {
  test('merges the passes of one state and omits Choice states', () => {
    const lanes = buildLanes(ended().steps, 31_390);
    expect(lanes.map(({ state }) => state)).toEqual([
      'Assess',
      'RequestApproval',
      'TakeTerm',
      'Fence',
      'ReleaseKey',
      'Verify',
      'Settle',
      'Quarantine',
      'Rejoin',
    ]);
    expect(lanes.find(({ state }) => state === 'Fence')).toEqual({
      state: 'Fence',
      passes: 6,
      tookMs: 4_200,
      bars: [{ fromMs: 21_670, toMs: 25_870 }],
      sentence: 'amber is proven fenced: stopped.',
    });
  });
  test('keeps distant passes as separate bars', () => {
    const steps = [0, 10_000].map((startedMs) => ({
      state: 'Fence',
      startedMs,
      tookMs: 1_000,
      sentence: '',
    }));
    expect(buildLanes(steps, 11_000)[0]?.bars).toEqual([
      { fromMs: 0, toMs: 1_000 },
      { fromMs: 10_000, toMs: 11_000 },
    ]);
  });
  test('hatches the time spent waiting for approvers, and describes it in text too', () => {
    const text = toHtmlString(
      renderTimeline(ended()) ??
        (() => {
          throw new Error('no picture');
        })(),
    );
    expect(text).toContain(
      'RequestApproval · 21.4 s · waits for people; TakeTerm · 0.1 s; Fence · 4.2 s · 6 passes;',
    );
    expect(text).toContain(
      'evidence after 25.9 s, release after 26.1 s, first signature after 29.0 s',
    );
    expect(text.match(/url\(#bt-hatch\)/g)?.length).toBe(1);
    expect(text).toContain('role="img" aria-labelledby="bt-time-t bt-time-d"');
  });
  test('has at most eight ticks, however long it took', () => {
    for (const ms of [0, 1, 90, 31_390, 900_000, 86_400_000, 1e12]) {
      expect(getTicks(ms).length).toBeLessThanOrEqual(8);
    }
    expect(getTicks(31_390)).toEqual([0, 10_000, 20_000, 30_000]);
  });
  test('is omitted when there are no steps', () => {
    expect(renderTimeline(buildFailoverView(name, undefined, [], nowMs))).toBeNull();
  });
});
