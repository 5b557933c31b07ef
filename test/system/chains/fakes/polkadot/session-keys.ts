import { Bytes } from '@polkadot-api/substrate-bindings';
import * as hdkd from '@polkadot-labs/hdkd-helpers';
import { digest, encodeBytes, encodeList } from './relay-rpc.ts';

/** The session keys of Polkadot's runtime, in its order. The last is an ECDSA key of 33 bytes. */

export const stash = `0x${digest('stash')}`;

const keyTypes = ['gran', 'babe', 'para', 'asgn', 'audi', 'beef'] as const;
export type KeyType = (typeof keyTypes)[number];

export interface SessionKeys {
  readonly all: string;
  readonly grandpa: string;
  readonly babe: string;
  /** Valid only for these keys and one account. */
  readonly proof: string;
}

/** One of the concatenated keys, without `0x`. */
export const getKey = (all: string, type: KeyType): string => {
  const start = 2 + 64 * keyTypes.indexOf(type);
  return all.slice(start, start + (type === 'beef' ? 66 : 64));
};

export const areWellFormed = (all: unknown): all is string =>
  typeof all === 'string' && /^0x[0-9a-f]{386}$/.test(all);

/** In the format of a sealed key. */
export const listKeys = ({
  all,
}: Pick<SessionKeys, 'all'>): { type: KeyType; suri: string; public: string }[] =>
  keyTypes.map((type) => ({ type, suri: `//${type}`, public: `0x${getKey(all, type)}` }));

/** A real proof is a signature of the owner's account by each key. */
export const createProof = (keys: string, owner: string): string =>
  `0x${digest(`${keys} of ${owner}`)}`;

const toSessionKeys = (keys: readonly string[], owner: string): SessionKeys => {
  const all = `0x${keys.join('')}`;
  return {
    all,
    grandpa: `0x${getKey(all, 'gran')}`,
    babe: `0x${getKey(all, 'babe')}`,
    proof: createProof(all, owner),
  };
};

export const createSessionKeys = (name: string, owner: string = stash): SessionKeys => {
  const keys = keyTypes.map((type) => (type === 'beef' ? '02' : '') + digest(`${name} ${type}`));
  return toSessionKeys(keys, owner);
};

type Scheme = 'ed25519' | 'ecdsa' | 'sr25519';

const getScheme = (type: string): Scheme => {
  if (type === 'gran') return 'ed25519';
  if (type === 'beef') return 'ecdsa';
  return 'sr25519';
};

/** From Substrate's development phrase. */
export const deriveKey = (scheme: Scheme, path: string): hdkd.KeyPair => {
  const options = {
    seed: hdkd.DEV_MINI_SECRET,
    curve: hdkd[scheme],
    derive: hdkd[`${scheme}Derive`],
  };
  return hdkd.createDerive(options)(path);
};

/** By default the keys that the secrets of `listKeys` derive, so that `baton seal` accepts them. */
export const deriveSessionKeys = (path?: string): SessionKeys => {
  const keys = keyTypes.map((type) => {
    const { publicKey } = deriveKey(getScheme(type), path ?? `//${type}`);
    return Buffer.from(publicKey).toString('hex');
  });
  return toSessionKeys(keys, stash);
};

/** The runtime's `decode_session_keys`: from `Vec<u8>` to `Option<Vec<(Vec<u8>, KeyTypeId)>>`. */
export const decodeSessionKeys = (argument: string): string => {
  const all = `0x${Buffer.from(Bytes().dec(argument)).toString('hex')}`;
  if (!areWellFormed(all)) return '0x00';
  const entries = keyTypes.map(
    (type) => encodeBytes(getKey(all, type)) + Buffer.from(type).toString('hex'),
  );
  return `0x01${encodeList(entries)}`;
};
