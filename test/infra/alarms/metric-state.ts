import type { TimeSeries } from './math.ts';
import { UnknownToEvaluator } from './statistics.ts';

/**
 * One evaluation of a metric alarm, following "Configuring how CloudWatch alarms treat missing
 * data".
 */

export type State = 'OK' | 'ALARM' | 'INSUFFICIENT_DATA';
export type Missing = 'breaching' | 'notBreaching' | 'ignore' | 'missing';

export interface Criteria {
  readonly evaluationPeriods: number;
  readonly datapointsToAlarm: number;
  readonly operator: string;
  readonly threshold: number;
  readonly missing: Missing;
}

const comparisons: Record<string, (value: number, threshold: number) => boolean> = {
  GreaterThanOrEqualToThreshold: (value, threshold) => value >= threshold,
  GreaterThanThreshold: (value, threshold) => value > threshold,
  LessThanThreshold: (value, threshold) => value < threshold,
  LessThanOrEqualToThreshold: (value, threshold) => value <= threshold,
};

/**
 * @throws UnknownToEvaluator for operators of anomaly bands, which need a model that CloudWatch
 * trains.
 */
export const breaches = (operator: string, value: number, threshold: number): boolean => {
  const compare = comparisons[operator];
  if (!compare) throw new UnknownToEvaluator(`comparison ${operator}`);
  return compare(value, threshold);
};

/**
 * The state after evaluating the points in the evaluation range, oldest first.
 * @throws UnknownToEvaluator where AWS does not specify the state: a recent breaching point among
 * points that stay missing.
 */
export const stateAfter = (criteria: Criteria, range: TimeSeries, before: State): State => {
  const { evaluationPeriods, datapointsToAlarm, missing } = criteria;
  const alarms = (breaching: number): State => (breaching >= datapointsToAlarm ? 'ALARM' : 'OK');
  const real = range.flatMap((value, at) =>
    value === null
      ? []
      : [{ age: range.length - at, bad: breaches(criteria.operator, value, criteria.threshold) }],
  );
  const used = real.slice(-evaluationPeriods);
  const bad = used.filter((point) => point.bad).length;
  const toFill = evaluationPeriods - used.length;
  // With enough real data points, including older ones, the treatment of missing data does not
  // matter.
  if (toFill === 0 || missing === 'notBreaching') return alarms(bad);
  if (missing === 'breaching') return alarms(bad + toFill);
  if (used.length === 0) return missing === 'ignore' ? before : 'INSUFFICIENT_DATA';
  if (bad < used.length || bad >= datapointsToAlarm) return alarms(bad);
  if (missing === 'ignore') return before;
  // All points breach, but there are too few. The oldest must have aged, so that a single late
  // spike does not fire the alarm.
  if ((used[0]?.age ?? 0) >= datapointsToAlarm) return 'ALARM';
  throw new UnknownToEvaluator(
    'a recent breaching point among missing ones: AWS does not say which state follows',
  );
};
