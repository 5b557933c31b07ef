import { expect, test } from 'vitest';
import { expectRefusal, oneKey } from '../../test/support/admission.ts';
import { at, fencing, makeLease, v } from '../../test/support/core.ts';
import { maxOfKind, needsRaise, planWatermark, requireUsableLane } from './watermark.ts';

const low = at(10, 0, 3);
const middle = at(20, 0, 3);
const high = at(30, 0, 3);
const slot = { kind: 'slot', slot: 99 } as const;
const vault = { watermark: middle };

test('the highest watermark ignores those of other chains', () => {
  expect(maxOfKind('consensus', [low, null, high, slot, undefined, middle])).toEqual(high);
  expect(maxOfKind('consensus', [slot])).toBeNull();
});

test.each([
  ['a key that it has', {}, true, low, low],
  ['a staged key', { staged: vault }, true, middle, middle],
  ['a silent key', { mustBeSilent: oneKey }, true, middle, middle],
  ['a key whose silence is unconfirmed', { mustBeSilent: oneKey }, false, middle, high],
  ['a key in KMS', { mustBeSilent: oneKey, vault: undefined }, true, low, low],
  ['a key with its own lane', { config: { ...oneKey, custody: 'gate' } }, true, low, high],
] as const)('the starting watermark for %s', (_, change, isSilent, recorded, floor) => {
  const joining = { config: oneKey, vault, staged: undefined, mustBeSilent: null, ...change };
  const history = { signedBefore: [low], floor: high, isSilent };
  expect(planWatermark('consensus', joining, history)).toEqual({ recorded, floor });
});

test.each([
  ['lower', true, low],
  ['missing', true, undefined],
  ['equal', false, middle],
  ['of another chain', false, slot],
])('a watermark that is %s is raised, but never in a failover: %s', (_, isRaised, watermark) => {
  expect(needsRaise(v, makeLease({ watermark }), middle)).toBe(isRaised);
  expectRefusal(
    () => needsRaise(v, fencing({ watermark }), middle),
    isRaised ? 'StillInUse' : null,
  );
});

test.each([
  ['closed', 'nothing', 'ArbiterClosed', null, low],
  ['open', 'nothing', null, null, high],
  ['open', 'above it in another lane', null, high, middle],
  ['open', 'above it', 'WatermarkUnknown', high, high],
] as const)('a lane that is %s, whose key has signed %s: %s', (phase, _, code, recorded, part) => {
  expectRefusal(
    () => requireUsableLane(v, { phase, watermark: middle }, recorded, () => part),
    code,
  );
});
