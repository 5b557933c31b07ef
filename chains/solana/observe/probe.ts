import { logAndReturn, logFailure } from '../../../adapters/os/failure-log.ts';
import type { Policy, MonitoredConfig } from '../../../core/config/config.ts';
import type { DurationMs } from '../../../core/safety/time.ts';
import {
  advancedHead,
  attributeHalt,
  noDutyDue,
  notInSet,
  unchangedHead,
  probeFailed,
  withParsedConfig,
  type PreviousProbe,
  type ChainProbe,
  type SignatureSearch,
  type ProbeReading,
} from '../../interface/probe.ts';
import { findBestWindow, findGaps } from '../../shared/observe/quiet-time.ts';
import { cachedRpc, type Endpoint } from '../../shared/rpc/round-cache.ts';
import { parseConfig, type SolanaChain } from '../config.ts';
import {
  fetchBalance,
  fetchEpoch,
  fetchLeaderSlots,
  fetchSlot,
  fetchSlotMs,
  requireCluster,
} from '../protocol/node-rpc.ts';
import {
  detectConsensus,
  fetchStakeShare,
  fetchVoteAccount,
  queueVoteAccount,
  type VoteAccount,
} from './vote-accounts.ts';

/** Probes Solana: does the head advance, and do the vote account's votes land and earn credits? */

/**
 * A vote further behind the head than this is stale. A healthy validator is one or two slots
 * behind.
 */
const freshSlots = 32;
/**
 * Fewer new slots are inconclusive, because forks and skipped leaders can delay votes that long.
 */
const minConclusiveSlots = 8;

/** The longest target slot time. A caller that waits must check again afterwards. */
const maxSlotMs = 400;
/** Two minutes, as in `--min-idle-time 2` from the operators' guide. */
const quietMs = 120_000;

/** Vantages differ by a few slots. Rounding the head makes them report the same duty. */
const slotsPerDuty = 16;

interface ProbeConfig {
  readonly chain: SolanaChain;
  readonly policy: Pick<Policy, 'haltAfterMs'>;
}

/** @throws Error if this vantage is unusable. */
const readHead = async ({ chain }: ProbeConfig, endpoint: Endpoint): Promise<number> => {
  await requireCluster(endpoint, chain.genesisHash);
  return fetchSlot(cachedRpc(endpoint), endpoint.url, endpoint.signal);
};

const isVoting = (account: VoteAccount, head: number, previous: PreviousProbe | null): boolean => {
  const previousVote = previous?.memory.lastSigned ?? null;
  if (previousVote === null) return head - account.lastVote <= freshSlots;
  const credits = previous?.memory.counts?.['credits'];
  // Late votes land without earning credits. A delinquent validator that catches up earns them
  // again.
  return (
    account.lastVote > previousVote &&
    (!account.delinquent || (credits !== undefined && account.credits > credits))
  );
};

const withVoteDuty = ({ result, memory }: ProbeReading, head: number): ProbeReading => {
  const done = Number(result.observation === 'signing');
  const at = head - (head % slotsPerDuty);
  return { result: { ...result, duties: [{ kind: 'vote', at, done, missed: 1 - done }] }, memory };
};

const admissionHint = 'It needs active stake, a BLS key and enough SOL for its admission ticket.';

const evaluate = async (
  config: ProbeConfig,
  input: { head: number; account: VoteAccount; previous: PreviousProbe | null },
  endpoint: Endpoint,
): Promise<ProbeReading> => {
  const { head, account, previous } = input;
  const { url, signal } = endpoint;
  const { chain } = config;
  const counts = { credits: account.credits };
  const withCounts = (reading: ProbeReading): ProbeReading => ({
    ...reading,
    memory: { ...reading.memory, counts },
  });
  if (isVoting(account, head, previous)) {
    const message = `Voted on slot ${account.lastVote}, head ${head}, ${account.credits} credits.`;
    return withCounts(withVoteDuty(advancedHead(head, account.lastVote, true, message), head));
  }
  if (!account.admitted) {
    const message = `NotAdmitted: ${chain.voteAccount} has no vote in this epoch, and a failover would not help. ${admissionHint}`;
    return withCounts(notInSet(head, account.lastVote, message));
  }
  const since = previous?.memory.counts?.['since'] ?? previous?.memory.head ?? null;
  if (since !== null && head - since < minConclusiveSlots) {
    // The slots add up over several probes. The memory has the true head, so that a halt is seen.
    const report = previous?.memory.noDuty === 'inactive' ? notInSet : noDutyDue;
    const lastSigned = previous?.memory.lastSigned ?? null;
    const { result, memory } = report(
      head,
      lastSigned,
      `Too few slots have passed since slot ${since} to expect a new vote.`,
    );
    return { result, memory: { ...memory, counts: { ...counts, since } } };
  }
  const lamports = await fetchBalance(
    cachedRpc(endpoint),
    { url, account: chain.identity },
    signal,
  );
  // Under Alpenglow a vote is not a transaction, so it costs the identity nothing.
  if (
    lamports < chain.minBalanceLamports &&
    (await detectConsensus(endpoint).catch(logAndReturn('Reading the consensus kind', 'tower'))) ===
      'tower'
  ) {
    const message = `LowBalance: ${chain.identity} has ${lamports} lamports left to pay for votes. Send SOL to it; a failover would not help.`;
    return withCounts(notInSet(head, account.lastVote, message));
  }
  const state = account.delinquent ? 'delinquent' : 'current';
  const message = `No vote since slot ${account.lastVote}, head ${head} (${state}).`;
  return withCounts(withVoteDuty(advancedHead(head, account.lastVote, false, message), head));
};

const probe = {
  observe: async (
    config: ProbeConfig,
    endpoint: Endpoint,
    previous: PreviousProbe | null,
  ): Promise<ProbeReading> => {
    const { voteAccount, identity } = config.chain;
    try {
      const loadAccount = await queueVoteAccount(endpoint, voteAccount);
      const head = await readHead(config, endpoint);
      const previousHead = previous?.memory.head ?? null;
      if (previous !== null && previousHead !== null && head <= previousHead) {
        return await attributeHalt(
          unchangedHead(previous, previousHead, config.policy.haltAfterMs),
          () => fetchStakeShare(endpoint, voteAccount),
        );
      }
      const account = await loadAccount();
      if (account === null) {
        return notInSet(head, null, `${voteAccount} is not a vote account on this cluster.`);
      }
      if (account.node !== identity) {
        const node = account.node.slice(0, 44);
        return notInSet(
          head,
          null,
          `${voteAccount} belongs to the identity ${node}, not ${identity}.`,
        );
      }
      if (account.stake === 0) {
        return notInSet(head, null, `${voteAccount} has no stake in this epoch.`);
      }
      return await evaluate(config, { head, account, previous }, endpoint);
    } catch (error) {
      return probeFailed(error, previous);
    }
  },
  findSignature: async (
    config: ProbeConfig,
    endpoint: Endpoint,
    above: number,
  ): Promise<SignatureSearch> => {
    try {
      const head = await readHead(config, endpoint);
      const account = await fetchVoteAccount(endpoint, config.chain.voteAccount);
      if (account === null) throw new Error('no such vote account');
      return { signed: account.lastVote > above, head, whole: true };
    } catch (error) {
      logFailure('Searching for a signature', error);
      return { signed: false, head: null, whole: false };
    }
  },
  getHead: (config: ProbeConfig, endpoint: Endpoint): Promise<number | null> =>
    readHead(config, endpoint).catch(logAndReturn('Reading the head', null)),
  /** Votes are always due, so this looks for a window without leader slots. */
  getQuietDelay: async (
    config: ProbeConfig,
    endpoint: Endpoint,
    withinMs: DurationMs,
  ): Promise<number | null> => {
    const { url, signal } = endpoint;
    try {
      await readHead(config, endpoint);
      const { head, start, end } = await fetchEpoch(cachedRpc(endpoint), url, signal);
      const query = { url, identity: config.chain.identity };
      const slotMs = Math.min(
        maxSlotMs,
        await fetchSlotMs(cachedRpc(endpoint), url, signal).catch(
          logAndReturn('Reading the slot time', Infinity),
        ),
      );
      const quietSlots = Math.ceil(quietMs / slotMs);
      const within = Math.floor(withinMs / slotMs);
      const leaderSlots = await fetchLeaderSlots(cachedRpc(endpoint), { ...query, start }, signal);
      if (leaderSlots === null) return null;
      const nextEpochSlots =
        head + within + quietSlots < end
          ? null
          : await fetchLeaderSlots(cachedRpc(endpoint), { ...query, start: end }, signal);
      const scheduleEnd = nextEpochSlots === null ? end : end + (end - start);
      const best = findBestWindow(
        findGaps([...leaderSlots, ...(nextEpochSlots ?? [])], { head, end: scheduleEnd }),
        {
          head,
          within,
          enough: quietSlots,
        },
      );
      return best === null ? null : (best.start - head) * slotMs;
    } catch (error) {
      logFailure('Reading the leader schedule', error);
      return null;
    }
  },
};

const toProbeConfig = ({ chain, policy }: MonitoredConfig): ProbeConfig => ({
  chain: parseConfig(chain),
  policy,
});

export const solanaProbe: ChainProbe = withParsedConfig(toProbeConfig, probe);
