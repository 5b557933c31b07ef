import { expect, test } from 'vitest';
import { explore, formatCounterexample } from './explorer.ts';
import { isVoteLost, neededModel, countStepsToBlock, type NeededScope } from './needed.ts';

/**
 * A chain that cannot make a block without this validator. `npm run explore -- --scope needed`
 * explores more.
 */

const scope: NeededScope = { terms: 4, heights: 1, broken: null };
const findViolation = (options: Partial<NeededScope>): string | null => {
  const { counterexample } = explore(neededModel('needed', { ...scope, ...options }), {
    maxStates: 200_000,
  });
  return counterexample && formatCounterexample(counterexample);
};

test('no duty is signed twice, and the chain can recover from every state', () => {
  let stuck = 0;
  const result = explore(neededModel('needed', scope), { maxStates: 200_000 }, (state) => {
    if (!isVoteLost(state) && countStepsToBlock(state, scope) === null) stuck += 1;
  });
  expect(result.counterexample && formatCounterexample(result.counterexample)).toBe(null);
  expect(result.complete).toBe(true);
  expect(stuck).toBe(0);
});

test('operators who are wrong about an unseen vote cause a double signature', () => {
  const counterexample = findViolation({ broken: 'person' });
  expect(counterexample).toContain('Two people lower the floor of birch');
  expect(counterexample).toContain('Height 11 is signed twice: x, and now y.');
});

test('a guard that lowers its watermark below its own votes signs twice', () => {
  expect(findViolation({ terms: 5, broken: 'own' })).toContain('is signed twice');
});

test('a term that drops a proof without logging its vote lets that vote be signed again', () => {
  const trace = findViolation({ terms: 5, broken: 'unlogged' });
  expect(trace).toContain('is stopped, and the proof names its watermark');
  expect(trace).toContain('Height 11 is signed twice');
});
