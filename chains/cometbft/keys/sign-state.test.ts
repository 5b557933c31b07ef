import { describe, expect, test } from 'vitest';
import { covers } from '../../../core/safety/watermark.ts';
import { wording } from '../../../test/support/message-matchers.ts';
import { fromSignState, signStateFormats } from './sign-state.ts';

describe('a sign state becomes a watermark that is never too low', () => {
  test.each([
    [
      'CometBFT',
      '{"height":"812","round":1,"step":2,"signature":"x","signbytes":"00"}',
      { height: 812, round: 1, step: 2 },
    ],
    ['horcrux', '{"height":"812","round":"3","step":3}', { height: 812, round: 3, step: 3 }],
    [
      'tmkms, whose precommit is 2',
      '{"height":"812","round":"0","step":2,"block_id":null}',
      { height: 812, round: 0, step: 3 },
    ],
    [
      'tmkms, whose propose is 0',
      '{"height":"812","round":"0","step":0,"block_id":null}',
      { height: 812, round: 0, step: 1 },
    ],
    ['a fresh node', '{"height":"0","round":0,"step":0}', { height: 0, round: 0, step: 0 }],
    ['without round and step', '{"height":5}', { height: 5, round: 2_147_483_647, step: 3 }],
  ])('%s', (_, text, expected) => {
    expect(fromSignState(text)).toEqual({ kind: 'consensus', ...expected });
  });
  test.each([
    '',
    '{',
    '[]',
    'null',
    '{}',
    '{"height":-1}',
    '{"height":"1e9"}',
    '{"height":1.5}',
    '{"height":"99999999999999999999"}',
    '{"height":1,"round":"x"}',
  ])('%s is rejected', (text) => {
    expect(() => fromSignState(text)).toThrow(wording('InputInvalid'));
  });
});

interface SignRequest {
  readonly height: number;
  readonly round: number;
  /** 1 propose, 2 prevote, 3 precommit. */
  readonly step: number;
  /** Null is a vote for nil. A proposal always names a block. */
  readonly block: string | null;
}
type State = Readonly<Record<string, unknown>>;

/**
 * CheckHRS from CometBFT's privval and from horcrux. A request that is not above the state needs
 * stored sign bytes, and there are none.
 */
const checkHrs = (state: State, request: SignRequest): boolean => {
  const [height, round, step] = [state['height'], state['round'], state['step']].map(Number) as [
    number,
    number,
    number,
  ];
  return (request.height - height || request.round - round || request.step - step) > 0;
};

/** State::update_consensus_state from tmkms. Equal steps pass if both are for nil. */
const tmkmsUpdate = (state: State, request: SignRequest): boolean => {
  const [height, round, step] = [state['height'], state['round'], state['step']].map(Number) as [
    number,
    number,
    number,
  ];
  const above = request.height - height || request.round - round;
  if (above !== 0) return above > 0;
  const own = request.step - 1;
  if (own < step) return false;
  const before = state['block_id'] as string | null;
  return before === request.block || !((before !== null && request.block !== null) || own === step);
};

const readers: Readonly<Record<string, (state: State, request: SignRequest) => boolean>> = {
  cometbft: checkHrs,
  horcrux: checkHrs,
  'horcrux-single': checkHrs,
  tmkms: tmkmsUpdate,
};
const maxRound = 2_147_483_647;

describe('a watermark becomes a sign state', () => {
  test.each(Object.keys(signStateFormats))(
    'that makes %s refuse everything at or below the watermark, by its own rules',
    (format) => {
      const signs = readers[format];
      if (!signs) throw new Error(`no rules of ${format} are known`);
      for (const round of [0, 4, maxRound]) {
        for (const step of [0, 1, 2, 3]) {
          const watermark = { kind: 'consensus', height: 812, round, step } as const;
          const state = signStateFormats[format]?.(watermark) as State;
          const passed: string[] = [];
          for (const height of [811, 812]) {
            for (const requestedRound of [0, 1, 3, 4, 5]) {
              for (const at of [1, 2, 3]) {
                for (const block of at === 1 ? ['x'] : ['x', null]) {
                  const isAbove =
                    (height - watermark.height || requestedRound - round || at - step) > 0;
                  if (
                    !isAbove &&
                    signs(state, { height, round: requestedRound, step: at, block })
                  ) {
                    passed.push(`${height}/${requestedRound}/${at} ${block}`);
                  }
                }
              }
            }
          }
          expect(passed).toEqual([]);
          // The next round, or the next height, is signed.
          expect(
            signs(state, {
              height: round === maxRound ? 813 : 812,
              round: round === maxRound ? 0 : round + 1,
              step: 2,
              block: 'x',
            }),
          ).toBe(true);
        }
      }
    },
  );
  test.each(Object.keys(signStateFormats))('for %s that reads back at least as high', (format) => {
    for (const round of [4, maxRound]) {
      for (const step of [0, 1, 2, 3]) {
        const watermark = { kind: 'consensus', height: 812, round, step } as const;
        expect(
          covers(fromSignState(JSON.stringify(signStateFormats[format]?.(watermark))), watermark),
        ).toBe(true);
      }
    }
  });
  // CometBFT's JSON decoder takes an int64 only as a string, and an int32 only as a number.
  test.each([
    ['cometbft', 4],
    ['horcrux', '4'],
    ['horcrux-single', 4],
  ])('for %s whose round is %j, and back', (format, round) => {
    const watermark = { kind: 'consensus', height: 812, round: 4, step: 2 } as const;
    const state = signStateFormats[format]?.(watermark);
    expect(state).toEqual({ height: '812', round, step: 2 });
    expect(fromSignState(JSON.stringify(state))).toEqual(watermark);
  });
  test('only if it is of kind consensus', () => {
    expect(() => signStateFormats['tmkms']?.({ kind: 'slot', slot: 3 })).toThrow(
      wording('RangeError'),
    );
  });
});
