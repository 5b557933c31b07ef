import { KeyClaims, type KeyClaim } from '../../../adapters/aws/stores/key-claims.ts';
import { isExported, type Retirement } from '../../../adapters/aws/stores/past-configs.ts';
import { getChain } from '../../../chains/registry.ts';
import { hashJson } from '../../../core/canonical.ts';
import type { ValidatorConfig } from '../../../core/config/config.ts';
import { BatonError } from '../../../core/errors.ts';
import type { ValidatorId } from '../../../core/safety/ids.ts';
import { isEnded, type Lease } from '../../../core/safety/lease.ts';
import { durationMs } from '../../../core/safety/time.ts';
import type { Watermark } from '../../../core/safety/watermark.ts';
import { readAllVotes } from '../../../functions/queries/recorded-votes.ts';
import { mapAll } from '../../../adapters/os/map-concurrently.ts';
import { requireAdoptedTable } from '../adopted-table.ts';
import { closeLanes, readArbiter } from '../arbiter-lanes.ts';
import type { Context } from '../context.ts';
import { requireRemovable } from './handed-over.ts';
import {
  describeKeys,
  hasKeySet,
  isDaemon,
  listKeys,
  narrowToKeys,
  withoutPublicKeys,
  type ChainKey,
} from './keys.ts';

/**
 * Which other validators of this stack have a key, and whether they can still sign with it. Silence
 * on the chain plays no part here: only a fence frees a key.
 */

export type OwnerContext = Pick<
  Context,
  'table' | 'records' | 'lease' | 'arbiter' | 'clock' | 'tableCheck'
>;

export const maxConcurrentRequests = 20;
const readMs = durationMs(10_000);

/** Validators by key name: those that list the key, and those that did before their last change. */
export interface KeyIndex {
  readonly current: ReadonlyMap<string, readonly ValidatorId[]>;
  readonly previous: ReadonlyMap<string, readonly ValidatorId[]>;
}

export interface ClaimedKey extends ChainKey {
  readonly claim: KeyClaim | undefined;
}

export interface OwnerQuery {
  readonly validator: ValidatorId;
  readonly keys: readonly ChainKey[];
  /** The validator is in service with these keys, so any export by another id happened earlier. */
  readonly isInService: boolean;
  /** Exported validators whose key, the operator states, has come back. */
  readonly reclaim: readonly string[];
}

/** Shuts a former owner out permanently. @returns what it may have signed. */
export type Takeover = () => Promise<readonly (Watermark | undefined)[]>;

interface Owner {
  readonly config: ValidatorConfig;
  readonly retired: Retirement | undefined;
  readonly keys: readonly ChainKey[];
}

const readOwner = async (
  { records }: OwnerContext,
  id: ValidatorId,
): Promise<Owner | undefined> => {
  const stored = await records.readConfig(id);
  const retired = stored ? undefined : await records.past.retirement(id);
  const config = (stored ?? retired)?.config;
  if (!config) return undefined;
  const vault = isDaemon(config) ? await records.readVault(id) : undefined;
  return { config, retired, keys: listKeys(config, vault) };
};

export const indexKeys = async (context: OwnerContext): Promise<KeyIndex> => {
  const current = new Map<string, ValidatorId[]>();
  const previous = new Map<string, ValidatorId[]>();
  const add = (index: typeof current, id: ValidatorId, keys: readonly ChainKey[]): void => {
    for (const { name } of keys) index.set(name, [...(index.get(name) ?? []), id]);
  };
  const ids = await new KeyClaims(context.table).listValidators();
  await mapAll(ids, maxConcurrentRequests, async (id) => {
    const owner = await readOwner(context, id);
    if (!owner) {
      throw new BatonError('PlanChanged', `somebody is changing ${id}; nothing was written`, {
        fix: 'Run the same command again.',
      });
    }
    add(current, id, owner.keys);
    const before = await context.records.past.readPrevious(id, hashJson(owner.config));
    if (before) add(previous, id, listKeys(before));
  });
  return { current, previous };
};

export const readClaims = (
  { table }: OwnerContext,
  keys: readonly ChainKey[],
): Promise<ClaimedKey[]> => {
  const claims = new KeyClaims(table);
  return mapAll(keys, maxConcurrentRequests, async (key) => ({
    ...key,
    claim: await claims.read(key.name),
  }));
};

/** Whether the holder has opened a sealed key that no longer contains the dropped keys. */
const holderHasNewKey = async (
  { records }: OwnerContext,
  config: ValidatorConfig,
  lease: Lease,
): Promise<boolean> => {
  const vault = await records.readVault(config.id);
  const expected = getChain(config).getPublicKey(config.chain);
  if (vault?.publicKey === undefined || (expected !== null && vault.publicKey !== expected)) {
    return false;
  }
  // A guard reports a term as armed only after it has closed the gate for the previous term.
  const report = await records.readReport(config.id, lease.holder);
  return lease.sealed?.box === vault.box && report?.armedTerm === lease.releasedTerm;
};

/** @throws BatonError KeyInUse unless the owner can never again sign with these keys. */
const requireFenced = async (
  context: OwnerContext,
  query: OwnerQuery,
  id: ValidatorId,
  keys: readonly ClaimedKey[],
): Promise<Takeover> => {
  const inUse = (reason: string, fix: string): BatonError =>
    new BatonError('KeyInUse', `${query.validator}: ${describeKeys(keys)} ${reason}`, {
      field: `${query.validator}.chain`,
      fix,
    });
  const unfinished = inUse(
    `is claimed for ${id} by an apply that is running or was interrupted`,
    `Finish that apply first. To free the key afterwards: baton retire ${id} --stop`,
  );
  const owner = await readOwner(context, id);
  if (!owner) throw unfinished;
  const { config, retired } = owner;

  const isListed = withoutPublicKeys(keys, owner.keys).length < keys.length;
  const isDropped =
    !isListed && keys.every(({ claim }) => claim?.validator !== id || claim.dropped);
  // A daemon that is now watched through another counter has no hold on its old one.
  if (isDropped && keys.every(({ publicKey }) => publicKey === null)) return async () => [];

  const isReclaimed =
    query.reclaim.includes(id) ||
    keys.every(({ claim }) => ![undefined, null, id].includes(claim?.validator));
  if (isListed && isExported(retired) && !query.isInService && !isReclaimed) {
    throw inUse(
      `was exported as ${id} to ${retired?.carriedTo}, and that stack can still use it`,
      `End it there first: baton retire ${id} --stop. Then add --reclaim ${id} to baton apply here.`,
    );
  }

  if (config.custody === 'gate') {
    const narrowed = narrowToKeys(config, keys);
    const arbiter = await readArbiter(context, narrowed);
    if (arbiter?.phase === 'closed') return async () => [arbiter.watermark];
    if (!arbiter) throw unfinished;
    if (isDropped && hasKeySet(config)) {
      await requireAdoptedTable(context, config);
      return async () => [(await closeLanes(context, narrowed)).watermark];
    }
    throw inUse(
      `belongs to ${id}, whose arbiter is open`,
      `Keep the id ${id}, or end its signing first: baton gate close ${id}`,
    );
  }

  const lease = await context.lease.read(id);
  if (!lease) throw unfinished;
  const readSigned: Takeover = async () => [
    lease.watermark,
    ...(await readAllVotes(context, { config, lease }, context.clock.timeout(readMs))),
  ];
  if (isDropped && (await holderHasNewKey(context, config, lease))) return readSigned;
  if (retired && isEnded(lease)) {
    // A hand-back may have given the key to one of its nodes.
    if (retired.carriedTo === undefined) await requireRemovable(context, config, { isGone: true });
    return async () => {
      const isPermanent =
        retired.carriedTo !== undefined ||
        (await context.records.past.markCarried(retired, query.validator));
      if (!isPermanent) {
        throw inUse(
          `belongs to ${id}, which somebody changed in the meantime`,
          `baton status ${id}`,
        );
      }
      return readSigned();
    };
  }
  if (retired) {
    throw inUse(
      `belongs to the retired validator ${id}, whose last holder can still sign`,
      `Fence it and end its lease: baton retire ${id} --stop`,
    );
  }
  if (isDropped) {
    throw inUse(
      `was removed from ${id}, but its holder may still have it`,
      `Begin a term with the new sealed key: baton switchover ${id}`,
    );
  }
  if (!isListed) throw unfinished;
  throw inUse(
    `belongs to ${id}, and two validators with one key would both sign`,
    `Keep the id ${id}. To rename it, end it first: baton retire ${id} --stop`,
  );
};

/**
 * Reads only.
 * @returns the claims as they were read, and a takeover for each former owner.
 * @throws BatonError KeyInUse.
 */
export const requireNoOtherOwner = async (
  context: OwnerContext,
  index: KeyIndex,
  query: OwnerQuery,
): Promise<{ keys: ClaimedKey[]; takeovers: Takeover[] }> => {
  const keys = await readClaims(context, query.keys);
  const byOwner = new Map<ValidatorId, ClaimedKey[]>();
  for (const key of keys) {
    const claimant = key.claim?.validator;
    // Earlier releases dropped keys without leaving a claim.
    const recorded = claimant ? [claimant] : (index.previous.get(key.name) ?? []);
    for (const id of new Set([...(index.current.get(key.name) ?? []), ...recorded])) {
      if (id !== query.validator) byOwner.set(id, [...(byOwner.get(id) ?? []), key]);
    }
  }
  const takeovers: Takeover[] = [];
  for (const [id, owned] of byOwner) takeovers.push(await requireFenced(context, query, id, owned));
  return { keys, takeovers };
};
