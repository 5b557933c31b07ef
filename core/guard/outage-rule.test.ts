import { expect, test } from 'vitest';
import { monotonicMs } from '../safety/time.ts';
import {
  createRunHistory,
  findGiveUpReason,
  onAutomaticStart,
  onGuardStop,
  onLeaseConfirmed,
  onRunAdopted,
  onSample,
  type ClientTraits,
  type GiveUpReason,
  type RunState,
} from './outage-rule.ts';

/** @param story what happens to a running client. A number is that many seconds without a sample. */
const judge = (story: string, traits: Partial<ClientTraits> = {}): GiveUpReason | null => {
  let nowMs = monotonicMs(0);
  let run = 0;
  let history = createRunHistory(nowMs, traits);
  for (const word of `new-run running ${story}`.split(' ')) {
    if (/^\d/.test(word)) nowMs = monotonicMs(nowMs + Number(word) * 1_000);
    else if (word === 'new-run') run += 1;
    else if (word === 'read') history = onLeaseConfirmed(history);
    else if (word === 'adopted') history = onRunAdopted(createRunHistory(nowMs), history.run);
    else if (word === 'guard-stop') history = onGuardStop(history);
    else if (word === 'auto-start') history = onAutomaticStart(history);
    else history = onSample(history, { state: word as RunState, run: String(run) }, nowMs);
  }
  return findGiveUpReason(history, nowMs);
};

const back = 'new-run running';
const guardRestart = `guard-stop stopped auto-start ${back}`;

test.each<[string, GiveUpReason | null]>([
  [`crashed 14.9 auto-start ${back} 3600`, null],
  ['crashed 15', 'StayedDown'],
  [`crashed 15 ${back} 3600`, 'StayedDown'],
  [`crashed 15 ${back} read`, null],
  ['adopted running 3600', null],
  ['adopted running 3600 crashed', 'EndedAfterAdoption'],
  [`adopted ${back}`, 'EndedAfterAdoption'],
  [`adopted running read crashed ${back}`, null],
  ['crashed 10 read 5', 'StayedDown'],
  [`stopped 14.9 ${back}`, null],
  ['stopped 15', 'EndedOnPurpose'],
  [`stopped start-requested auto-start ${back}`, null],
  [`exited 5 ${back}`, null],
  [`exited auto-start ${back}`, 'EndedOnPurpose'],
  [`crashed ${back} 599 stopped`, 'KeepsEnding'],
  [`crashed ${back} 600 crashed`, null],
  [`crashed read ${back} 100 crashed`, 'KeepsEnding'],
  [`crashed ${back} read 59 crashed`, 'KeepsEnding'],
  [`crashed ${back} read 60 crashed`, null],
  [`crashed ${back} crashed ${back} read`, null],
  [`stopped ${back} read crashed`, null],
  ['crashed new-run crashed', 'KeepsEnding'],
  [`1 ${back}`, null],
  [`1 ${back} 1 ${back}`, 'KeepsEnding'],
  [`15 ${back}`, 'EndedOnPurpose'],
  [`crashed ${back} ${guardRestart} ${guardRestart}`, null],
  [`${guardRestart} ${guardRestart} ${guardRestart}`, 'KeepsEnding'],
  ['guard-stop stopped 15', 'StayedDown'],
])('%s: %s', (story, reason) => {
  expect(judge(story)).toBe(reason);
});

test.each([
  [60, `start-requested 74 auto-start ${back}`, null],
  [60, 'start-requested 75', 'StayedDown'],
  [60, 'start-requested 20 stopped', 'EndedOnPurpose'],
  [60, 'crashed 15', 'StayedDown'],
  [3_600, 'start-requested 615', 'StayedDown'],
])('with a rest of %i s, %s: %s', (seconds, story, reason) => {
  expect(judge(story, { restMs: seconds * 1_000 })).toBe(reason);
});

test('a node with distinct keys may wait for finality after a crash, but not stay stopped', () => {
  const traits = { hasDistinctKeys: true };
  expect([judge('crashed 120', traits), judge('stopped 15', traits)]).toEqual([
    null,
    'EndedOnPurpose',
  ]);
});
