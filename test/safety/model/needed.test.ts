import { expect, test } from 'vitest';
import { explore, tell } from './explorer.ts';
import { isVoteLost, neededModel, stepsToBlock, type NeededScope } from './needed.ts';

/**
 * A chain that makes no block without this validator; `npm run explore -- --scope needed` goes
 * further.
 */

const scope: NeededScope = { terms: 4, heights: 1, broken: null };
const found = (of: Partial<NeededScope>): string | null => {
  const { counterexample } = explore(neededModel('needed', { ...scope, ...of }), {
    maxStates: 200_000,
  });
  return counterexample && tell(counterexample);
};

test('no duty is signed twice, and from every state the chain comes back', () => {
  let stuck = 0;
  const result = explore(neededModel('needed', scope), { maxStates: 200_000 }, (state) => {
    if (!isVoteLost(state) && stepsToBlock(state, scope) === null) stuck += 1;
  });
  expect(result.counterexample && tell(result.counterexample)).toBe(null);
  expect(result.complete).toBe(true);
  expect(stuck).toBe(0);
});

test('people who are wrong about the vote that nobody has seen make two', () => {
  const told = found({ broken: 'person' });
  expect(told).toContain('Two people lower the floor of birch');
  expect(told).toContain('Height 11 is signed twice: x, and now y.');
});

test('a guard that takes a lower floor for all that it knows signs twice by itself', () => {
  expect(found({ terms: 5, broken: 'own' })).toContain('is signed twice');
});

test('a term that drops a proof without logging its vote lets that vote be signed again', () => {
  const trace = found({ terms: 5, broken: 'unlogged' });
  expect(trace).toContain('is stopped, and the proof names its watermark');
  expect(trace).toContain('Height 11 is signed twice');
});
