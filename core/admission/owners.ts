import type { ValidatorConfig } from '../config/config.ts';
import { BatonError } from '../errors.ts';
import type { ValidatorId } from '../safety/ids.ts';
import { isEnded, type Lease } from '../safety/lease.ts';
import type { NodeReport } from '../safety/report.ts';
import {
  describeKeys,
  formatMergeCommand,
  hasKeySet,
  withoutPublicKeys,
  type ChainKey,
} from './keys.ts';

/**
 * Which other validators of this stack have a key, and whether they can still sign with it. Silence
 * on the chain plays no part here: only a fence frees a key.
 */

/** Validators by key name: those that list the key, and those that did before their last change. */
export interface KeyIndex {
  readonly current: ReadonlyMap<string, readonly ValidatorId[]>;
  readonly previous: ReadonlyMap<string, readonly ValidatorId[]>;
}

export interface OwnerQuery {
  readonly validator: ValidatorId;
  readonly keys: readonly ChainKey[];
  /** The validator is in service with these keys, so any export by another id happened earlier. */
  readonly isInService: boolean;
  /** Exported validators whose key, the operator states, has come back. */
  readonly reclaim: readonly string[];
}

export interface ContestedKey extends ChainKey {
  readonly claim: { validator: ValidatorId | null; dropped?: true | undefined } | undefined;
}

/** The keys of a query that the validator `id` has, or had. */
export interface Conflict {
  readonly query: OwnerQuery;
  readonly id: ValidatorId;
  readonly keys: readonly ContestedKey[];
}

export const groupByOwner = (
  index: KeyIndex,
  query: OwnerQuery,
  keys: readonly ContestedKey[],
): Map<ValidatorId, ContestedKey[]> => {
  const byOwner = new Map<ValidatorId, ContestedKey[]>();
  for (const key of keys) {
    const claimant = key.claim?.validator;
    // Earlier releases dropped keys without leaving a claim.
    const recorded = claimant ? [claimant] : (index.previous.get(key.name) ?? []);
    for (const id of new Set([...(index.current.get(key.name) ?? []), ...recorded])) {
      if (id !== query.validator) byOwner.set(id, [...(byOwner.get(id) ?? []), key]);
    }
  }
  return byOwner;
};

export const keyInUse = ({ query, keys }: Conflict, reason: string, fix: string): BatonError =>
  new BatonError('KeyInUse', `${query.validator}: ${describeKeys(keys)} ${reason}`, {
    field: `${query.validator}.chain`,
    fix,
  });

export const claimUnfinished = (conflict: Conflict, owner?: ValidatorConfig): BatonError =>
  keyInUse(
    conflict,
    `is claimed for ${conflict.id} by an apply that is running or was interrupted`,
    owner?.custody === 'gate'
      ? 'Finish that apply first. To free the key afterwards, follow docs/advanced.md#leave-active-active.'
      : `Finish that apply first. To free the key afterwards: baton retire ${conflict.id} --stop`,
  );

const stillBoxed = (conflict: Conflict, renewal: string): BatonError =>
  keyInUse(
    conflict,
    `was removed from ${conflict.id}, but is sealed together with keys that its nodes still receive`,
    `Seal the remaining keys without it: ${formatMergeCommand(conflict.id)}${renewal}`,
  );

/**
 * Whether the owner's configuration lists one of the keys, is about to, or no longer does. `boxed`:
 * it no longer does, but the key is still in one of its boxes.
 */
export type Hold = 'listed' | 'claimed' | 'boxed' | 'dropped';

export const getHold = (
  { id, keys }: Conflict,
  listed: readonly ChainKey[],
  boxed: readonly ChainKey[],
): Hold | 'none' => {
  if (withoutPublicKeys(keys, listed).length < keys.length) return 'listed';
  if (withoutPublicKeys(keys, boxed).length < keys.length) return 'boxed';
  if (keys.some(({ claim }) => claim?.validator === id && !claim.dropped)) return 'claimed';
  // A daemon that is now watched through another counter has no hold on its old one.
  return keys.every(({ publicKey }) => publicKey === null) ? 'none' : 'dropped';
};

/** For an owner that was exported to the stack `to`. */
export const requireReclaimed = (conflict: Conflict, hold: Hold, to: string | undefined): void => {
  const { query, id, keys } = conflict;
  const isReclaimed =
    query.reclaim.includes(id) ||
    keys.every(({ claim }) => ![undefined, null, id].includes(claim?.validator));
  const wasExported = hold === 'listed' || hold === 'boxed';
  if (!wasExported || query.isInService || isReclaimed) return;
  throw keyInUse(
    conflict,
    `was exported as ${id} to ${to}, and that stack can still use it`,
    `End it there first: baton retire ${id} --stop. Then add --reclaim ${id} to baton apply here.`,
  );
};

/** For an owner whose arbiter is open. Only the lanes of dropped keys may be closed under it. */
export const requireClosableLanes = (
  conflict: Conflict,
  hold: Hold,
  owner: ValidatorConfig,
): void => {
  if (hold === 'dropped' && hasKeySet(owner)) return;
  if (hold === 'boxed') throw stillBoxed(conflict, '');
  throw keyInUse(
    conflict,
    `belongs to ${conflict.id}, whose arbiter is open`,
    hasKeySet(owner)
      ? `Remove the key from the publicKeys of ${conflict.id}, and apply that first. To move all of its keys, follow docs/advanced.md#leave-active-active.`
      : `Keep the id ${conflict.id}, or follow docs/advanced.md#leave-active-active.`,
  );
};

type SealedKey = { readonly publicKey?: string | undefined };

export const isExpectedKey = ({ publicKey }: SealedKey, expected: string | null): boolean =>
  publicKey !== undefined && (expected === null || publicKey === expected);

/** A guard reports a term as armed only after it has closed the gate for the previous term. */
export const hasOpened = (lease: Lease, holder?: NodeReport): boolean =>
  holder?.armedTerm === lease.releasedTerm;

/** For an owner whose holder may have the keys. @returns its retirement. */
export const requireEnded = <Retirement extends object>(
  conflict: Conflict,
  hold: Hold,
  retired: Retirement | undefined,
  lease: Lease,
): Retirement => {
  const { id } = conflict;
  if (retired) {
    if (isEnded(lease)) return retired;
    throw keyInUse(
      conflict,
      `belongs to the retired validator ${id}, whose last holder can still sign`,
      `Fence it and end its lease: baton retire ${id} --stop`,
    );
  }
  if (hold === 'boxed') throw stillBoxed(conflict, `, then: baton switchover ${id} --in-place`);
  if (hold === 'dropped') {
    throw keyInUse(
      conflict,
      `was removed from ${id}, but its holder may still have it`,
      `Begin a term with the new sealed key: baton switchover ${id} --in-place`,
    );
  }
  if (hold === 'claimed') throw claimUnfinished(conflict);
  throw keyInUse(
    conflict,
    `belongs to ${id}, and two validators with one key would both sign`,
    `Keep the id ${id}. To rename it, end it first: baton retire ${id} --stop`,
  );
};
