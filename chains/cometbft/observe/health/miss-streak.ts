import type { MissStreak, MissStreakQuery } from '../../../interface/monitor.ts';
import { isWidelyMissed, lacksVote } from '../../protocol/commit.ts';
import { getIdentity } from '../../protocol/identity.ts';
import { findSetMember, readCommit, readStatus } from '../vantage-rpc.ts';
import { recallFacts } from './chain-facts.ts';

/** Finds a stopped validator sooner than the verdict can, on a chain with very short blocks. */

/** With shorter blocks than this, about twenty or more are lost before the verdict. */
const maxBlockMs = 900;
/** A shorter gap can come from a lost connection to a peer or signer. */
const minStreakMs = 4_000;
/** Limits the requests of one check. */
const maxStreakBlocks = 20;

export const readMissStreak = async (query: MissStreakQuery): Promise<MissStreak | null> => {
  const { config, endpoint, memory, minHead } = query;
  const { blockMs = Infinity } = recallFacts(memory);
  const verdictMs = config.timing.probeMs * config.policy.verdict.failing;
  if (blockMs > maxBlockMs || verdictMs <= minStreakMs) return null;
  const { chainId, address } = getIdentity(config);
  const { head } = await readStatus(endpoint, chainId);
  const length = Math.min(maxStreakBlocks, Math.ceil(minStreakMs / blockMs));
  if (head < minHead - 1) throw new Error(`it is at ${head}, behind the last probe at ${minHead}`);
  const isMissed = async (back: number): Promise<boolean> => {
    const commit = await readCommit(endpoint, Math.max(1, head - 1 - back));
    return lacksVote(commit, address) && !isWidelyMissed(commit);
  };
  // Most misses are single ones, for which two commits are enough.
  if (!(await isMissed(0))) return { nextInMs: length * blockMs };
  if (!(await isMissed(1))) return { nextInMs: (length - 1) * blockMs };
  const misses = await Promise.all(Array.from({ length }, (_, back) => isMissed(back)));
  const streak = misses.indexOf(false);
  if (streak >= 0) return { nextInMs: (length - streak) * blockMs };
  const isMember = (await findSetMember(endpoint, head - 1, address)) !== null;
  return { nextInMs: length * blockMs, ...(isMember && { missed: length }) };
};
