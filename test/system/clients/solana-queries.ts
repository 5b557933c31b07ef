import { noCache, type Endpoint } from '../../../chains/shared/rpc/round-cache.ts';
import { RpcRefused, type RpcCall } from '../../../chains/shared/rpc/rpc.ts';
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
} from '../../../chains/solana/protocol/node-rpc.ts';
import { fetchVoteAccount } from '../../../chains/solana/observe/vote-accounts.ts';

/**
 * Every query that Baton sends to a Solana node. They run against the real node, its recording, and
 * the fake.
 */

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
  /** What `checkHealth` sent. */
  readonly health: readonly SolanaExchange[];
  /** In base64. Under Alpenglow the test validator saves no votes. */
  readonly tower?: string;
}

/** Neither a validator nor a vote account. */
const stranger = 'B97CCUW3AEZFGy6uUg6zUdnNYvnVq5VG8PUtb2HayTDD';

/** A vantage whose requests go to `call`. */
export const toEndpoint = (call: RpcCall, url: string, signal: AbortSignal): Endpoint => ({
  url,
  signal,
  cache: noCache,
  request: async (_url, { body }) => {
    const { jsonrpc, id, ...query } = body as { jsonrpc: string; id: string; method: string };
    const reply = await call(url, query, signal).then(
      (result) => ({ result }),
      (error: unknown) => {
        if (!(error instanceof RpcRefused)) throw error;
        return { error: { code: error.code, message: error.message } };
      },
    );
    return { status: 200, text: JSON.stringify({ jsonrpc, id, ...reply }) };
  },
});

export const runQueries = async (
  call: RpcCall,
  { url, identity, voteAccount }: { url: string; identity: string; voteAccount: string },
  signal: AbortSignal,
) => {
  await requireHealthy(call, url, signal);
  const epoch = await fetchEpoch(call, url, signal);
  const { start, end } = epoch;
  const endpoint = toEndpoint(call, url, signal);
  return {
    epoch,
    version: await call(url, { method: 'getVersion' }, signal),
    identity: await fetchIdentity(call, url, signal),
    genesis: await fetchGenesisHash(call, url, signal),
    consensus: await fetchConsensus(call, url, signal),
    finalized: await fetchSlot(call, url, signal, 'finalized'),
    confirmed: await fetchSlot(call, url, signal),
    slotMs: await fetchSlotMs(call, url, signal),
    lamports: await fetchBalance(call, { url, account: voteAccount }, signal),
    account: await fetchVoteAccount(endpoint, voteAccount),
    strangersAccount: await fetchVoteAccount(endpoint, stranger),
    leads: await fetchLeaderSlots(call, { url, identity, start }, signal),
    strangerLeads: await fetchLeaderSlots(call, { url, identity: stranger, start }, signal),
    leadsLater: await fetchLeaderSlots(call, { url, identity, start: end * 10 }, signal),
  };
};

/** Records each exchange. A list of more than 200 entries (leader slots) keeps its ends. */
export const noting =
  (ask: RpcCall, exchanges: SolanaExchange[]): RpcCall =>
  async (url, call, signal) => {
    try {
      const result = await ask(url, call, signal);
      const short = JSON.stringify(result, (_, value: unknown) =>
        Array.isArray(value) && value.length > 200 ? value.toSpliced(4, value.length - 8) : value,
      );
      exchanges.push({ ...call, result: JSON.parse(short) });
      return result;
    } catch (error) {
      if (error instanceof RpcRefused) exchanges.push({ ...call, error: { code: error.code } });
      throw error;
    }
  };
