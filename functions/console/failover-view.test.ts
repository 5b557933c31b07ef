import { describe, expect, test } from 'vitest';
import { buildValidatorStatus } from '../../core/view/status.ts';
import { makeFailoverEvents, makeWentBackEvents, nowMs } from '../../test/support/console.ts';
import { makeApproval } from '../../test/support/core.ts';
import { FakeWorld, never } from '../../test/support/deps.ts';
import { findTexts } from '../../test/support/page-text.ts';
import { wording } from '../../test/support/message-matchers.ts';
import { readSnapshot } from '../queries/snapshot.ts';
import { buildFailoverView } from './failover-view.ts';
import { renderFailoverBody } from './failover.ts';
import { toHtmlString } from './html.ts';
import { getTicks, renderTimeline } from './timeline.ts';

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
      headline: wording(),
      end: { what: wording('birch') },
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
      headline: wording(),
      end: null,
      lengthMs: 29_000,
    });
    expect(running(nowMs + 31_000).lengthMs).toBe(31_000);
    // The reader's clock is behind that of Step Functions.
    expect(running(nowMs).lengthMs).toBe(26_110);
  });
  test.each(['RequestApproval', 'Fence'])('that is in %s', (state) => {
    const events = [
      { type: 'ExecutionStarted', atMs: nowMs },
      { type: 'TaskStateEntered', atMs: nowMs, state },
    ];
    expect(buildFailoverView(name, { status: 'RUNNING' }, events, nowMs + 5_000).headline).toEqual(
      wording('5 s'),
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
      headline: wording('Denied'),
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
    const lanes = ended().attempts;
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
      startedMs: 21_670,
      failed: false,
      sentence: 'amber is proven fenced: stopped.',
    });
  });
  test('of a failover that went back has a row for each attempt, and marks the failed one', () => {
    const view = buildFailoverView(
      name,
      { status: 'FAILED', error: 'WentBack' },
      makeWentBackEvents(),
      nowMs,
    );
    expect(view.attempts.filter(({ state }) => state === 'Verify')).toMatchObject([
      {
        startedMs: 2_000,
        passes: 3,
        failed: true,
        sentence: 'No signature above 104 yet, after 30 s.',
      },
      { startedMs: 34_500, passes: 1, failed: false, sentence: 'amber signs.' },
    ]);
    expect(view.headline).toEqual(wording('WentBack', 52));
    expect(view.milestones.map(({ atMs }) => atMs)).toEqual([34_000, 34_500, 37_500]);
    const page = toHtmlString(renderFailoverBody({ kind: 'page' }, view));
    expect(page.match(/class="failed"/g)).toHaveLength(1);
    expect(page.match(/<rect\s+class="f"/g)).toHaveLength(1);
  });
  test('hatches the time spent waiting for approvers, and describes it in text too', () => {
    const text = toHtmlString(
      renderTimeline(ended()) ??
        (() => {
          throw new Error('no picture');
        })(),
    );
    expect(findTexts(text, 'id="bt-time-d"')).toEqual([
      wording('21.4 s', '4.2 s', '25.9 s', '26.1 s', '29.0 s'),
    ]);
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

test('a finished failover links to the request of another, and offers no command to approve it', async () => {
  const world = Object.assign(new FakeWorld(), { running: true });
  const request = makeApproval({ expiresAtMs: world.clock.epochMs() + 60_000 });
  world.approvals.set(request.id, request);
  const now = buildValidatorStatus(await readSnapshot(world.deps(), request.validator, never));
  const page = toHtmlString(renderFailoverBody({ kind: 'page' }, { ...ended(), now }));
  expect(page).toContain(`href="/failover/${request.execution}"`);
  expect(page).not.toContain('baton approve');
});
