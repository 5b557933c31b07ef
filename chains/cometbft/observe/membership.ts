import type { MonitoredConfig } from '../../../core/config/config.ts';
import type { ProbeMemory } from '../../interface/probe.ts';
import { noCache, type Endpoint } from '../../shared/rpc/round-cache.ts';
import type { Commit } from '../protocol/commit.ts';
import { getIdentity } from '../protocol/identity.ts';
import { findSetMember } from './vantage-rpc.ts';

/**
 * A commit does not name its absentees, so only the validator set tells a miss from having no duty.
 * Among 100 validators one misses nearly every block, and reading the set each time would double the
 * requests. The fleet's regular rounds therefore reuse a recent result. Every other probe reads the
 * set, including those that decide on a failover or admit a key.
 */

/** Aligned to the height, so that the validators of a chain read the set in the same round. */
const recheckBlocks = 20;

export interface Membership {
  readonly inSet: boolean;
  /** For the probe's memory. */
  readonly counts: Readonly<Record<string, number>>;
}

interface MembershipQuery {
  /** The newest final commit. */
  readonly final: Commit;
  readonly memory: ProbeMemory | undefined;
  readonly hasSigned: boolean;
}

const recall = ({ final, memory }: MembershipQuery): Membership | null => {
  const { inSet, setPeriod, setSize } = memory?.counts ?? {};
  const isCurrent =
    setPeriod === Math.floor(final.height / recheckBlocks) && setSize === final.size;
  return inSet !== undefined && isCurrent
    ? { inSet: inSet === 1, counts: { inSet, setPeriod, setSize } }
    : null;
};

export const checkMembership = async (
  config: MonitoredConfig,
  endpoint: Endpoint,
  query: MembershipQuery,
): Promise<Membership> => {
  const { final, memory, hasSigned } = query;
  const known = recall(query);
  if (hasSigned) return known?.inSet ? known : { inSet: true, counts: {} };
  if (endpoint.cache !== noCache) {
    if (known && (!known.inSet || final.absent > 0)) return known;
    const isFirstMiss = memory?.lastSigned === final.height - 1 && final.absent > 0;
    if (isFirstMiss && config.policy.verdict.failing > 1) return { inSet: true, counts: {} };
  }
  const inSet = (await findSetMember(endpoint, final.height, getIdentity(config).address)) !== null;
  const setPeriod = Math.floor(final.height / recheckBlocks);
  return { inSet, counts: { inSet: Number(inSet), setPeriod, setSize: final.size } };
};
