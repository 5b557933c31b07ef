import { Metrics, MetricUnit } from '@aws-lambda-powertools/metrics';

/**
 * Every metric that Baton writes, as EMF in the namespace `Baton`. All have the dimension
 * `service`, which is the stack name.
 *
 * `by` adds a second dimension with few values: a workflow step, a kind of evidence or destination,
 * or one of the first validators of the fleet.
 *
 * `calm` marks a metric that is 0 while all is well. Its zeros are suppressed, because a metric is
 * billed only for the hours in which it is written. `alarmed` marks those that have an alarm.
 */
export const metricTable = {
  Done: { unit: MetricUnit.Count, by: 'Step' },
  Failed: { unit: MetricUnit.Count, by: 'Step' },
  StepMs: { unit: MetricUnit.Milliseconds, by: 'Step' },
  FailoversFailed: { unit: MetricUnit.Count },
  WatchRounds: { unit: MetricUnit.Count },
  ProbeMs: { unit: MetricUnit.Milliseconds },
  FleetHealthy: { unit: MetricUnit.Count },
  FleetSuspect: { unit: MetricUnit.Count, calm: true },
  FleetFailing: { unit: MetricUnit.Count },
  FleetHalted: { unit: MetricUnit.Count, calm: true },
  FleetUnobservable: { unit: MetricUnit.Count },
  FenceMs: { unit: MetricUnit.Milliseconds, by: 'Evidence' },
  ReleaseToSignatureMs: { unit: MetricUnit.Milliseconds },
  ApprovalWaitMs: { unit: MetricUnit.Milliseconds },
  SurveyDone: { unit: MetricUnit.Count },
  Validators: { unit: MetricUnit.Count },
  ValidatorsPaused: { unit: MetricUnit.Count, calm: true },
  FleetPaused: { unit: MetricUnit.Count, calm: true, alarmed: true },
  GuardsSilent: { unit: MetricUnit.Count, calm: true, alarmed: true },
  GuardsUnarmed: { unit: MetricUnit.Count, calm: true, alarmed: true },
  StandbysNotReady: { unit: MetricUnit.Count, calm: true, alarmed: true },
  CannotFailOver: { unit: MetricUnit.Count, calm: true },
  TwoSigners: { unit: MetricUnit.Count, calm: true, alarmed: true },
  NeedsPerson: { unit: MetricUnit.Count, calm: true, alarmed: true },
  ApprovalWaitingSeconds: { unit: MetricUnit.Seconds, calm: true, alarmed: true },
  DrillAgeDays: { unit: MetricUnit.Count },
  AlertTestAgeDays: { unit: MetricUnit.Count },
  AlertTestUnansweredHours: { unit: MetricUnit.Count },
  FencesFailed: { unit: MetricUnit.Count },
  FenceTestAgeHours: { unit: MetricUnit.Count },
  MaintenanceDue: { unit: MetricUnit.Count },
  AlertTestDue: { unit: MetricUnit.Count },
  TableUnsafe: { unit: MetricUnit.Count, calm: true, alarmed: true },
  DutyHealthCritical: { unit: MetricUnit.Count, calm: true, alarmed: true },
  DutyHealthWarning: { unit: MetricUnit.Count, calm: true },
  DutyHealthSilent: { unit: MetricUnit.Count, calm: true, alarmed: true },
  ValidatorsInactive: { unit: MetricUnit.Count, calm: true },
  LeaseTerm: { unit: MetricUnit.Count, by: 'Validator' },
  LeasePhase: { unit: MetricUnit.Count, by: 'Validator', calm: true },
  Verdict: { unit: MetricUnit.Count, by: 'Validator', calm: true },
  SelfTest: { unit: MetricUnit.Count },
  SlackRefused: { unit: MetricUnit.Count },
  RelaySent: { unit: MetricUnit.Count, by: 'Destination' },
  RelayFailed: { unit: MetricUnit.Count, by: 'Destination' },
} as const satisfies Record<
  string,
  {
    unit: (typeof MetricUnit)[keyof typeof MetricUnit];
    by?: 'Step' | 'Evidence' | 'Validator' | 'Destination';
    calm?: true;
    alarmed?: true;
  }
>;

type MetricTable = typeof metricTable;
export type MetricName = keyof MetricTable;
export type SplitMetric = {
  [K in MetricName]: MetricTable[K] extends { by: string } ? K : never;
}[MetricName];
export type PlainMetric = Exclude<MetricName, SplitMetric>;

/** Buffers metrics until `flush` is called. */
export interface MetricsRecorder {
  /** @param options.keepZero for a caller whose previous value another process may have written. */
  add(name: PlainMetric, value: number, options?: { readonly keepZero: boolean }): void;
  /** @param dimension the step, kind of evidence, validator or kind of destination. */
  split(name: SplitMetric, dimension: string, value: number): void;
  flush(): void;
}

/** How many zeros are written after a non-zero value, to clear the alarm. */
const maxConsecutiveZeros = 5;

/**
 * Drops the zeros of `calm` metrics, except for the first few after a non-zero value. Their alarms
 * keep their state when data is missing, and WatchRounds and SurveyDone show that monitoring still
 * runs. A new process cannot know whether an alarm is firing, so it starts with zeros for those too.
 */
export const suppressZeros = (metrics: MetricsRecorder): MetricsRecorder => {
  const zeros = new Map<string, number>();
  const shouldEmit = (name: MetricName, dimension: string, value: number): boolean => {
    if (!('calm' in metricTable[name])) return true;
    const key = `${name} ${dimension}`;
    const initial = 'alarmed' in metricTable[name] ? 0 : maxConsecutiveZeros;
    const count = value === 0 ? (zeros.get(key) ?? initial) + 1 : 0;
    zeros.set(key, count);
    return count <= maxConsecutiveZeros;
  };
  return {
    add: (name, value, options) => {
      if (shouldEmit(name, '', value) || options?.keepZero) metrics.add(name, value);
    },
    split: (name, dimension, value) => {
      if (shouldEmit(name, dimension, value)) metrics.split(name, dimension, value);
    },
    flush: () => {
      metrics.flush();
    },
  };
};

/**
 * Writes metrics as EMF lines to the function's log. The service name comes from the environment
 * that the template sets.
 */
export const createEmfRecorder = (): MetricsRecorder => {
  const metrics = new Metrics({ namespace: 'Baton' });
  return {
    add: (name, value) => {
      metrics.addMetric(name, metricTable[name].unit, value);
    },
    split: (name, dimension, value) => {
      const single = metrics.singleMetric();
      single.addDimension(metricTable[name].by, dimension);
      single.addMetric(name, metricTable[name].unit, value);
    },
    flush: () => {
      metrics.publishStoredMetrics();
    },
  };
};
