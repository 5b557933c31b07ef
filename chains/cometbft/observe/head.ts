import { logAndReturn } from '../../../adapters/os/failure-log.ts';
import { hasNodes, type MonitoredConfig } from '../../../core/config/config.ts';
import type { PreviousProbe, ProbeMemory } from '../../interface/probe.ts';
import { noCache, type Endpoint } from '../../shared/rpc/round-cache.ts';
import type { Commit } from '../protocol/commit.ts';
import { getIdentity } from '../protocol/identity.ts';
import { peekCommit, readStatus } from './vantage-rpc.ts';

/**
 * Finds the head. Where a block takes a little longer than the interval between probes, the head has
 * advanced by one block or none. The commit of the previous head shows which, because it becomes
 * canonical with the next block, and the probe needs it anyway. That saves the request to `/status`.
 * A failover never rests on this inference.
 *
 * The probe's memory keeps:
 *
 * - `blockMs`, `finalMs`: the latest interval between blocks, and the time of the final commit.
 * - `inferred`: how many heads in a row are only a lower bound.
 * - `staleAt`: the height at which the vantage served an outdated commit, as a cache does.
 */

const maxInferred = 10;
const distrustBlocks = 10_000;

export interface Head {
  readonly head: number;
  /** Absent if the head was inferred. */
  readonly headTimeMs?: number | null;
}

const mayInfer = (config: MonitoredConfig, endpoint: Endpoint): boolean =>
  !hasNodes(config) && endpoint.cache !== noCache;

/** A probe that finds the head unchanged has confirmed it. */
const countInferred = ({ stillMs, counts }: ProbeMemory): number =>
  stillMs > 0 ? 0 : (counts?.['inferred'] ?? 0);

const isOneBlockDue = ({ timing }: MonitoredConfig, { memory, agoMs }: PreviousProbe): boolean => {
  const { blockMs = 0, staleAt } = memory.counts ?? {};
  return (
    staleAt === undefined &&
    countInferred(memory) < maxInferred &&
    Math.max(timing.probeMs, agoMs, memory.stillMs) <= blockMs &&
    // On a slower chain most probes find nothing new, and `/status` is much smaller than a commit.
    blockMs <= 2 * timing.probeMs
  );
};

/** @throws Error unless the vantage follows this chain. */
export const followHead = async (
  config: MonitoredConfig,
  endpoint: Endpoint,
  previous: PreviousProbe | null,
): Promise<Head> => {
  const { chainId } = getIdentity(config);
  const known = previous?.memory.head;
  if (known && mayInfer(config, endpoint) && isOneBlockDue(config, previous)) {
    const commit = await peekCommit(endpoint, known).catch(
      logAndReturn("Reading the head's commit", null),
    );
    if (commit?.chainId === chainId) {
      if (commit.isCanonical) return { head: known + 1 };
      if (commit.isCanonical === false && previous.memory.stillMs === 0) return { head: known };
    }
  }
  return readStatus(endpoint, chainId);
};

interface Advance {
  readonly head: Head;
  /** The new commits, oldest first. */
  readonly commits: readonly Commit[];
  readonly memory: ProbeMemory | undefined;
}

/** The latest interval between two blocks, or 0 if it is unknown. */
export const getBlockMs = ({ head: { headTimeMs }, commits, memory }: Advance): number => {
  const finalMs = commits.at(-1)?.timeMs;
  const [fromMs, toMs] =
    headTimeMs === undefined ? [memory?.counts?.['finalMs'], finalMs] : [finalMs, headTimeMs];
  return fromMs && toMs ? toMs - fromMs : 0;
};

/** For the probe's memory, after the head has advanced. */
export const rememberPace = (
  config: MonitoredConfig,
  endpoint: Endpoint,
  advance: Advance,
): Record<string, number> => {
  const { head, commits, memory } = advance;
  const final = commits.at(-1);
  if (!mayInfer(config, endpoint) || !final?.timeMs || final.isCanonical === undefined) return {};
  const staleAt =
    commits.find(({ isCanonical }) => !isCanonical)?.height ?? memory?.counts?.['staleAt'];
  if (staleAt !== undefined && final.height - staleAt < distrustBlocks) return { staleAt };
  const blockMs = getBlockMs(advance);
  if (blockMs < config.timing.probeMs) return {};
  const inferred = memory && head.headTimeMs === undefined ? countInferred(memory) + 1 : 0;
  return { blockMs, finalMs: final.timeMs, inferred };
};

/** After a failed probe, any number of blocks may have passed. */
export const forgetPace = (
  counts: Readonly<Record<string, number>>,
): Readonly<Record<string, number>> => ('blockMs' in counts ? { ...counts, blockMs: 0 } : counts);
