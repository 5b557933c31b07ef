import { expect, test } from 'vitest';
import { states } from '../../test/support/console.ts';
import { wording } from '../../test/support/message-matchers.ts';
import { buildCards, fleetHeadline, worstFirst } from './fleet.ts';
import { buildValidatorStatus, type ValidatorStatus } from './status.ts';

const view = (state: string, validator = 'hub-1', change: Partial<ValidatorStatus> = {}) => ({
  ...buildValidatorStatus(states[state]!(validator)),
  ...change,
});
const listCards = (all: ValidatorStatus[]) =>
  buildCards(all).map(({ title, members }) => [
    title,
    ...members.map(({ validator }) => validator),
  ]);

test('sorts by level, then pending requests, then validators that are down, then by name', () => {
  const sorted = [
    view('approval', 'z'),
    view('approval', 'y', { health: 'healthy' }),
    view('failing', 'x'),
    view('broken', 'w'),
    view('fencing', 'v'),
    view('dead', 'hub-9'),
    view('dead', 'hub-10'),
    view('paused', 'b'),
    view('healthy', 'a'),
  ];
  expect(sorted.toReversed().sort(worstFirst)).toEqual(sorted);
});

test.each(['FENCING', 'FENCED', 'RELEASED'] as const)(
  'the headline with a healthy validator that is %s',
  (phase) => {
    expect(fleetHeadline([view('healthy'), view('healthy', 'hub-2', { phase })])).toEqual(
      wording(),
    );
  },
);

test('three validators with the same chain, level and concern share a card', () => {
  const pair = () => [view('dead', 'b'), view('dead', 'a')];
  expect(listCards([...pair(), view('dead', 'c'), view('paused', 'd')])).toEqual([
    [wording('cometbft hub'), 'a', 'b', 'c'],
  ]);
  for (const third of [view('dead', 'c', { chain: 'solana' }), view('halted', 'c')]) {
    expect(listCards([...pair(), third])).toEqual([
      [null, 'a'],
      [null, 'b'],
      [null, 'c'],
    ]);
  }
});

test('validators without a finding share no card', () => {
  const all = ['a', 'b', 'c'].map((name) => view('dead', name, { remarks: [] }));
  expect(buildCards(all).map(({ title }) => title)).toEqual([null, null, null]);
});
