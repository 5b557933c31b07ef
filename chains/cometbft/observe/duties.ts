import type { MonitoredConfig } from '../../../core/config/config.ts';
import type { DutyResult } from '../../../core/health/reading.ts';
import type { Endpoint } from '../../shared/rpc/round-cache.ts';
import { isWidelyMissed, lacksVote, type Commit } from '../protocol/commit.ts';
import { getIdentity } from '../protocol/identity.ts';
import { readSkippedProposers } from './proposers.ts';
import { readCommit } from './vantage-rpc.ts';

/** The votes and proposals that a block shows, for a member of the set. */

const listVotes = (commit: Commit, address: string): DutyResult[] => {
  const at = commit.height;
  if (commit.signers.has(address)) return [{ kind: 'vote', at, done: 1, missed: 0 }];
  if (!lacksVote(commit, address)) return [];
  return [{ kind: 'vote', at, done: 0, missed: 1, chainWide: isWidelyMissed(commit) }];
};

/** If another validator proposed in a later round, the proposal is left to `readBlockDuties`. */
export const listDuties = (commit: Commit, address: string): DutyResult[] => {
  const { height: at, proposer, round } = commit;
  const votes = listVotes(commit, address);
  const done = Number(proposer === address);
  return done > 0 || round > 0 ? [...votes, { kind: 'proposal', at, done, missed: 0 }] : votes;
};

export const readBlockDuties = async (
  config: MonitoredConfig,
  endpoint: Endpoint,
  { kind, at }: Pick<DutyResult, 'kind' | 'at'>,
): Promise<DutyResult[]> => {
  const { address } = getIdentity(config);
  const commit = await readCommit(endpoint, at);
  if (kind !== 'proposal') return listDuties(commit, address);
  const skipped = await readSkippedProposers(endpoint, commit);
  return skipped.includes(address) ? [{ kind, at, done: 0, missed: 1 }] : [];
};
