import type { Alarm } from './definition.ts';
import { documented, play, type Feed, type Assumptions, type Playback } from './evaluator.ts';
import type { State } from './metric-state.ts';
import { series, type Series } from './series.ts';
import { getAlarm, home, metricKey, type Stack } from './stack.ts';
import type { Datum } from './statistics.ts';

/** Replays the series against the template's alarms. */

/**
 * Every reading of what AWS leaves unspecified. Alarms must fire at the same time under all of
 * them.
 */
export const allAssumptions: readonly Assumptions[] = [1, 2, 5].flatMap((extraPoints) =>
  (['fills', 'stays'] as const).map((emptyFill) => ({ extraPoints, emptyFill })),
);

export const toFeed = (stack: Stack, feed: Readonly<Record<string, readonly Datum[]>>): Feed =>
  new Map(Object.entries(feed).map(([name, data]) => [metricKey(stack, name), data]));

const stateLetters: Record<State, string> = { OK: 'O', ALARM: 'A', INSUFFICIENT_DATA: 'I' };
export const formatStates = (played: Playback, alarm: Alarm): string =>
  (played.states.get(alarm.name) ?? []).map((state) => stateLetters[state]).join('');

/** The states that an alarm goes through in one series. */
export const playSeries = (
  series: Series,
  alarm: Alarm,
  assumptions: Assumptions = documented,
): string =>
  formatStates(play([alarm], toFeed(home, series.feed), series.states.length, assumptions), alarm);

/** One minute longer, in which the last samples arrive. */
const playLate = (sample: Series, alarm: Alarm, assumptions: Assumptions): string =>
  playSeries({ ...sample, states: `${sample.states} ` }, alarm, {
    ...assumptions,
    isLastMinuteLate: true,
  });

export interface AlarmCounts {
  readonly alarms: number;
  readonly series: number;
  /** The number of states that were computed and compared. */
  readonly evaluations: number;
  readonly wrong: readonly string[];
}

/**
 * Checks every series against its alarm, as documented and under every other assumption about
 * CloudWatch.
 */
export const checkAlarms = (): AlarmCounts => {
  const wrong: string[] = [];
  let evaluations = 0;
  for (const sample of series) {
    const alarm = getAlarm(home, sample.alarm);
    const states = playSeries(sample, alarm);
    evaluations += states.length;
    if (states !== sample.states) {
      wrong.push(`${sample.alarm}, ${sample.about}: ${states} instead of ${sample.states}`);
    }
    for (const assumptions of allAssumptions) {
      const other = playSeries(sample, alarm, assumptions);
      evaluations += other.length;
      if (other.indexOf('A') !== sample.states.indexOf('A')) {
        wrong.push(
          `${sample.alarm}, ${sample.about}, ${assumptions.extraPoints} points more, FILL ${assumptions.emptyFill}: ${other} fires differently from ${sample.states}`,
        );
      }
      const late = playLate(sample, alarm, assumptions);
      evaluations += late.length;
      if (sample.states.endsWith('AA') && !late.includes('A')) {
        wrong.push(
          `${sample.alarm}, ${sample.about}, does not fire with a late last minute: ${late}`,
        );
      }
    }
  }
  return { alarms: home.properties.size, series: series.length, evaluations, wrong };
};
