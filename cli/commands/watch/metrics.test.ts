import { expect, test } from 'vitest';
import { gaugeDescriptions } from '../../../core/health/reading.ts';
import type { ValidatorHealth } from '../../../core/health/summary.ts';
import {
  makeWatched,
  makeWatchView,
  watchedAtMs,
  watchedStates,
} from '../../../test/support/watched.ts';
import { formatWatchMetrics } from './metrics.ts';

/** The samples, without the labels that every series of a validator has. */
const scrape = (health: ValidatorHealth, laterMs = 0): string[] =>
  formatWatchMetrics(makeWatchView([health]), watchedAtMs + laterMs, '1.2.3')
    .replaceAll(/validator="hub",chain="[^"]+",?/g, '')
    .replaceAll('{}', '')
    .split('\n')
    .filter((line) => line.startsWith('baton_'));

const listNames = (samples: readonly string[]): string[] =>
  samples.map((line) => line.split(/[{ ]/)[0] ?? '');

test('reports the watcher, and a validator that is down', () => {
  expect(scrape(makeWatched('hub', watchedStates.down))).toEqual(
    expect.arrayContaining([
      'baton_build_info{component="watch",version="1.2.3"} 1',
      `baton_watch_round_timestamp_seconds ${watchedAtMs / 1_000}`,
      'baton_alert_deliveries_total{outcome="failed"} 1',
      'baton_alerts_pending 1',
      'baton_validator_health{level="critical"} 1',
      'baton_validator_verdict{state="failing"} 1',
      'baton_validator_verdict{state="healthy"} 0',
      'baton_validator_status{status="active"} 1',
      'baton_validator_condition{type="NotSigning",severity="critical",muted="false"} 1',
      'baton_duties_total{duty="vote",outcome="missed"} 12',
      'baton_validator_check{check="duties",result="failed",muted="false"} 1',
      'baton_would_fail_over 1',
      `baton_would_fail_over_timestamp_seconds ${watchedAtMs / 1_000}`,
      'baton_vantage_up{vantage="own"} 1',
      'baton_window_missed_blocks 12',
    ]),
  );
});

test('marks a muted condition', () => {
  expect(scrape(makeWatched('hub', watchedStates.keys))).toEqual(
    expect.arrayContaining([
      'baton_validator_condition{type="MissingDuties",severity="warning",muted="true"} 1',
      'baton_would_fail_over 0',
    ]),
  );
});

test('reports the result of each check', () => {
  expect(scrape(makeWatched('hub', watchedStates.limited))).toEqual(
    expect.arrayContaining([
      'baton_validator_health{level="unknown"} 1',
      'baton_validator_checks_passed 2',
      'baton_validator_check{check="penalty",result="unknown",muted="false"} 1',
      'baton_validator_check{check="upgrade",result="skipped",muted="false"} 1',
    ]),
  );
});

test('a pause mutes missed duties, but not a coming penalty', () => {
  const health = makeWatched('hub', { ...watchedStates.slipping, ...watchedStates.down });
  const pauses = new Map([[health.config.id, { by: 'alice', reason: 'new disk', atMs: 0 }]]);
  const text = formatWatchMetrics({ ...makeWatchView([health]), pauses }, watchedAtMs, '1');
  expect(text).toMatch(/^baton_validator_paused\{.*\} 1$/m);
  expect(text).toMatch(/"NotSigning".*muted="true"/);
  expect(text).toMatch(/"PenaltyAhead".*muted="false"/);
});

test('has a metric for every gauge', () => {
  const gauges = Object.fromEntries(Object.keys(gaugeDescriptions).map((name) => [name, 0.125]));
  const samples = scrape(makeWatched('hub', { reading: { gauges } }));
  expect(samples.filter((line) => /^[a-z_]+ 0\.125$/.test(line))).toHaveLength(
    Object.keys(gauges).length,
  );
});

test('leaves out an outdated probe and an outdated reading, and keeps their times', () => {
  const fromProbe = ['baton_validator_verdict', 'baton_vantage_up', 'baton_chain_height'];
  const fromReading = ['baton_validator_status', 'baton_set_rank'];
  const times = ['baton_probe_timestamp_seconds', 'baton_reading_timestamp_seconds'];
  const listPresent = (laterMs: number): string[] => {
    const names = listNames(scrape(makeWatched('hub'), laterMs));
    return [...fromProbe, ...fromReading, ...times].filter((name) => names.includes(name));
  };
  expect(listPresent(60_000)).toEqual([...fromProbe, ...fromReading, ...times]);
  expect(listPresent(301_000)).toEqual([...fromReading, ...times]);
  expect(listPresent(601_000)).toEqual(times);
  expect(scrape(makeWatched('hub'), 121_000)).toContain(
    'baton_validator_health{level="unknown"} 1',
  );
});

test('keeps a condition that can no longer be checked', () => {
  expect(scrape(makeWatched('hub', watchedStates.jailed), 3_600_000)).toContain(
    'baton_validator_condition{type="Jailed",severity="critical",muted="false"} 1',
  );
});

test('escapes label values', () => {
  const config = { chain: { kind: 'cometbft', chainId: 'a"} 1\nb\\' } };
  const view = makeWatchView([makeWatched('hub', { config })]);
  expect(formatWatchMetrics(view, watchedAtMs, '1')).toContain(
    String.raw`baton_set_rank{validator="hub",chain="cometbft a\"} 1\nb\\"} 31`,
  );
});
