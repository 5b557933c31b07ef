import * as z from 'zod';
import { hashJson } from '../canonical.ts';

/** Divides the fleet among the surveys that run side by side. */

/**
 * The fleet's notes are sharded over sixteen items, because one write per validator would cost
 * several times as much.
 */
export const getNoteShard = (validator: string): string => hashJson(validator).charAt(0);

/** What one shard of the survey stores for the others. */
export const shardSummary = z.object({
  atMs: z.number(),
  /** How many shards there were. */
  shards: z.number(),
  /** Keyed by metric name. A metric that could not be computed is left out. */
  totals: z.record(z.string(), z.number()),
  /** How many of its validators take up a place on each node. */
  held: z.record(z.string(), z.number()),
});
export type ShardSummary = z.infer<typeof shardSummary>;

/** The allowed values of SurveyShards. Each divides the sixteen items of notes evenly. */
export const surveyShardCounts = [1, 2, 4, 8, 16] as const;
export const maxSurveyShards = 16;

/** The size that `npm run bench:survey` measures. */
export const validatorsPerSurveyShard = 1_000;

/** @param validators those with and without nodes. */
export const adviseSurveyShards = (validators: number): number =>
  surveyShardCounts.find((shards) => validators <= shards * validatorsPerSurveyShard) ??
  maxSurveyShards;

export interface SurveyShard {
  readonly shard: number;
  readonly shards: number;
}

/** A shard owns whole items of notes, so no two shards write the same item. */
export const selectShard = <Id extends string>(
  validators: readonly Id[],
  { shard, shards }: SurveyShard,
): Id[] => validators.filter((id) => Number.parseInt(getNoteShard(id), 16) % shards === shard);

/** The items of notes that this shard owns, and that none of its validators is stored in. */
export const listVacantNoteShards = (
  validators: readonly string[],
  { shard, shards }: SurveyShard,
): string[] => {
  const used = new Set(validators.map(getNoteShard));
  return [...Array(maxSurveyShards).keys()]
    .filter((index) => index % shards === shard)
    .map((index) => index.toString(16))
    .filter((name) => !used.has(name));
};

export type ShardTotals = ShardSummary['totals'];

/** The worst shard stands for the fleet in these metrics. The others are counts, which add up. */
const worstCaseMetrics = /(Seconds|Hours|Days)$|^TableUnsafe$/;

/**
 * The metrics of the whole fleet. A metric that one shard could not compute is left out.
 * @param others includes the last totals of a silent shard, so that its silence clears no alarm.
 */
export const combineTotals = (
  own: ShardTotals,
  others: readonly ShardTotals[],
  { hasSilentShard }: { readonly hasSilentShard: boolean },
): ShardTotals => {
  const all = [own, ...others];
  const combined: ShardTotals = {};
  for (const name of Object.keys(own)) {
    const values = all.flatMap((totals) => totals[name] ?? []);
    if (values.length < all.length) continue;
    combined[name] = worstCaseMetrics.test(name)
      ? Math.max(...values)
      : values.reduce((sum, value) => sum + value);
  }
  const { SurveyDone: done, Validators: validators = 0, ValidatorsPaused: paused } = combined;
  const isComplete = !hasSilentShard && done === all.length;
  return {
    ...combined,
    SurveyDone: Number(isComplete),
    FleetPaused: Number(isComplete && validators > 0 && paused === validators),
  };
};
