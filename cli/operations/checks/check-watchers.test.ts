import { describe, expect, test } from 'vitest';
import { pluralize } from '../../../core/format.ts';
import { validatorId } from '../../../core/safety/ids.ts';
import { minutesPerMonth } from '../../commands/cost/overhead.ts';
import { readPrices } from '../../commands/cost/prices.ts';
import { makeConfig } from '../../../test/support/core.ts';
import { diagnoseWatchers, watcherUsd } from './check-watchers.ts';

/** What `baton doctor` reports for this many validators, validators on each chain, and watchers. */
const diagnoseFleet = (validators: number, perChain: number, watchers: number): string => {
  const configs = Array.from({ length: validators }, (_, index) => ({
    ...makeConfig(),
    id: validatorId.parse(`v-${index}`),
    vantages: ['one', 'two'].map((name) => ({
      name,
      url: `http://${name}.example.com:${1_000 + Math.floor(index / perChain)}`,
    })),
  }));
  const schedules = Array.from({ length: watchers }, (_, at) => ({
    name: `baton-WatchSchedule${at === 0 ? '' : at}-ABC${at}`,
    state: 'ENABLED',
  }));
  const others = ['baton-SurveySchedule-X', 'baton-WatchScheduleOfMine'].map((name) => ({
    name,
    state: 'ENABLED',
  }));
  const { state, sentence, next } = diagnoseWatchers(
    { stack: 'baton', schedules: { value: [...schedules, ...others] } },
    configs,
  );
  return `${state}: ${sentence}${next === null ? '' : ` ${next.split('   ')[0]}`}`;
};
const fleet = (validators: number, sets: number, watchers: number): string =>
  `${pluralize(validators, 'validator')} with ${pluralize(sets, 'distinct set')} of chain and vantages, on ${pluralize(watchers, 'watcher')}`;
const more =
  'too few watchers to probe every five seconds with 256 MB. sam deploy --save-params --parameter-overrides';

describe('how many watchers a fleet needs', () => {
  test.each([
    [1, 1, 1, `ok: ${fleet(1, 1, 1)}.`],
    [1_000, 100, 1, `ok: ${fleet(1000, 10, 1)}.`],
    [1_001, 100, 1, `warn: ${fleet(1001, 11, 1)}: ${more} WatchShards=2`],
    [57, 1, 1, `ok: ${fleet(57, 57, 1)}.`],
    [58, 1, 1, `warn: ${fleet(58, 58, 1)}: ${more} WatchShards=2`],
    [2_001, 100, 2, `warn: ${fleet(2001, 21, 2)}: ${more} WatchShards=5`],
    [10_000, 100, 5, `warn: ${fleet(10000, 100, 5)}: ${more} WatchShards=10`],
    [10_000, 100, 10, `ok: ${fleet(10000, 100, 10)}.`],
    [
      600,
      1,
      10,
      `warn: ${fleet(600, 600, 10)}: even ten are too few with 256 MB. sam deploy --save-params --parameter-overrides WatchMemoryMb=1769`,
    ],
  ])('%i validators, %i on each chain, %i watchers', (validators, perChain, watchers, expected) => {
    expect(diagnoseFleet(validators, perChain, watchers)).toBe(expected);
  });
  test('far too many watchers are reported with their cost, but a few too many are not', () => {
    expect(diagnoseFleet(500, 100, 2)).toBe(
      `warn: ${fleet(500, 5, 2)}: 1 would be enough, and each costs $8.76 a month or more. sam deploy --save-params --parameter-overrides WatchShards=1`,
    );
    expect(diagnoseFleet(900, 100, 2)).toMatch(/^ok: /);
    expect(diagnoseFleet(1_000, 100, 10)).toMatch(/^warn: .* 1 would be enough/);
    expect(diagnoseFleet(4_000, 100, 10)).toMatch(/^ok: /);
  });
  test('the monthly cost of a watcher matches the price list', () => {
    expect(watcherUsd).toBe(
      Number((60 * 0.25 * minutesPerMonth * readPrices().prices.lambdaGbSecond.usd).toFixed(2)),
    );
  });
  test('is unknown if the schedules cannot be read', () => {
    expect(
      diagnoseWatchers({ stack: 'baton', schedules: { unknown: 'Not known: no.' } }, [
        makeConfig(),
      ]),
    ).toEqual({
      state: 'unknown',
      sentence: 'Not known: no.',
      next: 'baton doctor',
    });
  });
});
