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
import { findBestWindow } from '../quiet-time.ts';
import { cachedRpc, type Endpoint } from '../round-cache.ts';
import type { RpcCall } from '../rpc.ts';
import { parseConfig, type NearChain } from './config.ts';
import {
  fetchAuthors,
  fetchStakeShare,
  fetchStatus,
  fetchWork,
  type Inactive,
  type Work,
} from './node-rpc.ts';
import { fetchMaintenanceWindows } from './windows.ts';

/** Probes NEAR: does the head advance, and does the validator do its expected work? */

/** Maximum number of blocks read in one probe. */
const maxBlocks = 8;

/** The shortest block time. A caller that waits must check again afterwards. */
const blockMs = 600;
/** Three minutes, enough for neard to restart. */
const quietBlocks = 300;

interface ProbeConfig {
  readonly chain: NearChain;
  readonly policy: Pick<Policy, 'haltAfterMs'>;
}

/** @throws Error if this vantage is unusable. */
const readHead = async (
  { chain }: ProbeConfig,
  call: RpcCall,
  url: string,
  signal: AbortSignal,
): Promise<number> => {
  const { chain_id: chainId, sync_info: sync } = await fetchStatus(call, url, signal);
  if (chainId !== chain.chainId) throw new Error(`it is on chain ${chainId}`);
  if (sync.syncing) throw new Error('it is syncing');
  return sync.latest_block_height;
};

/** The work expected and produced since the previous probe. Counters reset with each epoch. */
const getWorkSince = (
  work: Work,
  previous: PreviousProbe | null,
): { expected: number; produced: number } => {
  const counts = previous?.memory.counts;
  if (counts === undefined || counts['epochStart'] !== work.epochStart) {
    return { expected: work.expected, produced: work.produced };
  }
  return {
    expected: work.expected - (counts['expected'] ?? 0),
    produced: work.produced - (counts['produced'] ?? 0),
  };
};

const evaluate = (input: {
  head: number;
  work: Work;
  previous: PreviousProbe | null;
}): ProbeReading => {
  const { head, work, previous } = input;
  const counts = { epochStart: work.epochStart, expected: work.expected, produced: work.produced };
  const { expected, produced } = getWorkSince(work, previous);
  const missed = expected - produced;
  const last = previous?.memory.lastSigned ?? null;
  const withCounts = (reading: ProbeReading): ProbeReading => ({
    result: work.slashed
      ? { ...reading.result, slashed: 'The validator is marked as slashed.' }
      : reading.result,
    memory: { ...reading.memory, counts },
  });
  if (produced < 0 || missed < 0) {
    return unobservable(`It says that ${produced} of ${expected} was done.`, null);
  }
  // Nothing was due: `signing` still holds, and a failure is not counted twice.
  if (expected === 0 && previous?.memory.observation !== 'signing') {
    return withCounts(unobservable(`Nothing was due up to ${head}.`, previous));
  }
  if (expected === 0)
    return withCounts(advancedHead(head, last, true, `Nothing was due up to ${head}.`));
  const message = `${produced} of ${expected} blocks, chunks and endorsements, head ${head}.`;
  return missed > produced
    ? withCounts(advancedHead(head, last, false, message))
    : withCounts(advancedHead(head, head, true, message));
};

const observeInactive = (
  account: string,
  { kickedOut }: Inactive,
  previous: PreviousProbe | null,
): ProbeReading => {
  if (kickedOut === null)
    return unobservable(`${account} is no validator of this epoch.`, previous);
  const { result, memory } = unobservable(
    `${account} was kicked out in the last epoch: ${kickedOut}.`,
    previous,
  );
  // nearcore calls the reason `_UnusedSlashed` while slashing is off, and may keep that name once
  // it is on.
  return /^(_Unused)?Slashed$/.test(kickedOut)
    ? { result: { ...result, slashed: `Kicked out: ${kickedOut}.` }, memory }
    : { result, memory };
};

const probe = {
  observe: async (
    config: ProbeConfig,
    endpoint: Endpoint,
    previous: PreviousProbe | null,
  ): Promise<ProbeReading> => {
    const { url, signal } = endpoint;
    try {
      const call = cachedRpc(endpoint);
      const head = await readHead(config, call, url, signal);
      const previousHead = previous?.memory.head ?? null;
      if (previous !== null && previousHead !== null && head <= previousHead) {
        return await attributeHalt(
          unchangedHead(previous, previousHead, config.policy.haltAfterMs),
          () => fetchStakeShare(call, { url, account: config.chain.accountId }, signal),
        );
      }
      const work = await fetchWork(call, { url, account: config.chain.accountId }, signal);
      if ('kickedOut' in work) return observeInactive(config.chain.accountId, work, previous);
      return evaluate({ head, work, previous });
    } catch (error) {
      return probeFailed(error, previous);
    }
  },
  /** Blocks and chunks name their author, but endorsements do not. */
  findSignature: async (
    config: ProbeConfig,
    endpoint: Endpoint,
    above: number,
  ): Promise<SignatureSearch> => {
    const { url, signal } = endpoint;
    try {
      const head = await readHead(config, cachedRpc(endpoint), url, signal);
      let isComplete = head <= above + maxBlocks;
      for (let height = head; height > Math.max(above, head - maxBlocks); height -= 1) {
        const authored = await fetchAuthors(cachedRpc(endpoint), { url, height }, signal);
        if (authored.authors.includes(config.chain.accountId)) {
          return { signed: true, head, whole: true };
        }
        isComplete &&= authored.whole;
      }
      return { signed: false, head, whole: isComplete };
    } catch (error) {
      logFailure('Searching for a signature', error);
      return { signed: false, head: null, whole: false };
    }
  },
  getHead: (config: ProbeConfig, endpoint: Endpoint): Promise<number | null> =>
    readHead(config, cachedRpc(endpoint), endpoint.url, endpoint.signal).catch(
      logAndReturn('Reading the head', null),
    ),
  /** Windows consider only blocks and chunks, not endorsements. */
  getQuietDelay: async (
    config: ProbeConfig,
    endpoint: Endpoint,
    withinMs: DurationMs,
  ): Promise<number | null> => {
    const { url, signal } = endpoint;
    try {
      const head = await readHead(config, cachedRpc(endpoint), url, signal);
      const windows = await fetchMaintenanceWindows(
        { url, account: config.chain.accountId, ask: cachedRpc(endpoint) },
        signal,
      );
      const best = findBestWindow(windows, {
        head,
        within: Math.floor(withinMs / blockMs),
        enough: quietBlocks,
      });
      return best === null ? null : (best.start - head) * blockMs;
    } catch (error) {
      logFailure('Reading the maintenance windows', error);
      return null;
    }
  },
};

const toProbeConfig = ({ chain, policy }: MonitoredConfig): ProbeConfig => ({
  chain: parseConfig(chain),
  policy,
});

export const nearProbe: ChainProbe = withParsedConfig(toProbeConfig, probe);
