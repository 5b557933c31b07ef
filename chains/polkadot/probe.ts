import { logAndReturn, logFailure } from '../../adapters/os/failure-log.ts';
import type { MonitoredConfig } from '../../core/config/config.ts';
import {
  advancedHead,
  attributeHalt,
  unchangedHead,
  unobservable,
  probeFailed,
  type PreviousProbe,
  type ChainProbe,
  type ProbeReading,
} from '../probe.ts';
import { cachedRpc, type Endpoint } from '../round-cache.ts';
import type { RpcCall } from '../rpc.ts';
import { parseConfig } from './config.ts';
import {
  fetchAuthorship,
  fetchFinalizedHeader,
  fetchBlockHash,
  fetchHeader,
  fetchHealth,
  fetchOffenceSeverity,
  type Header,
} from './node-rpc.ts';

/**
 * Probes Polkadot: does finality advance, and does the validator author blocks? With hundreds of
 * validators, each authors about one block in half an hour, and nothing else that it signs names it
 * on chain. So silence means nothing until a block is long overdue.
 */

/** Maximum number of blocks read in one probe. */
const maxBlocks = 8;

/** The last finalized block. @throws Error if this vantage is unusable. */
const readHead = async (
  config: MonitoredConfig,
  call: RpcCall,
  url: string,
  signal: AbortSignal,
): Promise<Header> => {
  const { genesisHash } = parseConfig(config.chain);
  const genesis = await fetchBlockHash(call, { url, height: 0 }, signal);
  if (genesis !== genesisHash) throw new Error(`it is on the chain ${genesis}`);
  const { isSyncing, peers, shouldHavePeers } = await fetchHealth(call, url, signal);
  if (isSyncing) throw new Error('it is syncing');
  if (shouldHavePeers && peers === 0) throw new Error('it has no peers');
  return fetchFinalizedHeader(call, url, signal);
};

interface Scan {
  readonly last: number | null;
  /** The stash's index in the latest block's validator set, or -1. */
  readonly index: number;
  readonly size: number;
}

/** Searches from the head down to `from` for a block that the stash authored. */
const scanBlocks = async (
  options: { call: RpcCall; url: string; stash: string; head: Header; from: number },
  signal: AbortSignal,
): Promise<Scan> => {
  let header = options.head;
  let result: Scan | null = null;
  for (;;) {
    const { author, validators } = await fetchAuthorship(
      options.call,
      { url: options.url, header },
      signal,
    );
    result ??= { last: null, index: validators.indexOf(options.stash), size: validators.length };
    if (author === options.stash) return { ...result, last: header.number };
    if (header.number <= options.from) return result;
    const parent = await fetchHeader(
      options.call,
      { url: options.url, hash: header.parentHash },
      signal,
    );
    if (parent.number !== header.number - 1) {
      throw new Error(`the parent of ${header.number} is ${parent.number}`);
    }
    header = parent;
  }
};

/**
 * The chain indexes offences by time, but their consequence by validator: it is disabled until the
 * era ends. The index refers to the parent's validator set.
 */
const describeSlashing = async (
  options: { call: RpcCall; url: string; hash: string; index: number },
  signal: AbortSignal,
): Promise<string | undefined> => {
  const severity = await fetchOffenceSeverity(options.call, options, signal);
  if (severity === null) return undefined;
  return `Disabled in this era for an offence (two signatures, or a vote for what is invalid) of severity ${+(severity * 100).toFixed(6)} %.`;
};

const observe = async (
  config: MonitoredConfig,
  endpoint: Endpoint,
  previous: PreviousProbe | null,
): Promise<ProbeReading> => {
  const { url, signal } = endpoint;
  const call = cachedRpc(endpoint);
  const { stash, patience } = parseConfig(config.chain);
  const head = await readHead(config, call, url, signal);
  const previousHead = previous?.memory.head ?? null;
  if (previous !== null && previousHead !== null && head.number <= previousHead) {
    const unchanged = unchangedHead(previous, previousHead, config.policy.haltAfterMs);
    // Every validator has the same weight in finality.
    return attributeHalt(unchanged, async () => {
      const { validators } = await fetchAuthorship(call, { url, header: head }, signal);
      return validators.includes(stash) ? 1 / validators.length : 0;
    });
  }
  const from = Math.max(1, head.number - maxBlocks + 1, (previousHead ?? 0) + 1);
  const { last, index, size } = await scanBlocks({ call, url, stash, head, from }, signal);
  // Every block from `since` on was read, and the validator authored none. A gap resets the count,
  // because it may have authored an unread block.
  const isContiguous = previousHead !== null && from === previousHead + 1;
  const since = last ?? (isContiguous ? (previous?.memory.counts?.['since'] ?? from) : from);
  const lastSigned = last ?? previous?.memory.lastSigned ?? null;
  const slashed =
    index === -1
      ? undefined
      : await describeSlashing({ call, url, hash: head.parentHash, index }, signal);
  const withScan = ({ result, memory }: ProbeReading): ProbeReading => ({
    result: slashed === undefined ? result : { ...result, slashed },
    memory: { ...memory, head: head.number, lastSigned, counts: { since } },
  });
  if (last !== null) {
    return withScan(
      advancedHead(head.number, last, true, `Authored ${last}, final head ${head.number}.`),
    );
  }
  if (index === -1) return withScan(unobservable(`${stash} is not in the active set.`, previous));
  const maxGap = patience * size;
  if (head.number - since >= maxGap) {
    return withScan(
      advancedHead(
        head.number,
        lastSigned,
        false,
        `No block of its own from ${since} to ${head.number}; ${maxGap} are more than chance.`,
      ),
    );
  }
  return withScan(
    unobservable(
      `No block of its own since ${since}: nothing can be told before ${since + maxGap}.`,
      previous,
    ),
  );
};

/** Guards report their newest block, which can be far ahead of the finalized head. */
const withTip = async (reading: ProbeReading, endpoint: Endpoint): Promise<ProbeReading> => {
  const { url, signal } = endpoint;
  const { result, memory } = reading;
  if (result.observation !== 'failing' && result.observation !== 'halted') return reading;
  const { number } = await fetchHeader(cachedRpc(endpoint), { url }, signal);
  return { result: { ...result, tip: number }, memory };
};

export const polkadotProbe: ChainProbe = {
  observe: async (config, endpoint, previous) => {
    try {
      return await withTip(await observe(config, endpoint, previous), endpoint);
    } catch (error) {
      return probeFailed(error, previous);
    }
  },
  findSignature: async (config, endpoint, above) => {
    const { url, signal } = endpoint;
    try {
      const head = await readHead(config, cachedRpc(endpoint), url, signal);
      if (head.number <= above) return { signed: false, head: head.number, whole: true };
      const from = Math.max(above + 1, head.number - maxBlocks + 1);
      const { last } = await scanBlocks(
        { call: cachedRpc(endpoint), url, stash: parseConfig(config.chain).stash, head, from },
        signal,
      );
      return {
        signed: last !== null,
        head: head.number,
        whole: last !== null || from === above + 1,
      };
    } catch (error) {
      logFailure('Searching for a signature', error);
      return { signed: false, head: null, whole: false };
    }
  },
  getHead: (config, endpoint) =>
    readHead(config, cachedRpc(endpoint), endpoint.url, endpoint.signal).then(
      ({ number }) => number,
      logAndReturn('Reading the head', null),
    ),
};
