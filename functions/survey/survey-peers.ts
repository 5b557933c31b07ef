import { logAndReturn } from '../../adapters/os/failure-log.ts';
import { mapConcurrently } from '../../adapters/os/map-concurrently.ts';
import { listOccupiedNodes } from '../../core/failover/placement/placement.ts';
import {
  combineTotals,
  maxSurveyShards,
  selectShard,
  type ShardTotals,
  type SurveyShard,
  type ShardSummary,
} from '../../core/fleet/survey-shards.ts';
import type { ValidatorId } from '../../core/safety/ids.ts';
import type { Deps } from '../middleware/deps.ts';
import type { PlainMetric } from '../middleware/metrics.ts';
import type { Reading } from '../queries/reading.ts';
import { validatorsPerBatch } from './survey-read.ts';

/**
 * The work that spans the survey's shards. Each shard stores a summary, and the first writes the
 * metrics of the whole fleet from them, so no alarm depends on the number of shards.
 */

type PeerDeps = Pick<Deps, 'records' | 'clock'>;

const surveyEveryMs = 60_000;
/** A quick survey may be followed by one that runs until its timeout. */
const shardSilentMs = 150_000;

export interface Peers {
  readonly summaries: readonly ShardSummary[];
  /** The shards whose summary is old, missing or unreadable. */
  readonly silent: readonly number[];
}

export const readPeers = async (
  { records, clock }: PeerDeps,
  { shard, shards }: SurveyShard,
  signal: AbortSignal,
): Promise<Peers> => {
  const others = [...Array(shards).keys()].filter((other) => other !== shard);
  const summaries = await Promise.all(
    others.map(async (other) => {
      const summary = await records.journal
        .readShardSummary(other, signal)
        .catch(logAndReturn(`Reading the summary of shard ${other}`, undefined));
      // Before SurveyShards changed, that shard had other validators.
      return summary?.shards === shards ? summary : undefined;
    }),
  );
  const oldestMs = clock.epochMs() - shardSilentMs;
  return {
    summaries: summaries.filter((summary) => summary !== undefined),
    silent: others.filter((_, index) => (summaries[index]?.atMs ?? -Infinity) < oldestMs),
  };
};

export const formatSilentShards = ({ silent }: Peers): string =>
  silent.length === 0 ? '' : `Silent shards: ${silent.join(', ')}. `;

export const storeSummary = async (
  { records, clock }: PeerDeps,
  options: { position: SurveyShard; totals: ShardTotals; readings: readonly Reading[] },
  signal: AbortSignal,
): Promise<void> => {
  const { shard, shards } = options.position;
  if (shards === 1) return;
  const occupied = options.readings.flatMap(({ config, lease }) =>
    config ? listOccupiedNodes(config, lease) : [],
  );
  const held: ShardSummary['held'] = {};
  for (const node of occupied) held[node] = (held[node] ?? 0) + 1;
  const summary = { atMs: clock.epochMs(), shards, totals: options.totals, held };
  await records.journal.writeShardSummary(shard, summary, signal);
};

export const emitTotals = (
  metrics: Deps['metrics'],
  { position, totals, peers }: { position: SurveyShard; totals: ShardTotals; peers: Peers },
): void => {
  if (position.shard !== 0) {
    // This alarm must neither wait for the first shard nor depend on it.
    if (totals['TwoSigners']) metrics.add('TwoSigners', totals['TwoSigners']);
    return;
  }
  const others = peers.summaries.map((summary) => summary.totals);
  const combined = combineTotals(totals, others, { hasSilentShard: peers.silent.length > 0 });
  for (const [name, value] of Object.entries(combined)) {
    metrics.add(name as PlainMetric, value, { keepZero: position.shards > 1 });
  }
};

/**
 * `baton apply` of an earlier release does not record who shares a machine. A shard compares its
 * validators with a different sixteenth of the fleet each minute, so every pair meets in turn.
 */
export const recordNeighbours = async (
  { records, clock }: PeerDeps,
  options: { fleet: readonly ValidatorId[]; readings: readonly Reading[]; position: SurveyShard },
  signal: AbortSignal,
): Promise<void> => {
  const { fleet, readings, position } = options;
  const part = Math.floor(clock.epochMs() / surveyEveryMs) % maxSurveyShards;
  const isOwnPart = part % position.shards === position.shard;
  const others = await mapConcurrently(
    isOwnPart ? [] : selectShard(fleet, { shard: part, shards: maxSurveyShards }),
    validatorsPerBatch,
    (id) =>
      records
        .readConfig(id, signal)
        .catch(logAndReturn(`Reading the configuration of ${id}`, undefined)),
  );
  const configs = [...readings, ...others].flatMap((entry) => entry?.config ?? []);
  await records.machines.addNeighbours(configs, signal);
};
