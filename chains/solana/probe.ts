import type { Policy, ValidatorConfig } from '../../core/config/config.ts';
import type { DurationMs } from '../../core/safety/time.ts';
import {
  advancedHead,
  unchangedHead,
  unobservable,
  type PreviousProbe,
  type ChainProbe,
  type SignatureSearch,
  type ProbeReading,
} from '../probe.ts';
import { findBestWindow, findGaps } from '../quiet-time.ts';
import { withCache, type Endpoint } from '../round-cache.ts';
import { callRpc, type RpcCall } from '../rpc.ts';
import { configOf, type SolanaChain } from './config.ts';
import {
  balanceAt,
  consensusAt,
  epochAt,
  genesisAt,
  healthAt,
  leaderSlotsAt,
  slotAt,
  slotMsAt,
  voteAccountAt,
  type VoteAccount,
} from './node-rpc.ts';

/**
 * Solana from outside: does the head move, and do the votes of the vote account land and earn
 * credits?
 */

/**
 * A vote further behind the head than this is not of now; a healthy one is one or two slots behind.
 */
const freshSlots = 32;
/** Fewer new slots than this tell nothing: forks and skipped leaders keep votes back that long. */
const tellingSlots = 8;

/** As slots are meant to be at most; whoever waits looks again. */
const longestSlotMs = 400;
/** Two minutes: `--min-idle-time 2` of the operators' guide. */
const quietMs = 120_000;

/**
 * Under Alpenglow each epoch takes an admission ticket from the vote account: 1.6 SOL with slots of
 * 400 ms, less with shorter ones. The rent of its 3,762 bytes must stay.
 */
const ticketLamports = 1_600_000_000 + 27_074_400;

interface SolanaLook {
  readonly chain: SolanaChain;
  readonly policy: Pick<Policy, 'haltAfterMs'>;
}

/** @throws Error when this vantage cannot tell. */
const readHead = async (
  { chain }: SolanaLook,
  ask: RpcCall,
  url: string,
  signal: AbortSignal,
): Promise<number> => {
  const genesis = await genesisAt(ask, url, signal);
  if (genesis !== chain.genesisHash) {
    throw new Error(`it is on the cluster ${genesis.slice(0, 44)}`);
  }
  await healthAt(ask, url, signal);
  return slotAt(ask, url, signal);
};

const why = (error: unknown): string =>
  `${(error as Error).name}: ${(error as Error).message.slice(0, 200)}`;

const isVoting = (account: VoteAccount, head: number, before: PreviousProbe | null): boolean => {
  const was = before?.memory.lastSigned ?? null;
  if (was === null) return head - account.lastVote <= freshSlots;
  const credits = before?.memory.counts?.['credits'];
  // Late votes land without earning anything; a delinquent that catches up earns again.
  return (
    account.lastVote > was &&
    (!account.delinquent || (credits !== undefined && account.credits > credits))
  );
};

/** A warning to add to a sentence, or nothing. It never changes what is observed. */
const ticketWarning = async (
  { voteAccount }: SolanaChain,
  { url, signal, cache: answers }: Endpoint,
): Promise<string> => {
  try {
    if ((await consensusAt(withCache(answers, callRpc), url, signal)) === 'tower') return '';
    const lamports = await balanceAt(callRpc, { url, account: voteAccount }, signal);
    return lamports >= ticketLamports
      ? ''
      : ` LowTicket: the vote account has ${lamports} lamports, and the next epoch's admission needs up to ${ticketLamports}; send it some.`;
  } catch {
    return '';
  }
};

const admission = 'It needs active stake, a BLS key and the money for its admission ticket.';

const judge = async (
  config: SolanaLook,
  of: { head: number; account: VoteAccount; before: PreviousProbe | null },
  at: Endpoint,
): Promise<ProbeReading> => {
  const { head, account, before } = of;
  const { url, signal } = at;
  const { chain } = config;
  const counts = { credits: account.credits };
  const told = (look: ProbeReading): ProbeReading => ({
    ...look,
    memory: { ...look.memory, counts },
  });
  if (isVoting(account, head, before)) {
    const warning = await ticketWarning(chain, at);
    return told(
      advancedHead(
        head,
        account.lastVote,
        true,
        `Voted on ${account.lastVote}, head ${head}, ${account.credits} credits.${warning}`,
      ),
    );
  }
  if (!account.admitted) {
    return told(
      unobservable(
        `NotAdmitted: ${chain.voteAccount} has no vote in this epoch, and a failover cures nothing. ${admission}`,
        before,
      ),
    );
  }
  const known = before?.memory.head ?? null;
  if (known !== null && head - known < tellingSlots) {
    // With its head, this reading counts as too early and not as a vantage that is down.
    const { result, memory } = unobservable(`Only ${head - known} slots since ${known}.`, before);
    return told({ result: { ...result, head }, memory });
  }
  const lamports = await balanceAt(callRpc, { url, account: chain.identity }, signal);
  // Under Alpenglow a vote is no transaction, and the identity pays nothing for it.
  if (
    lamports < chain.minBalanceLamports &&
    (await consensusAt(callRpc, url, signal).catch(() => 'tower')) === 'tower'
  ) {
    return told(
      unobservable(
        `LowBalance: ${chain.identity} has ${lamports} lamports left to pay for votes; send it some, a failover cures nothing.`,
        before,
      ),
    );
  }
  const state = account.delinquent ? 'delinquent' : 'current';
  return told(
    advancedHead(
      head,
      account.lastVote,
      false,
      `No vote since ${account.lastVote}, head ${head} (${state}).`,
    ),
  );
};

const probe = {
  look: async (
    config: SolanaLook,
    { url, signal, cache: answers }: Endpoint,
    before: PreviousProbe | null,
  ): Promise<ProbeReading> => {
    try {
      const head = await readHead(config, withCache(answers, callRpc), url, signal);
      const known = before?.memory.head ?? null;
      if (before !== null && known !== null && head <= known) {
        return unchangedHead(before, known, config.policy.haltAfterMs);
      }
      const account = await voteAccountAt(callRpc, { url, vote: config.chain.voteAccount }, signal);
      if (account === null) {
        return unobservable(
          `${config.chain.voteAccount} is no vote account of this cluster.`,
          before,
        );
      }
      if (account.node !== config.chain.identity) {
        return unobservable(
          `${config.chain.voteAccount} votes by ${account.node}, not ${config.chain.identity}.`,
          before,
        );
      }
      if (!account.staked) {
        return unobservable(`${config.chain.voteAccount} has no stake in this epoch.`, before);
      }
      return await judge(config, { head, account, before }, { url, signal, cache: answers });
    } catch (error) {
      return unobservable(why(error), before);
    }
  },
  landed: async (
    config: SolanaLook,
    url: string,
    above: number,
    signal: AbortSignal,
  ): Promise<SignatureSearch> => {
    try {
      const head = await readHead(config, callRpc, url, signal);
      const account = await voteAccountAt(callRpc, { url, vote: config.chain.voteAccount }, signal);
      if (account === null) throw new Error('no such vote account');
      return { signed: account.lastVote > above, head, whole: true };
    } catch {
      return { signed: false, head: null, whole: false };
    }
  },
  head: (config: SolanaLook, url: string, signal: AbortSignal): Promise<number | null> =>
    readHead(config, callRpc, url, signal).catch(() => null),
  /** Votes are due always; what is looked for is where no leader slot is. */
  quietIn: async (
    config: SolanaLook,
    url: string,
    withinMs: DurationMs,
    signal: AbortSignal,
  ): Promise<number | null> => {
    try {
      await readHead(config, callRpc, url, signal);
      const { head, start, end } = await epochAt(callRpc, url, signal);
      const of = { url, identity: config.chain.identity };
      const slotMs = Math.min(
        longestSlotMs,
        await slotMsAt(callRpc, url, signal).catch(() => Infinity),
      );
      const quietSlots = Math.ceil(quietMs / slotMs);
      const within = Math.floor(withinMs / slotMs);
      const due = await leaderSlotsAt(callRpc, { ...of, start }, signal);
      if (due === null) return null;
      const later =
        head + within + quietSlots < end
          ? null
          : await leaderSlotsAt(callRpc, { ...of, start: end }, signal);
      const known = later === null ? end : end + (end - start);
      const best = findBestWindow(findGaps([...due, ...(later ?? [])], { head, end: known }), {
        head,
        within,
        enough: quietSlots,
      });
      return best === null ? null : (best.start - head) * slotMs;
    } catch {
      return null;
    }
  },
};

const seenOf = ({ chain, policy }: ValidatorConfig): SolanaLook => ({
  chain: configOf(chain),
  policy,
});

export const solanaProbe: ChainProbe = {
  observe: (config, at, before) => probe.look(seenOf(config), at, before),
  findSignature: (config, url, above, signal) => probe.landed(seenOf(config), url, above, signal),
  getHead: (config, url, signal) => probe.head(seenOf(config), url, signal),
  getQuietDelay: (config, url, withinMs, signal) =>
    probe.quietIn(seenOf(config), url, withinMs, signal),
};
