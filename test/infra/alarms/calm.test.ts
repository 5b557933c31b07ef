import * as fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import {
  metricTable,
  suppressZeros,
  type MetricName,
  type PlainMetric,
} from '../../../functions/middleware/metrics.ts';
import { createFakeMetrics } from '../../support/aws/fake-metrics.ts';
import { documented, play } from './evaluator.ts';
import { toFeed, formatStates, allAssumptions } from './run.ts';
import { getAlarm, listAlarms, home } from './stack.ts';
import type { Datum } from './statistics.ts';

/**
 * Calm metrics omit their zeros while all is well. That must not change the behaviour of their
 * alarms.
 */

const isCalm = (name: string): name is PlainMetric =>
  Object.hasOwn(metricTable, name) && 'calm' in metricTable[name as MetricName];
const alarms = [...listAlarms(home)].flatMap(([id, alarm]) =>
  alarm.kind === 'metric'
    ? alarm.metrics
        .filter(({ name }) => isCalm(name))
        .map(({ name }) => [id, name as PlainMetric] as const)
    : [],
);

const emittedValues = (name: PlainMetric, data: readonly (number | null)[]): Datum[] => {
  const measured = createFakeMetrics();
  const measure = suppressZeros(measured);
  return data.map((value) => {
    if (value === null) return null;
    measured.figures.length = 0;
    measure.add(name, value);
    return measured.figures.length === 0 ? null : value;
  });
};

test('zeros are omitted, except at the start and after a non-zero value', () => {
  const zeros = [0, 0, 0, 0, 0];
  expect(emittedValues('GuardsSilent', [...zeros, 0, 0, 2, ...zeros, 0])).toEqual([
    ...zeros,
    null,
    null,
    2,
    ...zeros,
    null,
  ]);
  expect(emittedValues('GuardsSilent', [3, 3, 3, 3, 3, 3, 3])).toEqual([3, 3, 3, 3, 3, 3, 3]);
  expect(emittedValues('SurveyDone', [...zeros, ...zeros])).toEqual([...zeros, ...zeros]);
});

test('zeros are tracked for each validator separately', () => {
  const measured = createFakeMetrics();
  const measure = suppressZeros(measured);
  measure.split('Verdict', 'hub-1', 2);
  for (let minute = 0; minute < 7; minute += 1) measure.split('Verdict', 'hub-1', 0);
  measure.split('Verdict', 'hub-2', 0);
  measure.split('LeasePhase', 'hub-1', 0);
  expect(measured.figures).toEqual([
    'Verdict/hub-1 2',
    ...Array.from({ length: 5 }, () => 'Verdict/hub-1 0'),
  ]);
});

test('a new process writes the zeros of a calm metric only if an alarm may need them', () => {
  const written = Object.keys(metricTable)
    .filter(isCalm)
    .filter((name) => emittedValues(name, [0])[0] === 0);
  expect(written.toSorted()).toEqual(alarms.map(([, name]) => name).toSorted());
});

describe('alarms on calm metrics', () => {
  test('are these', () => {
    expect(alarms.map(([id]) => id).toSorted()).toEqual([
      'ApprovalWaiting',
      'DutyHealthCritical',
      'DutyHealthSilent',
      'FleetPaused',
      'GuardSilent',
      'GuardUnarmed',
      'NeedsPerson',
      'StandbyNotReady',
      'TableUnsafe',
      'TwoSignersSuspected',
    ]);
  });
  // Runs of zeros that are long enough to be omitted and runs that are not, with failed surveys in
  // between.
  const run = fc.tuple(
    fc.constantFrom<number | null>(0, 0, 0, 1, 1_000, null),
    fc.integer({ min: 1, max: 18 }),
  );
  const history = fc
    .array(run, { minLength: 1, maxLength: 8 })
    .map((runs) => [
      0,
      ...runs.flatMap(([value, times]) => Array.from({ length: times }, () => value)),
    ]);
  test('would behave differently if zeros were never emitted', () => {
    const silent = (data: readonly (number | null)[]): Datum[] =>
      data.map((value) => (value === 0 ? null : value));
    const alarm = getAlarm(home, 'GuardSilent');
    const states = (feed: readonly Datum[]): string =>
      formatStates(play([alarm], toFeed(home, { GuardsSilent: feed }), feed.length), alarm);
    expect(states([0, 1, 1, 1, 0, 0])).toBe('OOOAOO');
    expect(states(silent([0, 1, 1, 1, 0, 0]))).not.toBe('OOOAOO');
  });
  test.each(alarms)(
    '%s has the same state in every minute, whether or not zeros of %s are emitted',
    async (id, name) => {
      const alarm = getAlarm(home, id);
      await fc.assert(
        fc.property(history, fc.constantFrom(documented, ...allAssumptions), (data, open) => {
          const states = (feed: readonly Datum[]): string =>
            formatStates(play([alarm], toFeed(home, { [name]: feed }), data.length, open), alarm);
          expect(states(emittedValues(name, data))).toBe(states(data));
        }),
        { numRuns: 300 },
      );
    },
  );
});
