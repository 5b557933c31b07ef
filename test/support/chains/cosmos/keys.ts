import { createHash } from 'node:crypto';

/** The types of consensus key, each with its own rule for the address. */

const digest = (algorithm: string, data: Uint8Array | string): Buffer =>
  createHash(algorithm).update(data).digest();
const truncateSha256 = (key: Buffer): Buffer => digest('sha256', key).subarray(0, 20);

export const keyTypes = {
  ed25519: {
    bytes: 32,
    name: 'tendermint/PubKeyEd25519',
    sdkName: '/cosmos.crypto.ed25519.PubKey',
    toAddress: truncateSha256,
  },
  secp256k1: {
    bytes: 33,
    name: 'tendermint/PubKeySecp256k1',
    sdkName: '/cosmos.crypto.secp256k1.PubKey',
    toAddress: (key: Buffer) => digest('ripemd160', digest('sha256', key)),
  },
  secp256k1eth: {
    bytes: 65,
    name: 'cometbft/PubKeySecp256k1eth',
    sdkName: '/cosmos.crypto.secp256k1.PubKey',
    // In place of Keccak-256, which Node lacks. Baton derives neither.
    toAddress: (key: Buffer) => digest('sha3-256', key.subarray(1)).subarray(12),
  },
  bls12381: {
    bytes: 96,
    name: 'cometbft/PubKeyBls12_381',
    sdkName: '/cosmos.crypto.bls12_381.PubKey',
    toAddress: truncateSha256,
  },
};
export type KeyType = keyof typeof keyTypes;

export interface ConsensusKey {
  /** In base64. */
  readonly publicKey: string;
  readonly address: string;
}

export const createKey = (type: KeyType, seed: string, given?: string): ConsensusKey => {
  const { bytes, toAddress } = keyTypes[type];
  const key = given ? Buffer.from(given, 'base64') : Buffer.alloc(bytes, digest('sha256', seed));
  return {
    publicKey: key.toString('base64'),
    address: toAddress(key).toString('hex').toUpperCase(),
  };
};
