import {
  gaugeDescriptions,
  validatorStatuses,
  type GaugeName,
} from '../../../core/health/reading.ts';
import { isReadingOutdated } from '../../../core/health/record.ts';
import {
  buildInfo,
  formatMetrics,
  toSeconds,
  toStateSeries,
  type Metric,
} from '../../../core/prometheus.ts';
import { healthLevels, type HealthSummary } from '../../../core/health/summary.ts';
import { allVerdictStates } from '../../../core/watch/verdict.ts';
import { isHeldBy } from './pauses.ts';
import { isProbeOutdated, summarizeCurrent, type WatchedSummary, type WatchView } from './view.ts';

/** The metrics of `baton watch`. Their names and labels are public. */

export const watcherMetrics: readonly Metric<WatchView>[] = [
  {
    name: 'baton_watch_start_timestamp_seconds',
    help: 'When the watcher started.',
    read: ({ startedMs }) => toSeconds(startedMs),
  },
  {
    name: 'baton_watch_round_timestamp_seconds',
    help: 'When the last round of probes finished; 0 before the first.',
    read: ({ lastRoundMs }) => toSeconds(lastRoundMs ?? 0),
  },
  {
    name: 'baton_watch_validators',
    help: 'Validators that are watched.',
    read: ({ validators }) => validators.length,
  },
  {
    name: 'baton_watch_reload_failed',
    help: '1 if the last reload was refused, so that the files differ from what is watched.',
    read: ({ hasReloadFailed }) => hasReloadFailed,
  },
  {
    name: 'baton_alert_deliveries_total',
    help: 'Deliveries to alert destinations, by outcome: sent or failed.',
    read: ({ alerts }) => [
      { labels: { outcome: 'sent' }, value: alerts.sent },
      { labels: { outcome: 'failed' }, value: alerts.failed },
    ],
  },
  {
    name: 'baton_alerts_pending',
    help: 'Alerts that a destination has not received yet.',
    read: ({ alerts }) => alerts.pending,
  },
];

const toGaugeMetric = (gauge: GaugeName): Metric<HealthSummary> => ({
  name: `baton_${gauge.replaceAll(/[A-Z]/g, (letter) => `_${letter.toLowerCase()}`)}`,
  help: gaugeDescriptions[gauge],
  read: ({ gauges }) => gauges[gauge],
});

export const validatorMetrics: readonly Metric<WatchedSummary>[] = [
  {
    name: 'baton_validator_health',
    help: '1 for the current level: ok, unknown, warning or critical.',
    read: ({ level }) => toStateSeries('level', healthLevels, level),
  },
  {
    name: 'baton_validator_verdict',
    help: '1 for the current verdict on whether it signs.',
    read: ({ verdict }) => toStateSeries('state', allVerdictStates, verdict),
  },
  {
    name: 'baton_validator_status',
    help: '1 for its current status on the chain, such as active or jailed.',
    read: ({ status }) => toStateSeries('status', validatorStatuses, status),
  },
  {
    name: 'baton_validator_condition',
    help: '1 for each condition that holds; absent otherwise.',
    read: (health) =>
      health.conditions.map(({ type, severity, muted }) => ({
        labels: {
          type,
          severity,
          muted: String(muted || isHeldBy(health.pause, type, health)),
        },
        value: 1,
      })),
  },
  {
    name: 'baton_validator_checks_passed',
    help: 'Checks that ran and found no problem.',
    read: ({ checks }) =>
      checks.length === 0 ? null : checks.filter(({ result }) => result === 'passed').length,
  },
  {
    name: 'baton_validator_check',
    help: '1 for each check that has not passed, with its result: failed, skipped or unknown.',
    read: ({ checks }) =>
      checks
        .filter(({ result }) => result !== 'passed')
        .map(({ name, result, muted }) => ({
          labels: { check: name, result, muted: String(muted) },
          value: 1,
        })),
  },
  {
    name: 'baton_validator_paused',
    help: '1 while baton pause holds back its alerts about missed duties.',
    read: ({ pause }) => pause !== undefined,
  },
  {
    name: 'baton_duties_total',
    help: 'Duties seen, by kind and outcome: done or missed.',
    read: ({ duties }) =>
      Object.entries(duties).flatMap(([duty, { done, missed }]) => [
        { labels: { duty, outcome: 'done' }, value: done },
        { labels: { duty, outcome: 'missed' }, value: missed },
      ]),
  },
  {
    name: 'baton_would_fail_over',
    help: '1 during an outage in which Baton would have started a failover.',
    read: ({ wouldHaveFailedOver }) => wouldHaveFailedOver.at(-1)?.endedMs === null,
  },
  {
    name: 'baton_would_fail_over_timestamp_seconds',
    help: 'When Baton would last have started a failover; 0 for never.',
    read: ({ wouldHaveFailedOver }) => toSeconds(wouldHaveFailedOver.at(-1)?.atMs ?? 0),
  },
  {
    name: 'baton_vantage_up',
    help: '1 if the vantage followed the chain in the last probe.',
    read: ({ vantages }) =>
      Object.entries(vantages).map(([vantage, value]) => ({ labels: { vantage }, value })),
  },
  { name: 'baton_chain_height', help: 'The highest block or slot seen.', read: ({ head }) => head },
  {
    name: 'baton_probe_timestamp_seconds',
    help: 'When the verdict was last computed.',
    read: ({ probedAtMs }) => toSeconds(probedAtMs),
  },
  {
    name: 'baton_reading_timestamp_seconds',
    help: 'When the status and the chain-specific gauges were last read.',
    read: ({ readAtMs }) => toSeconds(readAtMs),
  },
  ...(Object.keys(gaugeDescriptions) as GaugeName[]).map(toGaugeMetric),
];

/**
 * Prometheus stamps each value with the time of the scrape, so an old one is left out. Conditions
 * stay, because losing sight of a problem does not resolve it.
 */
const dropOutdated = (summary: WatchedSummary, nowMs: number): WatchedSummary => ({
  ...summary,
  ...(isProbeOutdated(summary, nowMs) && { verdict: null, vantages: {}, head: null }),
  ...(isReadingOutdated(summary.readAtMs, nowMs) && { status: null, gauges: {} }),
});

export const formatWatchMetrics = (view: WatchView, nowMs: number, version: string): string => {
  const validators = view.validators.map((health) => {
    const subject = dropOutdated(summarizeCurrent(view, health, nowMs), nowMs);
    return { subject, labels: { validator: subject.validator, chain: subject.chain } };
  });
  return [
    formatMetrics([buildInfo], [{ subject: { component: 'watch', version }, labels: {} }]),
    formatMetrics(watcherMetrics, [{ subject: view, labels: {} }]),
    formatMetrics(validatorMetrics, validators),
  ].join('');
};
