import { RpcRefused, type RpcCall } from '../../../chains/rpc.ts';
import {
  fetchBalance,
  fetchConsensus,
  fetchEpoch,
  fetchGenesisHash,
  requireHealthy,
  fetchIdentity,
  fetchLeaderSlots,
  fetchSlot,
  fetchSlotMs,
  fetchVoteAccount,
} from '../../../chains/solana/node-rpc.ts';

/** All that Baton asks a Solana node: put to the real one, to its recording, and to the stand-in. */

export interface SolanaExchange {
  readonly method: string;
  readonly params?: unknown;
  readonly result?: unknown;
  readonly error?: { readonly code: number };
}

export interface SolanaRecording {
  readonly client: string;
  readonly version: string;
  readonly identity: string;
  readonly voteAccount: string;
  readonly exchanges: readonly SolanaExchange[];
  /** In base64. Under Alpenglow the test validator saves no votes. */
  readonly tower?: string;
}

/** Neither a validator nor a vote account. */
const stranger = 'B97CCUW3AEZFGy6uUg6zUdnNYvnVq5VG8PUtb2HayTDD';

export const readingsOf = async (
  ask: RpcCall,
  { url, identity, voteAccount }: { url: string; identity: string; voteAccount: string },
  signal: AbortSignal,
) => {
  await requireHealthy(ask, url, signal);
  const epoch = await fetchEpoch(ask, url, signal);
  const { start, end } = epoch;
  return {
    epoch,
    version: await ask(url, { method: 'getVersion' }, signal),
    identity: await fetchIdentity(ask, url, signal),
    genesis: await fetchGenesisHash(ask, url, signal),
    consensus: await fetchConsensus(ask, url, signal),
    finalized: await fetchSlot(ask, url, signal, 'finalized'),
    confirmed: await fetchSlot(ask, url, signal),
    slotMs: await fetchSlotMs(ask, url, signal),
    lamports: await fetchBalance(ask, { url, account: voteAccount }, signal),
    account: await fetchVoteAccount(ask, { url, vote: voteAccount }, signal),
    strangersAccount: await fetchVoteAccount(ask, { url, vote: stranger }, signal),
    leads: await fetchLeaderSlots(ask, { url, identity, start }, signal),
    strangerLeads: await fetchLeaderSlots(ask, { url, identity: stranger, start }, signal),
    leadsLater: await fetchLeaderSlots(ask, { url, identity, start: end * 10 }, signal),
  };
};

/** Notes what passes. Of a list of more than 200 entries (leader slots) it keeps eight. */
export const noting =
  (ask: RpcCall, exchanges: SolanaExchange[]): RpcCall =>
  async (url, call, signal) => {
    try {
      const result = await ask(url, call, signal);
      const short = JSON.stringify(result, (_, value: unknown) =>
        Array.isArray(value) && value.length > 200 ? value.slice(0, 8) : value,
      );
      exchanges.push({ ...call, result: JSON.parse(short) });
      return result;
    } catch (error) {
      if (error instanceof RpcRefused) exchanges.push({ ...call, error: { code: error.code } });
      throw error;
    }
  };
