import { expect, test } from 'vitest';
import { getRawPublicKey, toPrivateKey } from '../../../adapters/os/ed25519.ts';
import { makeConfig } from '../../../test/support/core.ts';
import { base58 } from '../../shared/keys/base58.ts';
import { solanaKey } from './key-format.ts';

const makeKeypair = (byte: number) => {
  const seed = Buffer.alloc(32, byte);
  const publicKey = getRawPublicKey(toPrivateKey(seed));
  return { address: base58(publicKey), text: JSON.stringify([...seed, ...publicKey]) };
};
const identity = makeKeypair(1);
const voter = makeKeypair(2);
const other = makeKeypair(3);
const chain = {
  kind: 'solana',
  identity: identity.address,
  voteAccount: other.address,
  genesisHash: other.address,
};

const join = (keypairs: { text: string }[]) => {
  const texts = keypairs.map(({ text }) => text);
  return solanaKey.read(solanaKey.joinFiles?.(texts, { ...makeConfig(), chain }) ?? '');
};

test.each([
  ['an identity and its voter', [identity, voter], voter],
  ['a voter and its identity', [voter, identity], voter],
  ['an identity that also votes', [identity, identity], identity],
])('the files of %s make one key', (_, keypairs, { address }) => {
  expect(join(keypairs)).toMatchObject({ publicKey: identity.address, voter: address });
});

test.each([
  ['no identity', [voter, other]],
  ['two voters', [identity, voter, other]],
])('files with %s are refused', (_, keypairs) => {
  expect(() => join(keypairs)).toThrow(expect.objectContaining({ code: 'KeyInvalid' }));
});
