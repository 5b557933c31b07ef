import { expect, test } from 'vitest';
import { toMonitored } from '../../../core/config/monitored.ts';
import { dayMs, durationMs } from '../../../core/safety/time.ts';
import { alertTest } from '../../../functions/drills/alert-test.ts';
import { amber, makeConfig, makeLease, t } from '../../support/core.ts';
import { never } from '../../support/deps.ts';
import { WatchedStack } from '../../support/cli/watched-stack.ts';
import { play } from './evaluator.ts';
import { allAssumptions, toFeed } from './run.ts';
import { home, listAlarms, type Stack, vantageStack } from './stack.ts';
import type { Datum } from './statistics.ts';

/**
 * The metrics that the real functions write on a new stack, played against all its alarms. Nobody
 * acknowledges a test, as when the email subscription is unconfirmed.
 */

/** The alarms exist for this long before the schedules do. */
const deployMinutes = 10;
const minutes = 40;

const createStack = (): WatchedStack => {
  const stack = new WatchedStack();
  stack.world.table.createdAt = new Date(stack.clock.epochMs());
  return stack;
};

const runAlertTest = (stack: WatchedStack): Promise<unknown> =>
  alertTest({}, stack.deps('AlertTest'), never, () => 10_000);

const skipDays = (stack: WatchedStack, days: number): Promise<void> =>
  stack.world.clock.run(stack.clock.sleep(durationMs(days * dayMs)), Infinity);

/** Runs Watch and Survey. @returns the last value of each metric. */
const measure = async (stack: WatchedStack): Promise<Record<string, number>> => {
  await stack.run(2);
  const surveyed = await stack.survey();
  await stack.finish();
  const watched = stack.world.measured.figures.map((figure) => figure.split(' '));
  return {
    ...Object.fromEntries(watched.map(([name = '', value]) => [name, Number(value)])),
    ...surveyed,
  };
};

/** The alarms that fire in any minute, under any assumption about CloudWatch. */
const listFiring = (metrics: Record<string, number>, stack: Stack = home): string[] => {
  const toData = (value: number): Datum[] =>
    Array.from({ length: minutes }, (_, minute) => (minute < deployMinutes ? null : value));
  const plain = Object.entries(metrics).filter(([name]) => !name.includes('/'));
  const feed = toFeed(stack, Object.fromEntries(plain.map(([name, last]) => [name, toData(last)])));
  const firing = allAssumptions.flatMap((assumptions) => {
    const alarms = [...listAlarms(stack).values()];
    const { states } = play(alarms, feed, minutes, { ...assumptions, isNewStack: true });
    return [...states].filter(([, all]) => all.includes('ALARM')).map(([name]) => name);
  });
  return [...new Set(firing)].map((name) => name.replace('baton-', '')).toSorted();
};

const enrol = async (stack: WatchedStack): Promise<void> => {
  const atMs = stack.clock.epochMs();
  const evidence = {
    kind: 'attested',
    node: amber,
    term: t(1),
    by: 'kim',
    how: 'New.',
    atMs,
  } as const;
  stack.world.lease = makeLease({ evidence });
  await stack.add(makeConfig());
};

test.each<[string, (stack: WatchedStack) => Promise<void>]>([
  ['no validator', async () => undefined],
  ['a validator without nodes', (stack) => stack.add(toMonitored(makeConfig()))],
  ['a newly enrolled validator', enrol],
])('a new stack with %s fires no alarm and sends no test', async (_, addValidators) => {
  const stack = createStack();
  await runAlertTest(stack);
  await addValidators(stack);
  expect(listFiring(await measure(stack))).toEqual([]);
  expect(stack.notices).toEqual([]);
});

test('a new vantage stack fires no alarm', async () => {
  expect(listFiring(await measure(createStack()), vantageStack)).toEqual([]);
});

test('a new stack whose functions never run fires its alarms after the warm-up', () => {
  expect(listFiring({})).toEqual([
    'FenceTestFailed',
    'FleetNeedsCare',
    'SurveySilent',
    'WatcherSilent',
  ]);
});

test('the first test is sent after a week, and fires the alarm if nobody acknowledges it', async () => {
  const stack = createStack();
  await runAlertTest(stack);
  await skipDays(stack, 7);
  await runAlertTest(stack);
  expect(stack.notices).toMatchObject([{ kind: 'test' }]);
  expect(listFiring(await measure(stack))).toEqual([]);
  await skipDays(stack, 3);
  expect(listFiring(await measure(stack))).toEqual(['AlertDeliveryUntested']);
});

test.each([
  [1, []],
  [2, ['FenceTestFailed', 'FleetNeedsCare']],
  [30, ['AlertDeliveryUntested', 'FenceTestFailed', 'FleetNeedsCare']],
  [90, ['AlertDeliveryUntested', 'DrillOverdue', 'FenceTestFailed', 'FleetNeedsCare']],
])('after %i days without any test, these alarms fire: %j', async (days, expected) => {
  const stack = createStack();
  await enrol(stack);
  await skipDays(stack, days);
  expect(listFiring(await measure(stack))).toEqual(expected);
});
