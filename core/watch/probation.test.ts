import { expect, test } from 'vitest';
import {
  findProbationEndMs,
  followProbation,
  isRelapsing,
  type Probation,
  type ProbationRound,
} from './probation.ts';

const rounds: Readonly<Record<string, Omit<ProbationRound, 'nowMs'>>> = {
  crashed: { state: 'down', isExplained: true },
  fails: { state: 'down', isExplained: false },
  halted: { state: 'down', isExplained: undefined },
  misses: { state: 'missed', isExplained: undefined },
  signs: { state: 'healthy', isExplained: undefined },
};

/** Each step is a round and its second. */
const play = (story: string): { known: Probation | undefined; nowMs: number } => {
  let known: Probation | undefined;
  let nowMs = 0;
  for (const step of story.split(', ')) {
    const [name = '', seconds] = step.split(' ');
    nowMs = Number(seconds) * 1_000;
    known = followProbation(known, { ...rounds[name]!, nowMs });
  }
  return { known, nowMs };
};

test.each<[story: string, endsAtSecond: number | null, isRelapse: boolean]>([
  ['misses 0, signs 10', null, false],
  ['crashed 0, signs 10', null, false],
  ['fails 0, crashed 5, signs 10', null, false],
  ['halted 0, signs 10', null, false],
  ['fails 0, signs 10', 60, false],
  ['fails 0, halted 5, signs 10', 65, false],
  ['halted 0, fails 5, signs 10', 65, false],
  ['fails 0, signs 60', null, false],
  ['fails 0, misses 30, signs 40', 150, true],
  ['fails 0, misses 30, crashed 40, signs 50', 150, true],
  ['fails 0, signs 60, misses 70, signs 80', null, false],
  ['crashed 0, signs 10, crashed 30, signs 40', 150, true],
  ['crashed 0, signs 10, crashed 200, signs 210', 600, true],
  ['crashed 0, signs 10, crashed 600, signs 610', 1_200, true],
  ['crashed 0, signs 10, crashed 601, signs 610', null, false],
  ['halted 0, signs 10, halted 100, signs 110', 300, true],
])('the outage after "%s" ends at %s', (story, seconds, isRelapse) => {
  const { known, nowMs } = play(story);
  expect(findProbationEndMs(known, nowMs)).toBe(seconds === null ? null : seconds * 1_000);
  expect(isRelapsing(known, nowMs)).toBe(isRelapse);
});
