import { describe, expect, test } from 'vitest';
import { signsBy, type Sight, type Signs } from './still-signing.ts';

const sight = (
  vantage: string,
  observation: Sight['observation'],
  of: Partial<Sight> = {},
): Sight => ({
  vantage,
  observation,
  head: 110,
  lastSigned: null,
  sentence: `${observation}.`,
  since: { blocks: 3, ms: 18_000 },
  ...of,
});
const needed = { blocks: 3, ms: 0 };
const none = { head: null, since: null };

describe('whether a validator signs now', () => {
  test.each<[string, Sight[], Signs['state']]>([
    [
      'both saw the chain go on without it',
      [sight('east', 'failing'), sight('west', 'failing')],
      'stopped',
    ],
    [
      'one signature outweighs the silence of all others',
      [sight('east', 'failing'), sight('north', 'failing'), sight('west', 'signing')],
      'signs',
    ],
    [
      'a first look clears nobody',
      [sight('east', 'failing', { since: null }), sight('west', 'failing', { since: null })],
      'open',
    ],
    [
      'too few blocks',
      [sight('east', 'failing', { since: { blocks: 2, ms: 60_000 } }), sight('west', 'failing')],
      'open',
    ],
    [
      'a head that has not moved yet',
      [sight('east', 'unobservable'), sight('west', 'unobservable')],
      'open',
    ],
    [
      'half of the vantages are too few',
      [sight('east', 'failing'), sight('west', 'unobservable', none)],
      'unseen',
    ],
    [
      'most are enough',
      [sight('east', 'failing'), sight('north', 'failing'), sight('west', 'unobservable', none)],
      'stopped',
    ],
    [
      'a chain that stands still clears nobody',
      [sight('east', 'halted'), sight('west', 'halted')],
      'still',
    ],
    [
      'nobody answers',
      [sight('east', 'unobservable', none), sight('west', 'unobservable', none)],
      'unseen',
    ],
  ])('%s', (_, sights, state) => {
    expect(signsBy(sights, needed).state).toBe(state);
  });
  test('so much time as its chain needs', () => {
    const sights = [sight('east', 'failing', { since: { blocks: 9, ms: 14_999 } })];
    expect([
      signsBy(sights, { blocks: 1, ms: 15_000 }).state,
      signsBy(sights, { blocks: 1, ms: 14_999 }).state,
    ]).toEqual(['open', 'stopped']);
  });
  test.each<[Sight[], string]>([
    [
      [sight('east', 'failing'), sight('west', 'failing')],
      'The chain has gone on without its signature.',
    ],
    [
      [sight('east', 'failing', { since: null })],
      'It has not been silent for long enough to tell.',
    ],
    [
      [sight('east', 'halted'), sight('west', 'halted')],
      'The chain has halted. east: halted. west: halted.',
    ],
    [
      [sight('east', 'failing'), sight('west', 'unobservable', none)],
      'Too few vantages can tell whether it signs. east: failing. west: unobservable.',
    ],
  ])('says what was seen, and from where', (sights, sentence) => {
    expect(signsBy(sights, needed).sentence).toBe(sentence);
  });
  test('says at which height it was seen, and from where', () => {
    expect(
      signsBy([sight('east', 'failing'), sight('west', 'signing', { lastSigned: 109 })], needed)
        .sentence,
    ).toBe('The chain shows its signature at 109, seen from west.');
    expect(signsBy([sight('west', 'signing', { head: null })], needed).sentence).toBe(
      'The chain shows its signature, seen from west.',
    );
  });
});
