import { describe, expect, test } from 'vitest';
import { validatorId } from '../../../core/safety/ids.ts';
import { minutesPerMonth } from '../../commands/cost/overhead.ts';
import { readPrices } from '../../commands/cost/prices.ts';
import { makeConfig } from '../../../test/support/core.ts';
import { diagnoseWatchers, watcherUsd } from './check-watchers.ts';

/** What `baton doctor` reports for this many validators, validators on each chain, and watchers. */
const diagnoseFleet = (validators: number, perChain: number, watchers: number) => {
  const config = makeConfig();
  const configs = Array.from({ length: validators }, (_, index) => ({
    ...config,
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
  return diagnoseWatchers(
    { stack: 'baton', schedules: { value: [...schedules, ...others] } },
    configs,
  );
};

describe('how many watchers a fleet needs', () => {
  test.each([
    [1, 1, 1, null],
    [1_000, 100, 1, null],
    [1_001, 100, 1, 'WatchShards=2'],
    [57, 1, 1, null],
    [58, 1, 1, 'WatchShards=2'],
    [2_001, 100, 2, 'WatchShards=5'],
    [10_000, 100, 5, 'WatchShards=10'],
    [10_000, 100, 10, null],
    [600, 1, 10, 'WatchMemoryMb=1769'],
    // Far too many are reported, but a few too many are not.
    [500, 100, 2, 'WatchShards=1'],
    [900, 100, 2, null],
    [1_000, 100, 10, 'WatchShards=1'],
    [4_000, 100, 10, null],
  ])('%i validators, %i on each chain, %i watchers', (validators, perChain, watchers, advice) => {
    const { state, sentence, next } = diagnoseFleet(validators, perChain, watchers);
    expect(state).toBe(advice === null ? 'ok' : 'warn');
    expect(next && /--parameter-overrides (\S+)/.exec(next)?.[1]).toBe(advice);
    expect(sentence).toMatchSnapshot();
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
