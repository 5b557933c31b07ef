import { seed } from '../enrolment.ts';
import { derivePublicKey } from '../node/guard-run.ts';

/** The operator's validator keys, which are well-known test keys. */

export interface Key {
  readonly name: string;
  readonly publicKey: string;
  /** The only stack in which its plaintext is sealed. Baton cannot see a copy in another one. */
  readonly home: string;
  /** Its priv_validator_key.json. */
  readonly text: string;
}

const createKey = (name: string, secret: Buffer, home: string): Key => {
  const publicKey = derivePublicKey(secret);
  const value = Buffer.concat([secret, Buffer.from(publicKey, 'base64')]).toString('base64');
  const text = JSON.stringify({ priv_key: { type: 'tendermint/PrivKeyEd25519', value } });
  return { name, publicKey, home, text };
};

/** The key that signs when a run begins. */
export const firstKey = createKey('key-a', seed, 'old');
export const keys: readonly Key[] = [
  firstKey,
  createKey('key-b', Buffer.alloc(32, 4), 'old'),
  createKey('key-c', Buffer.alloc(32, 5), 'new'),
];

export const keyName = (publicKey: string): string =>
  keys.find((key) => key.publicKey === publicKey)?.name ?? publicKey;
