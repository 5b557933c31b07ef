import { logAndReturn } from '../../../adapters/os/failure-log.ts';
import {
  maxHealthConnections,
  type Chains,
  type RoundCache,
} from '../../../chains/queries/index.ts';
import type { DutyResult } from '../../../core/health/reading.ts';
import type { ValidatorHealth } from '../../../core/health/summary.ts';
import { findMonitor } from './read-health.ts';

/**
 * A probe reads only the few blocks that a verdict needs. This reads the others through duty health's
 * queue, so that counting every duty delays no verdict.
 */

/** A minute of the fastest chain, which covers a restart. A longer gap stays uncounted. */
const maxGapBlocks = 150;
/** Fewer blocks are not worth another connection. */
const blocksPerConnection = 5;

type UnreadDuty = Pick<DutyResult, 'kind' | 'at'>;

const isUndecided = ({ done, missed }: DutyResult): boolean => done + missed === 0;

/** What the probes have skipped or left undecided since the last duty that was counted. */
export const listUnreadDuties = (
  { config, record }: ValidatorHealth,
  seen: readonly DutyResult[],
): UnreadDuty[] => {
  const monitor = findMonitor(config);
  if (!monitor?.readBlockDuties || seen.length === 0) return [];
  const kind = monitor.mainDuty;
  const counted = record.duties[kind]?.at ?? 0;
  const heights = seen.filter((duty) => duty.kind === kind).map(({ at }) => at);
  const newest = Math.max(...heights);
  const undecided = seen.filter((duty) => isUndecided(duty) && duty.at > counted);
  const after = Math.max(counted, ...seen.filter(({ isFirst }) => isFirst).map(({ at }) => at));
  if (after === 0 || newest - after > maxGapBlocks) return undecided;
  const skipped: UnreadDuty[] = [];
  for (let at = after + 1; at < newest; at += 1) {
    if (!heights.includes(at)) skipped.push({ kind, at });
  }
  return [...skipped, ...undecided];
};

/** After a failure the next vantage takes over. What none can show stays uncounted. */
export const readDuties = async (
  chains: Chains,
  request: ValidatorHealth & { unread: readonly UnreadDuty[]; round: RoundCache },
  signal: AbortSignal,
): Promise<DutyResult[]> => {
  const { config, record, round } = request;
  const read = findMonitor(config)?.readBlockDuties;
  const unread = [...request.unread];
  const found: DutyResult[] = [];
  for (const { name } of config.vantages) {
    const endpoint = chains.openVantage?.(config, name, signal, round);
    if (!endpoint || !read || record.probe?.vantages[name] === false) continue;
    const failed: UnreadDuty[] = [];
    const readUntilFailure = async (): Promise<void> => {
      for (let duty = unread.shift(); duty; duty = unread.shift()) {
        const duties = await read(config, endpoint, duty).catch(
          logAndReturn(`Counting duties through ${name}`, null),
        );
        if (!duties) {
          failed.push(duty);
          return;
        }
        found.push(...duties);
        unread.push(...duties.filter(isUndecided));
      }
    };
    const length = Math.min(maxHealthConnections, Math.ceil(unread.length / blocksPerConnection));
    await Promise.all(Array.from({ length }, readUntilFailure));
    // The next watcher then finds the same gap.
    signal.throwIfAborted();
    unread.push(...failed);
    if (unread.length === 0) break;
  }
  return found;
};
