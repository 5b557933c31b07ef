import type { ValidatorConfig } from '../config/config.ts';
import { isDaemon, narrowToKeys, withoutKeys, withoutPublicKeys, type ChainKey } from './keys.ts';
import type { OwnerQuery } from './owners.ts';

/** Which keys a command must claim, and which must be silent on the chain. */

export interface AdmissionRequest {
  readonly config: ValidatorConfig;
  /**
   * - `enrol`: all keys are new.
   * - `change`: only what differs from `stored` is checked.
   * - `restore`: a retired validator comes back. A staged key replaces only a wrong one.
   * - `export`: a retired validator's sealed key leaves the stack.
   * - `use`: a validator in service gives its sealed key to a member.
   * - `adopt`: a validator is in service in a restored table that is about to be adopted.
   */
  readonly purpose: 'enrol' | 'change' | 'restore' | 'export' | 'use' | 'adopt';
  readonly stored?: ValidatorConfig | undefined;
  /** From `explainsSignatures`: the keys that it already has need not be silent. */
  readonly maySignHere?: boolean;
}

export type Purpose = AdmissionRequest['purpose'];

export interface KeyPlan {
  readonly config: ValidatorConfig;
  readonly purpose: Purpose;
  readonly query: OwnerQuery;
  readonly removed: readonly ChainKey[];
  /** The validator, narrowed to the keys that must be silent, or null if there are none. */
  readonly mustBeSilent: ValidatorConfig | null;
  /** The public keys that an enrolled validator gains, and that may have signed elsewhere. */
  readonly joining?: readonly string[];
}

type KeyedConfig = { readonly config: ValidatorConfig; readonly keys: readonly ChainKey[] };

/**
 * `rename`: only the network's name or a daemon's vantages change. The vantages may not have followed
 * yet, so the sealed key is not compared with the chain.
 */
export const classifyChange = (
  old: KeyedConfig,
  { config, keys }: KeyedConfig,
): 'none' | 'rename' | 'keys' => {
  if (config.kmsKey !== old.config.kmsKey || config.chain.kind !== old.config.chain.kind) {
    return 'keys';
  }
  const hasSameCount = old.keys.length === keys.length;
  if (hasSameCount && withoutKeys(keys, old.keys).length === 0) return 'none';
  if (isDaemon(config)) return 'rename';
  return hasSameCount && withoutPublicKeys(keys, old.keys).length === 0 ? 'rename' : 'keys';
};

export const areSameKeys = (a: readonly ChainKey[], b: readonly ChainKey[]): boolean =>
  withoutKeys(a, b).length + withoutKeys(b, a).length === 0;

type KeyChange = Pick<OwnerQuery, 'keys' | 'reclaim'> & { readonly before: readonly ChainKey[] };

export const planChangedKeys = (
  config: ValidatorConfig,
  { before, keys, reclaim, isRotated }: KeyChange & { readonly isRotated: boolean },
): KeyPlan => {
  const added = withoutKeys(keys, before);
  // A key that only moves to a renamed network is the one that the holder signs with, and a daemon's
  // counter shows the holder whatever its key.
  const unseenKeys = isDaemon(config) ? [] : withoutPublicKeys(added, before);
  const silentKeys = isRotated ? keys : unseenKeys;
  return {
    config,
    purpose: 'change',
    query: { validator: config.id, keys: isRotated ? keys : added, isInService: false, reclaim },
    removed: withoutKeys(before, keys),
    mustBeSilent: silentKeys.length === 0 ? null : narrowToKeys(config, silentKeys),
  };
};

export const planAllKeys = (
  { config, purpose, maySignHere }: AdmissionRequest,
  { before, keys, reclaim, isStaged }: KeyChange & { readonly isStaged: boolean },
): KeyPlan => {
  const isInService = purpose === 'use' || purpose === 'adopt';
  return {
    config,
    purpose,
    query: { validator: config.id, keys, isInService, reclaim },
    removed: withoutKeys(before, keys),
    mustBeSilent: maySignHere === true && !isStaged ? null : config,
  };
};

/** Nodes can open the removed keys that are still in a box, so nobody else may own those. */
export const withBoxedKeys = (plan: KeyPlan, boxed: readonly ChainKey[]): KeyPlan => ({
  ...plan,
  query: { ...plan.query, keys: [...plan.query.keys, ...boxed] },
  removed: [...withoutKeys(plan.removed, boxed), ...boxed],
});
