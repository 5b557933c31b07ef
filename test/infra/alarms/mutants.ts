import type { Tree } from '../../../local/template/index.ts';
import { allAssumptions, playSeries } from './run.ts';
import { series } from './series.ts';
import { getAlarm, home } from './stack.ts';

/**
 * Negative control: a slightly wrong alarm must behave differently in at least one of its series.
 */

const operators = [
  'GreaterThanOrEqualToThreshold',
  'GreaterThanThreshold',
  'LessThanThreshold',
  'LessThanOrEqualToThreshold',
];
const treatments = ['breaching', 'notBreaching', 'ignore', 'missing'];

export interface Mutant {
  readonly name: string;
  readonly changed: Tree;
}

/** Every small mutation of one alarm. */
export const listMutants = (id: string): Mutant[] => {
  const properties = home.properties.get(id)?.properties ?? {};
  const getNumber = (key: string): number => Number(properties[key]);
  const [threshold, periods, points] = [
    getNumber('Threshold'),
    getNumber('EvaluationPeriods'),
    getNumber('DatapointsToAlarm'),
  ];
  const step = threshold < 1 ? 0.1 : 1;
  const other = (key: string, values: readonly string[]): Mutant[] =>
    values
      .filter((value) => value !== properties[key])
      .map((value) => ({ name: `${key} ${value}`, changed: { [key]: value } }));
  return [
    { name: 'a higher threshold', changed: { Threshold: threshold + step } },
    { name: 'a lower threshold', changed: { Threshold: threshold - step } },
    ...other('ComparisonOperator', operators),
    ...other('TreatMissingData', treatments),
    {
      name: 'one data point more',
      changed: { EvaluationPeriods: Math.max(periods, points + 1), DatapointsToAlarm: points + 1 },
    },
    {
      name: 'one period more',
      changed: {
        EvaluationPeriods: periods + 1,
        DatapointsToAlarm: periods === points ? points + 1 : points,
      },
    },
    ...(points > 1
      ? [{ name: 'one data point less', changed: { DatapointsToAlarm: points - 1 } }]
      : []),
  ];
};

/**
 * The alarm's states in all its series, under every assumption about CloudWatch. An error from the
 * evaluator also counts as an outcome.
 */
const getOutcome = (id: string, changed?: Tree): string => {
  const alarm = getAlarm(home, id, changed);
  const states = allAssumptions.flatMap((open) =>
    series
      .filter((sample) => sample.alarm === id)
      .map((sample) => {
        try {
          return playSeries(sample, alarm, open);
        } catch (error) {
          return (error as Error).name;
        }
      }),
  );
  return states.join();
};

/** The names of an alarm's mutants that no series detects. */
export const findSurvivors = (id: string): string[] => {
  const right = getOutcome(id);
  return listMutants(id)
    .filter(({ changed }) => getOutcome(id, changed) === right)
    .map(({ name }) => name);
};
