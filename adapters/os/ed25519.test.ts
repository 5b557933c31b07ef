import { createPublicKey, sign, verify } from 'node:crypto';
import { expect, test } from 'vitest';
import { toPrivateKey, toPublicKey, getRawPublicKey } from './ed25519.ts';

/** RFC 8032, section 7.1, the first test. */
const seed = (): Buffer =>
  Buffer.from('9d61b19deffd5a60ba844af492ec2cc44449c5697b326919703bac031cae7f60', 'hex');
const raw = 'd75a980182b10ab7d54bfed3c964073a0ee172f3daa62325af021a68f707511a';

test('derives the public key from a seed, and converts it back', () => {
  const key = toPrivateKey(seed());
  expect(getRawPublicKey(key).toString('hex')).toBe(raw);
  expect(getRawPublicKey(createPublicKey(key)).toString('hex')).toBe(raw);
  expect(
    verify(
      null,
      Buffer.from('duty'),
      toPublicKey(Buffer.from(raw, 'hex')),
      sign(null, Buffer.from('duty'), key),
    ),
  ).toBe(true);
});

test('rejects a key that is too short', () => {
  for (const bytes of [0, 31]) {
    expect(() => toPrivateKey(Buffer.alloc(bytes))).toThrow(Error);
    expect(() => toPublicKey(Buffer.alloc(bytes))).toThrow(Error);
  }
});
