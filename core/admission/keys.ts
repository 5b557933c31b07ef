import type { ValidatorConfig } from '../config/config.ts';
import { formatList, shortenKey } from '../format.ts';
import { keyFields, type KeyFields } from '../safety/term-keys.ts';

/** The keys of a validator, as the admission check compares them. */

export interface ChainKey {
  /** Identifies the key in a claim: the kind of chain, the network and the key. */
  readonly name: string;
  /** The public key or account alone. Null for a daemon's counter. */
  readonly publicKey: string | null;
}

export const isDaemon = ({ chain }: ValidatorConfig): boolean => chain.kind === 'systemd';

/**
 * A daemon has no public key in its configuration. Two validators that are watched through the same
 * counter are the same signer, so the counter takes the place of the key. If `seal` could parse the
 * key file, its public key counts too.
 */
export const listDaemonKeys = (
  { chain, vantages }: ValidatorConfig,
  publicKey?: string,
): ChainKey[] => {
  const counter = `${String(chain['progressPath'])}#${String(chain['progressPointer'])}`;
  const urls = new Set(vantages.map(({ url }) => url.replace(/\/+$/, '')));
  return [
    ...(publicKey === undefined ? [] : [{ name: `${chain.kind} ${publicKey}`, publicKey }]),
    ...[...urls].map((url) => ({ name: `${chain.kind} ${url}${counter}`, publicKey: null })),
  ];
};

/** @param keys as the chain lists them: the network, a space and the key. */
export const toChainKeys = ({ chain }: ValidatorConfig, keys: readonly string[]): ChainKey[] =>
  keys.map((key) => ({
    name: `${chain.kind} ${key}`,
    publicKey: key.slice(key.lastIndexOf(' ') + 1),
  }));

/** The keys that `others` lacks on the same network. */
export const withoutKeys = (keys: readonly ChainKey[], others: readonly ChainKey[]): ChainKey[] => {
  const known = new Set(others.map(({ name }) => name));
  return keys.filter(({ name }) => !known.has(name));
};

/** The keys that `others` lacks on every network. */
export const withoutPublicKeys = (
  keys: readonly ChainKey[],
  others: readonly ChainKey[],
): ChainKey[] => {
  const known = new Set(others.map(({ name, publicKey }) => publicKey ?? name));
  return keys.filter(({ name, publicKey }) => !known.has(publicKey ?? name));
};

/** For messages. A counter's URL may hold a secret, so it is never shown. */
export const describeKeys = ([first, ...rest]: readonly ChainKey[]): string => {
  if (!first?.publicKey) return 'the signer (same vantage, progressPath and progressPointer)';
  return rest.length === 0
    ? `the key ${first.publicKey}`
    : `the key ${first.publicKey} (and ${rest.length} more)`;
};

export const formatKeys = (publicKeys: readonly string[]): string =>
  formatList(publicKeys.map(shortenKey));

/** Empty for a configuration that names only an account, whose key the chain knows. */
export const listNamedKeys = (fields: KeyFields | ValidatorConfig['chain']): string[] => {
  const { publicKeys, publicKey, identity } = keyFields.parse(fields);
  return publicKeys ?? [publicKey, identity].filter((key) => key !== undefined);
};

/** Whether the validator has several keys that sign, and can be fenced, independently. */
export const hasKeySet = ({ chain }: ValidatorConfig): boolean => 'publicKeys' in chain;

/** The validator as if it had only these keys. */
export const narrowToKeys = (
  config: ValidatorConfig,
  keys: readonly ChainKey[],
): ValidatorConfig =>
  hasKeySet(config)
    ? { ...config, chain: { ...config.chain, publicKeys: keys.map(({ publicKey }) => publicKey) } }
    : config;

/** Seals a set of keys again from its recovery copies, in one box and without removed keys. */
export const formatMergeCommand = (validator: string): string =>
  `baton seal ${validator} --key-file FOLDER_OF_RECOVERY_COPIES --identity FILE --replace`;
