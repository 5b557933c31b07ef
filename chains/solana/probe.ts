import { logAndReturn, logFailure } from '../../adapters/os/failure-log.ts';
import type { Policy, MonitoredConfig } from '../../core/config/config.ts';
import type { DurationMs } from '../../core/safety/time.ts';
import {
  advancedHead,
  attributeHalt,
  unchangedHead,
  unobservable,
  probeFailed,
  withParsedConfig,
  type PreviousProbe,
  type ChainProbe,
  type SignatureSearch,
  type ProbeReading,
} from '../probe.ts';
import { findBestWindow, findGaps } from '../quiet-time.ts';
import { cachedRpc, type Endpoint } from '../round-cache.ts';
import type { RpcCall } from '../rpc.ts';
import { parseConfig, type SolanaChain } from './config.ts';
import {
  fetchBalance,
  fetchConsensus,
  fetchEpoch,
  fetchGenesisHash,
  requireHealthy,
  fetchLeaderSlots,
  fetchSlot,
  fetchSlotMs,
  fetchStakeShare,
  fetchVoteAccount,
  type VoteAccount,
} from './node-rpc.ts';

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

/**
 * Under Alpenglow, each epoch charges the vote account an admission ticket: 1.6 SOL with slots of
 * 400 ms, and less with shorter ones. The rent for its 3,762 bytes must remain.
 */
const ticketLamports = 1_600_000_000 + 27_074_400;

interface ProbeConfig {
  readonly chain: SolanaChain;
  readonly policy: Pick<Policy, 'haltAfterMs'>;
}

/** @throws Error if this vantage is unusable. */
const readHead = async (
  { chain }: ProbeConfig,
  call: RpcCall,
  url: string,
  signal: AbortSignal,
): Promise<number> => {
  const genesis = await fetchGenesisHash(call, url, signal);
  if (genesis !== chain.genesisHash) {
    throw new Error(`it is on the cluster ${genesis.slice(0, 44)}`);
  }
  await requireHealthy(call, url, signal);
  return fetchSlot(call, url, signal);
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

/** A warning to append to the message, or an empty string. It never changes the observation. */
const getTicketWarning = async (
  { voteAccount }: SolanaChain,
  endpoint: Endpoint,
): Promise<string> => {
  const { url, signal } = endpoint;
  try {
    if ((await fetchConsensus(cachedRpc(endpoint), url, signal)) === 'tower') return '';
    const lamports = await fetchBalance(cachedRpc(endpoint), { url, account: voteAccount }, signal);
    return lamports >= ticketLamports
      ? ''
      : ` LowTicket: the vote account has ${lamports} lamports, and the next epoch's admission needs up to ${ticketLamports}; send it some.`;
  } catch (error) {
    logFailure('Checking the admission ticket', error);
    return '';
  }
};

const admissionHint = 'It needs active stake, a BLS key and the money for its admission ticket.';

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
    const warning = await getTicketWarning(chain, endpoint);
    return withCounts(
      advancedHead(
        head,
        account.lastVote,
        true,
        `Voted on ${account.lastVote}, head ${head}, ${account.credits} credits.${warning}`,
      ),
    );
  }
  if (!account.admitted) {
    return withCounts(
      unobservable(
        `NotAdmitted: ${chain.voteAccount} has no vote in this epoch, and a failover cures nothing. ${admissionHint}`,
        previous,
      ),
    );
  }
  const previousHead = previous?.memory.head ?? null;
  if (previousHead !== null && head - previousHead < minConclusiveSlots) {
    // Including the head marks this reading as too early, not as a vantage that is down.
    const { result, memory } = unobservable(
      `Only ${head - previousHead} slots since ${previousHead}.`,
      previous,
    );
    return withCounts({ result: { ...result, head }, memory });
  }
  const lamports = await fetchBalance(
    cachedRpc(endpoint),
    { url, account: chain.identity },
    signal,
  );
  // Under Alpenglow a vote is not a transaction, so it costs the identity nothing.
  if (
    lamports < chain.minBalanceLamports &&
    (await fetchConsensus(cachedRpc(endpoint), url, signal).catch(
      logAndReturn('Reading the consensus kind', 'tower'),
    )) === 'tower'
  ) {
    return withCounts(
      unobservable(
        `LowBalance: ${chain.identity} has ${lamports} lamports left to pay for votes; send it some, a failover cures nothing.`,
        previous,
      ),
    );
  }
  const state = account.delinquent ? 'delinquent' : 'current';
  return withCounts(
    advancedHead(
      head,
      account.lastVote,
      false,
      `No vote since ${account.lastVote}, head ${head} (${state}).`,
    ),
  );
};

const probe = {
  observe: async (
    config: ProbeConfig,
    endpoint: Endpoint,
    previous: PreviousProbe | null,
  ): Promise<ProbeReading> => {
    const { url, signal } = endpoint;
    try {
      const head = await readHead(config, cachedRpc(endpoint), url, signal);
      const previousHead = previous?.memory.head ?? null;
      if (previous !== null && previousHead !== null && head <= previousHead) {
        const query = { url, vote: config.chain.voteAccount };
        return await attributeHalt(
          unchangedHead(previous, previousHead, config.policy.haltAfterMs),
          () => fetchStakeShare(cachedRpc(endpoint), query, signal),
        );
      }
      const account = await fetchVoteAccount(
        cachedRpc(endpoint),
        { url, vote: config.chain.voteAccount },
        signal,
      );
      if (account === null) {
        return unobservable(
          `${config.chain.voteAccount} is no vote account of this cluster.`,
          previous,
        );
      }
      if (account.node !== config.chain.identity) {
        return unobservable(
          `${config.chain.voteAccount} votes by ${account.node}, not ${config.chain.identity}.`,
          previous,
        );
      }
      if (!account.staked) {
        return unobservable(`${config.chain.voteAccount} has no stake in this epoch.`, previous);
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
    const { url, signal } = endpoint;
    try {
      const head = await readHead(config, cachedRpc(endpoint), url, signal);
      const account = await fetchVoteAccount(
        cachedRpc(endpoint),
        { url, vote: config.chain.voteAccount },
        signal,
      );
      if (account === null) throw new Error('no such vote account');
      return { signed: account.lastVote > above, head, whole: true };
    } catch (error) {
      logFailure('Searching for a signature', error);
      return { signed: false, head: null, whole: false };
    }
  },
  getHead: (config: ProbeConfig, endpoint: Endpoint): Promise<number | null> =>
    readHead(config, cachedRpc(endpoint), endpoint.url, endpoint.signal).catch(
      logAndReturn('Reading the head', null),
    ),
  /** Votes are always due, so this looks for a window without leader slots. */
  getQuietDelay: async (
    config: ProbeConfig,
    endpoint: Endpoint,
    withinMs: DurationMs,
  ): Promise<number | null> => {
    const { url, signal } = endpoint;
    try {
      await readHead(config, cachedRpc(endpoint), url, signal);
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
