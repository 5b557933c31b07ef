import { describe, expect, test } from 'vitest';
import { wording } from '../../test/support/message-matchers.ts';
import { checkStillSigning, type VantageView, type SigningCheck } from './still-signing.ts';

const view = (
  vantage: string,
  observation: VantageView['observation'],
  options: Partial<VantageView> = {},
): VantageView => ({
  vantage,
  observation,
  head: 110,
  lastSigned: null,
  sentence: `${observation}.`,
  since: { blocks: 3, ms: 18_000 },
  ...options,
});
const required = { blocks: 3, ms: 0 };
const none = { head: null, since: null };

describe('whether a validator signs now', () => {
  test.each<[string, VantageView[], SigningCheck['state']]>([
    [
      'both saw the chain advance without it',
      [view('east', 'failing'), view('west', 'failing')],
      'stopped',
    ],
    [
      'one signature outweighs the silence of all others',
      [view('east', 'failing'), view('north', 'failing'), view('west', 'signing')],
      'signs',
    ],
    [
      'a first probe confirms nothing',
      [view('east', 'failing', { since: null }), view('west', 'failing', { since: null })],
      'open',
    ],
    [
      'too few blocks',
      [view('east', 'failing', { since: { blocks: 2, ms: 60_000 } }), view('west', 'failing')],
      'open',
    ],
    [
      'a head that has not moved yet',
      [view('east', 'unobservable'), view('west', 'unobservable')],
      'open',
    ],
    [
      'half of the vantages are too few',
      [view('east', 'failing'), view('west', 'unobservable', none)],
      'unseen',
    ],
    [
      'a majority is enough',
      [view('east', 'failing'), view('north', 'failing'), view('west', 'unobservable', none)],
      'stopped',
    ],
    [
      'outside the active set the chain confirms nothing, however long one waits',
      ['east', 'west'].map((name) => view(name, 'unobservable', { noDuty: 'inactive' })),
      'unseen',
    ],
    ['a halted chain confirms nothing', [view('east', 'halted'), view('west', 'halted')], 'still'],
    [
      'a chain that waits for its vote has halted, so waiting longer would decide nothing',
      ['east', 'west'].map((name) =>
        view(name, 'failing', { waitsFor: 'validator', since: { blocks: 0, ms: 9_000 } }),
      ),
      'still',
    ],
    [
      'no vantage responds',
      [view('east', 'unobservable', none), view('west', 'unobservable', none)],
      'unseen',
    ],
  ])('%s', (_, views, state) => {
    expect(checkStillSigning(views, required).state).toBe(state);
  });
  test('waits as long as the chain requires', () => {
    const views = [view('east', 'failing', { since: { blocks: 9, ms: 14_999 } })];
    expect([
      checkStillSigning(views, { blocks: 1, ms: 15_000 }).state,
      checkStillSigning(views, { blocks: 1, ms: 14_999 }).state,
    ]).toEqual(['open', 'stopped']);
  });
  test.each<[VantageView[]]>([
    [[view('east', 'failing'), view('west', 'failing')]],
    [[view('east', 'failing', { since: null })]],
    [[view('east', 'halted'), view('west', 'halted')]],
    [[view('east', 'failing'), view('west', 'unobservable', none)]],
  ])('reports what was observed, and from which vantage (case %#)', (views) => {
    expect(checkStillSigning(views, required).sentence).toEqual(wording());
  });
  test('reports the height of the signature, and the vantage', () => {
    expect(
      checkStillSigning(
        [view('east', 'failing'), view('west', 'signing', { lastSigned: 109 })],
        required,
      ).sentence,
    ).toEqual(wording('109'));
    expect(checkStillSigning([view('west', 'signing', { head: null })], required).sentence).toEqual(
      wording(),
    );
  });
});
