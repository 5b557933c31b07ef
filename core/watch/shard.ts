import * as z from 'zod';
import { hashJson } from '../canonical.ts';
import type { ValidatorConfig } from '../config/config.ts';
import type { ValidatorId } from '../safety/ids.ts';
import { durationMs } from '../safety/time.ts';

/**
 * Assigns validators to watchers. Validators that send the same queries to the same vantages form a
 * group, because one query then serves them all. Every watcher computes the same plan from the same
 * fleet. It guarantees:
 *
 * - Exactly one live watcher probes each validator.
 * - While all watchers are alive, their loads differ by at most the weight of one group.
 * - Each group has a fixed order of watchers, and the first live one probes it. So only a failed
 * watcher's groups move, and they move back when it returns. Watchers that disagree about who is
 * alive leave no validator out, because the first live watcher takes it in every view.
 *
 * Watchers whose plans differ also divide the fleet by name, which needs no plan.
 */

/**
 * A new watcher observes its peers for two rounds before it takes over its shard. The previous
 * watcher continues meanwhile.
 */
export const observePeersMs = durationMs(10_000);

/** This watcher's index, from 0, and the number of watchers. The default is a single watcher. */
export const shardFields = {
  shard: z.number().int().min(0).max(99).optional(),
  shards: z.number().int().min(1).max(100).optional(),
};
export const isValidShard = ({
  shard = 0,
  shards = 1,
}: {
  readonly shard?: number | undefined;
  readonly shards?: number | undefined;
}): boolean => shard < shards;

/**
 * FNV-1a, followed by MurmurHash3's finalizer. Without that, names that differ in one letter would
 * have similar scores.
 */
const hashScore = (text: string): number => {
  let hash = 0x811c9dc5;
  for (let index = 0; index < text.length; index += 1) {
    hash = Math.imul(hash ^ text.charCodeAt(index), 0x01000193);
  }
  hash = Math.imul(hash ^ (hash >>> 16), 0x85ebca6b);
  hash = Math.imul(hash ^ (hash >>> 13), 0xc2b2ae35);
  return (hash ^ (hash >>> 16)) >>> 0;
};

/**
 * The live watcher with the highest score for this name (rendezvous hashing), or null if none is
 * alive. Scores never tie, because each step of the hash is injective.
 */
export const pickShard = (name: ValidatorId, live: readonly number[]): number | null => {
  const scored = live.map((shard) => ({ shard, score: hashScore(`${shard}#${name}`) }));
  return scored.toSorted((a, b) => b.score - a.score)[0]?.shard ?? null;
};

/**
 * Validators with the same key can share responses: the kind of chain, and the names and URLs of
 * the vantages.
 */
export const getShardKey = ({
  chain,
  vantages,
}: { readonly chain: { readonly kind: string } } & Pick<ValidatorConfig, 'vantages'>): string =>
  JSON.stringify([
    chain.kind,
    ...vantages.map(({ name, url }) => JSON.stringify([name, url])).sort(),
  ]);

/** A validator of the fleet. `shardKey` is null if it is unknown. */
export interface ShardMember {
  readonly validator: ValidatorId;
  readonly shardKey: string | null;
}

const maxGroupSize = 100;
/** A group's queries take as long as probing this many validators from shared responses. */
const groupOverhead = 20;

interface ShardGroup {
  readonly members: ValidatorId[];
  readonly weight: number;
}

/**
 * Follows the order of the fleet, to which new validators are appended, so adding one leaves every
 * full group unchanged.
 */
const buildGroups = (fleet: readonly ShardMember[]): ShardGroup[] => {
  const groups: ValidatorId[][] = [];
  const open = new Map<string | null, ValidatorId[]>();
  for (const { validator, shardKey } of fleet) {
    const known = open.get(shardKey);
    if (known !== undefined && known.length < maxGroupSize) known.push(validator);
    else {
      const group = [validator];
      groups.push(group);
      if (shardKey !== null) open.set(shardKey, group);
    }
  }
  return groups.map((members) => ({ members, weight: members.length + groupOverhead }));
};

export interface ShardPlan {
  /** Watchers with the same digest divide the fleet in the same way. */
  readonly digest: string;
  /**
   * Each validator's group, named after its first member, and the watcher that probes it while that
   * watcher is alive.
   */
  readonly assignments: ReadonlyMap<
    ValidatorId,
    { readonly group: ValidatorId; readonly home: number }
  >;
}

/** Assigns the heaviest group first, each to the least loaded watcher. */
export const planShards = (fleet: readonly ShardMember[], shards: number): ShardPlan => {
  const loads = Array.from({ length: shards }, () => 0);
  const assignments = new Map<
    ValidatorId,
    { readonly group: ValidatorId; readonly home: number }
  >();
  for (const { members, weight } of buildGroups(fleet).toSorted((a, b) => b.weight - a.weight)) {
    const home = loads.indexOf(Math.min(...loads));
    loads[home] = (loads[home] ?? 0) + weight;
    const [group] = members as [ValidatorId, ...ValidatorId[]];
    for (const member of members) assignments.set(member, { group, home });
  }
  return {
    digest: hashJson([
      shards,
      ...[...assignments].map(([validator, { group, home }]) => [validator, group, home]),
    ]).slice(0, 16),
    assignments,
  };
};

/** The live watcher that the plan assigns to this validator, or null if none is alive. */
export const plannedShard = (
  { assignments }: ShardPlan,
  validator: ValidatorId,
  live: readonly number[],
): number | null => {
  const assignment = assignments.get(validator);
  return assignment && live.includes(assignment.home)
    ? assignment.home
    : pickShard(assignment?.group ?? validator, live);
};

/** The name under which a watcher's rounds are counted. */
export const watcherName = (vantage: string, shard: number): string =>
  shard === 0 ? vantage : `${vantage}#${shard}`;

export const canaryWatcher = (vantage: string): string => `${vantage}#canary`;

/**
 * What later releases of the stack have gained, in that order: `health` is duty health, validators
 * without nodes and placement, and `batches` is keys that were sealed separately.
 */
const stackFeatures = ['health', 'batches'] as const;
export type StackFeature = (typeof stackFeatures)[number];

/** A watcher of an earlier release overwrites the `owner`, so it stays true after a rollback. */
export const formatWatcherOwner = (id: string): string => [...stackFeatures, id].join('-');

export const hasStackFeature = (owner: string, feature: StackFeature): boolean =>
  owner.split('-').includes(feature);

export const homeVantage = 'home';
