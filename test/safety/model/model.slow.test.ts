import { describe, expect, test } from 'vitest';
import { explore, formatCounterexample, type Model } from './explorer.ts';
import { createHealCheck } from './fence/liveness.ts';
import { newWorld, type Scope as FenceScope } from './fence/world.ts';
import { controls } from './controls.ts';
import { healsWithin, quickScopes } from './scopes.ts';

/**
 * Tests the explorer itself, then each scope up to its quick bound. `npm run explore` runs them to
 * completion.
 */

/** Two counters that each go up to 3. The state `wrongAt` is a violation. */
const counters = (wrongAt: string): Model<readonly [number, number]> => ({
  name: 'counters',
  initial: [0, 0],
  steps: ([a, b]) => [
    ...(a < 3 ? [{ describe: () => `a is ${a + 1}`, to: [a + 1, b] as const }] : []),
    ...(b < 3 ? [{ describe: () => `b is ${b + 1}`, to: [a, b + 1] as const }] : []),
  ],
  wrong: (state) => (state.join() === wrongAt ? `It is ${state.join()}.` : null),
  encode: (state) => state.join(),
});

describe('the explorer', () => {
  test('visits every state once', () => {
    const seen: string[] = [];
    const result = explore(counters('none'), { maxStates: 100 }, (state) =>
      seen.push(state.join()),
    );
    expect(result).toEqual({
      states: 16,
      transitions: 24,
      depth: 6,
      complete: true,
      counterexample: null,
    });
    expect(new Set(seen).size).toBe(16);
  });
  test('reports a shortest path to a violation', () => {
    const { counterexample, depth } = explore(counters('2,1'), { maxStates: 100 });
    expect(depth).toBe(3);
    if (!counterexample) throw new Error('nothing was found');
    expect(formatCounterexample(counterexample)).toBe(
      '  1. a is 1\n  2. a is 2\n  3. b is 1\n  ⇒  It is 2,1.',
    );
  });
  test('stops at its bound and reports that', () => {
    expect(explore(counters('3,3'), { maxStates: 10 })).toMatchObject({
      states: 10,
      complete: false,
      counterexample: null,
    });
  });
  test('reports a violating step even if it leads to a known state', () => {
    const model: Model<number> = {
      name: 'steps',
      initial: 0,
      steps: () => [{ describe: () => 'It stays.', to: 0, wrong: 'It should not.' }],
      wrong: () => null,
      encode: String,
    };
    expect(explore(model, { maxStates: 10 }).counterexample).toEqual({
      steps: ['It stays.'],
      wrong: 'It should not.',
    });
  });
});

const livenessSampleEvery = 40;

describe.each(quickScopes)('$name: $about', ({ model, maxStates, heal }) => {
  test('is safe and live', () => {
    let stuck = 0;
    const result = explore(model(), { maxStates }, (state, index) => {
      if (heal && index % livenessSampleEvery === 0 && heal(state) === null) stuck += 1;
    });
    expect(result.counterexample && formatCounterexample(result.counterexample)).toBe(null);
    expect(result.complete || result.states === maxStates).toBe(true);
    expect(stuck).toBe(0);
  });
});

/** The controls that need few states. `npm run explore` runs all of them. */
const cheap = [
  'stopped',
  'vantage-lag',
  'no-floor',
  'record-lost',
  'unversioned-approval',
  'blind-approval',
  'list-unlisted',
  'list-uncounted',
  'publish-first',
  'own-signature',
  'claims-after-close',
  'early-mark',
  'clone-clock',
  'clone-memory-at-once',
  'reboot-closed',
  'reboot-identity',
  'ask-not-asked',
  'ask-instants',
  'ask-old-build',
  'commands-unread',
  'commands-stale-report',
  'cut-off-kept-key',
  'cut-off-undone-exit',
];

describe.each(controls.filter(({ name }) => cheap.includes(name)))(
  'control $name',
  ({ model, about }) => {
    test(`a violation is found when ${about}`, () => {
      expect(explore(model(), { maxStates: 200_000 }).counterexample).not.toBe(null);
    });
  },
);

test('a world in which no node can ever be fenced does not count as live', () => {
  const scope: FenceScope = {
    nodes: 1,
    executions: 1,
    terms: 2,
    driver: 'signer',
    accepts: ['stopped'],
    armed: true,
    reads: 1,
    calm: false,
    blind: false,
    broken: [],
  };
  const world = newWorld(scope);
  expect(
    createHealCheck(scope, healsWithin)({ ...world, lease: { ...world.lease, phase: 'FENCING' } }),
  ).toBe(null);
});
