import { fenceTestOverdueHours } from '../../core/fleet/alarms.ts';
import type { Clock } from '../../core/safety/time.ts';
import { readEnv } from './environment.ts';
import { suppressZeros, type MetricsRecorder, type PlainMetric } from './metrics.ts';

/**
 * The metrics of `Monitoring=essential`. A metric is billed for each hour in which it is written,
 * so a healthy stack writes only its two heartbeats, and the other alarms read a gap as healthy.
 */

export interface EssentialSettings {
  readonly watchShards: number;
  readonly drillOverdueDays: number;
  readonly alertTestOverdueDays: number;
  readonly alertTestAnswerHours: number;
}

const heartbeatsAndEvents: readonly PlainMetric[] = [
  'WatchRounds',
  'SurveyDone',
  'FailoversFailed',
  'SelfTest',
  'SlackRefused',
];

/** Their alarms take the average over all rounds and shards. */
const averagedGauges: readonly PlainMetric[] = ['FleetFailing', 'FleetUnobservable'];

const problemGauges: readonly PlainMetric[] = [
  ...averagedGauges,
  'TwoSigners',
  'TableUnsafe',
  'NeedsPerson',
  'GuardsSilent',
  'ApprovalWaitingSeconds',
  'DutyHealthSilent',
  'CannotFailOver',
];

/** Several metrics share one alarm through a gauge that is 1 while any is at its threshold. */
const sharedGauges: Partial<Record<PlainMetric, PlainMetric>> = {
  GuardsUnarmed: 'MaintenanceDue',
  StandbysNotReady: 'MaintenanceDue',
  FencesFailed: 'MaintenanceDue',
  FenceTestAgeHours: 'MaintenanceDue',
  AlertTestAgeDays: 'AlertTestDue',
  AlertTestUnansweredHours: 'AlertTestDue',
};

const minuteMs = 60_000;
/** CloudWatch bridges a gap with older data points, so only zeros separate two short problems. */
const trailingMinutes = 5;

interface Gauge {
  minute: number;
  withheldZeros: number;
  lastNonZeroMinute: number;
}

/** Writes a gauge from the minute in which it leaves zero until a few minutes after it returns. */
const createGaugeWriter = (
  metrics: MetricsRecorder,
  clock: Pick<Clock, 'epochMs'>,
): ((name: PlainMetric, value: number) => void) => {
  const gauges = new Map<PlainMetric, Gauge>();
  return (name, value) => {
    const minute = Math.floor(clock.epochMs() / minuteMs);
    const gauge = gauges.get(name) ?? { minute, withheldZeros: 0, lastNonZeroMinute: -Infinity };
    gauges.set(name, gauge);
    if (gauge.minute !== minute) gauge.withheldZeros = 0;
    gauge.minute = minute;
    if (value !== 0) gauge.lastNonZeroMinute = minute;
    if (minute - gauge.lastNonZeroMinute > trailingMinutes) {
      gauge.withheldZeros += 1;
      return;
    }
    // Without them, one bad round would be the average of the whole minute.
    for (; gauge.withheldZeros > 0; gauge.withheldZeros -= 1) metrics.add(name, 0);
    metrics.add(name, value);
  };
};

export const keepEssential = (
  metrics: MetricsRecorder,
  clock: Pick<Clock, 'epochMs'>,
  settings: EssentialSettings,
): MetricsRecorder => {
  // A healthy shard cannot know when another shard's average needs its zeros.
  const unfiltered = [...heartbeatsAndEvents, ...(settings.watchShards > 1 ? averagedGauges : [])];
  const thresholds: Partial<Record<PlainMetric, number>> = {
    GuardsUnarmed: 1,
    StandbysNotReady: 1,
    FencesFailed: 1,
    FenceTestAgeHours: fenceTestOverdueHours,
    DrillAgeDays: settings.drillOverdueDays,
    AlertTestAgeDays: settings.alertTestOverdueDays,
    AlertTestUnansweredHours: settings.alertTestAnswerHours,
  };
  const writeGauge = createGaugeWriter(metrics, clock);
  return {
    add: (name, value) => {
      const threshold = thresholds[name];
      if (unfiltered.includes(name)) {
        metrics.add(name, value);
      } else if (problemGauges.includes(name)) {
        writeGauge(name, value);
      } else if (threshold !== undefined) {
        const shared = sharedGauges[name];
        if (shared) writeGauge(shared, value >= threshold ? 1 : 0);
        if (value >= threshold) metrics.add(name, value);
      }
    },
    split: (name, dimension, value) => {
      if (name === 'Failed' || name === 'RelayFailed') metrics.split(name, dimension, value);
    },
    flush: () => {
      metrics.flush();
    },
  };
};

/** Applies the stack's parameter Monitoring. */
export const filterMetrics = (
  metrics: MetricsRecorder,
  clock: Pick<Clock, 'epochMs'>,
): MetricsRecorder => {
  if (readEnv('BATON_MONITORING') === 'full') return suppressZeros(metrics);
  return keepEssential(metrics, clock, {
    watchShards: readEnv('BATON_WATCH_SHARDS'),
    drillOverdueDays: readEnv('BATON_DRILL_OVERDUE_DAYS'),
    alertTestOverdueDays: readEnv('BATON_ALERT_TEST_OVERDUE_DAYS'),
    alertTestAnswerHours: readEnv('BATON_ALERT_TEST_ANSWER_HOURS'),
  });
};
