import { describe, expect, test } from 'vitest';
import { amber, makeReport } from '../../test/support/core.ts';
import { findAgreedCause, isHolderDown, isBlockedByWatermark } from './halted-chain.ts';

describe('whose duty a halted chain waits for', () => {
  test.each([
    [['validator', 'validator'], 'validator'],
    [['others', 'others'], 'others'],
    [['validator', null], null],
    [['others', null], null],
    [['validator', 'validator', 'others'], null],
    [['others', 'others', 'validator'], null],
    [[null, null], null],
    [['network', null], 'network'],
    [['network', 'validator'], 'network'],
    [['network', 'validator', 'validator'], 'validator'],
  ] as const)('%j is %j', (observed, expected) => {
    expect(findAgreedCause(observed, 2)).toBe(expected);
  });
});

describe('a holder is down', () => {
  const now = makeReport({ node: amber, sequence: 9, signing: true });
  test('if it reports so or is silent', () => {
    expect(
      isHolderDown({ before: undefined, now: { ...now, distress: 'ValidatorDown: it is.' } }),
    ).toBe(true);
    expect(isHolderDown({ before: undefined, now: { ...now, signing: false } })).toBe(true);
    expect(isHolderDown({ before: now, now })).toBe(true);
  });
  test('but not for a request that no guard can sign, while it still reports', () => {
    const refusing = { ...now, distress: 'RequestUnsupported: message 11.' };
    expect(isHolderDown({ before: undefined, now: refusing })).toBe(false);
    expect(isHolderDown({ before: refusing, now: refusing })).toBe(true);
  });
  test('unless it reports signing, never reported, or is blocked by its starting watermark', () => {
    expect(isHolderDown({ before: { ...now, sequence: 8 }, now })).toBe(false);
    expect(isHolderDown({ before: undefined, now })).toBe(false);
    expect(isHolderDown({ before: now, now: undefined })).toBe(false);
    const held = { ...now, distress: 'FloorHolds: the chain waits.' };
    expect(isBlockedByWatermark(held)).toBe(true);
    expect(isHolderDown({ before: held, now: held })).toBe(false);
    expect(isBlockedByWatermark(now)).toBe(false);
    expect(isBlockedByWatermark(undefined)).toBe(false);
  });
});
