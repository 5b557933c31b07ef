import * as z from 'zod';
import { logAndReturn } from '../../../adapters/os/failure-log.ts';
import { hasNodes, type MonitoredConfig } from '../../../core/config/config.ts';
import { durationMs } from '../../../core/safety/time.ts';
import { joinUrl, parseJsonResponse, type HttpLimits } from '../../shared/rpc/http.ts';
import type { ProbeMemory, ProbeResult } from '../../interface/probe.ts';
import type { Endpoint } from '../../shared/rpc/round-cache.ts';
import { hasEvidence, header, type Commit } from '../protocol/commit.ts';
import { getIdentity } from '../protocol/identity.ts';
import { rpcReply } from '../protocol/reply.ts';
import { nullIfUnavailable } from './sdk/abci.ts';
import { readSigningInfos } from './sdk/slashing.ts';
import { fetchCached } from './vantage-rpc.ts';

/**
 * Finds evidence that the validator signed twice. That freezes the fleet, so a failed read is never
 * evidence. Instead the probe's memory keeps what is left to read:
 *
 * - `scanFrom`: the first block whose header has not been seen.
 * - `block N`: how often reading that block has failed.
 * - `accused`: the block with evidence against the validator, for duty health.
 * - `tombstone`: whether the validator is tombstoned, once it has left the set and that was read.
 */

const address = z.string().max(100);
const culprits = z.array(z.looseObject({ address })).max(10_000).nullish();
const evidenceItem = z.looseObject({
  value: z.looseObject({
    vote_a: z.looseObject({ validator_address: address }).optional(),
    byzantine_validators: culprits,
    /** The field's name before 1.0. */
    ByzantineValidators: culprits,
  }),
});
const blockReply = rpcReply({
  block: z.object({ evidence: z.object({ evidence: z.array(evidenceItem).max(1_000).nullish() }) }),
});
const headersReply = rpcReply({ block_metas: z.array(z.object({ header })).max(100) });

/** CometBFT's default limit is 21 MiB for a block, whose transactions travel in base64. */
const blockLimits: HttpLimits = { requestMs: durationMs(5_000), maxBytes: 32_000_000 };
/** The most that `/blockchain` returns. */
const headersPerRequest = 20;
const maxHeaderRequests = 3;
const maxBacklogBlocks = 2_000;
/** A block is read again 1, 3, 7 and finally 1,023 blocks later. */
const maxFailures = 10;
const maxBlocksPerProbe = 3;
const maxUnreadBlocks = 10;
const keepAccusationBlocks = 3_000;

type Counts = Readonly<Record<string, number>>;

/** The validators that the block's evidence names. */
const readOffenders = (endpoint: Endpoint, height: number): Promise<ReadonlySet<string> | null> =>
  endpoint.cache.once(`offenders ${height}`, () =>
    endpoint
      .request(
        joinUrl(endpoint.url, `/block?height=${height}`),
        { limits: blockLimits },
        endpoint.signal,
      )
      .then(({ status, text }) => {
        // Parsing the transactions would double the memory that a large block takes.
        const reply = parseJsonResponse({
          status,
          text: text.replace(/"txs":\s*\[[^\]]*/, '"txs":['),
        });
        const offenders = (blockReply.parse(reply).block.evidence.evidence ?? []).flatMap(
          ({ value: { vote_a: vote, byzantine_validators: byzantine, ByzantineValidators } }) => [
            ...(vote === undefined ? [] : [vote.validator_address]),
            ...(byzantine ?? ByzantineValidators ?? []).map((validator) => validator.address),
          ],
        );
        return new Set(offenders);
      })
      .catch(logAndReturn(`Reading the evidence in block ${height}`, null)),
  );

/** Finds the blocks with evidence among those from `from` and below `end`. */
const scanHeaders = (
  endpoint: Endpoint,
  from: number,
  end: number,
): Promise<{ heights: readonly number[]; next: number }> =>
  endpoint.cache.once(`headers ${from} ${end}`, async () => {
    const heights: number[] = [];
    let next = from;
    for (let sent = 0; sent < maxHeaderRequests && next < end; sent += 1) {
      const last = Math.min(end, next + headersPerRequest) - 1;
      const metas = await fetchCached(
        endpoint,
        `/blockchain?minHeight=${next}&maxHeight=${last}`,
        (value) => headersReply.parse(value).block_metas,
      ).catch(logAndReturn('Reading the headers of skipped blocks', []));
      if (metas.length === 0) break;
      heights.push(
        ...metas.filter((meta) => hasEvidence(meta.header)).map((meta) => meta.header.height),
      );
      // A lagging node returns fewer.
      next = Math.min(last, Math.max(next, ...metas.map((meta) => meta.header.height))) + 1;
    }
    return { heights, next };
  });

/** The first block whose header has not been seen, if the probe reads the commits from `first` on. */
const getScanStart = (memory: ProbeMemory | undefined, first: number): number =>
  Math.max(memory?.counts?.['scanFrom'] ?? memory?.head ?? first, first - maxBacklogBlocks, 1);

/** Whether the vantage shows every unseen header below `first`. The round keeps the response. */
export const canScanHeaders = async (
  endpoint: Endpoint,
  memory: ProbeMemory | undefined,
  first: number,
): Promise<boolean> =>
  (await scanHeaders(endpoint, getScanStart(memory, first), first)).next === first;

const listUnread = (counts: Counts): [height: number, failures: number][] =>
  Object.entries(counts)
    .filter(([name]) => name.startsWith('block '))
    .map(([name, failures]) => [Number(name.slice('block '.length)), failures]);

/** The blocks whose evidence could not be read so far. */
export const listUnreadBlocks = (counts: Counts): number[] =>
  listUnread(counts).map(([height]) => height);

/** Reads the blocks that are due, and updates `unread`. @returns one that accuses the validator. */
const readDueBlocks = async (
  endpoint: Endpoint,
  unread: Map<number, number>,
  { own, final }: { readonly own: string; readonly final: number },
): Promise<number | undefined> => {
  const due = [...unread].filter(([height, failures]) => final >= height + 2 ** failures - 1);
  for (const [height, failures] of due.sort((a, b) => a[1] - b[1]).slice(0, maxBlocksPerProbe)) {
    const offenders = await readOffenders(endpoint, height);
    if (offenders || failures >= maxFailures) unread.delete(height);
    else unread.set(height, failures + 1);
    if (offenders?.has(own)) return height;
  }
  return undefined;
};

/** 1 or 0, or undefined if it could not be read. */
const readTombstone = (endpoint: Endpoint, own: string): Promise<number | undefined> =>
  readSigningInfos(endpoint)
    .catch(nullIfUnavailable)
    .then(
      (read) => Number(read?.find(own)?.isTombstoned === true),
      logAndReturn('Reading the signing infos', undefined),
    );

export interface EvidenceCheck {
  readonly found: Pick<ProbeResult, 'slashed' | 'offences'>;
  /** To be appended to the probe's message. */
  readonly note: string;
  readonly counts: Counts;
}

const describeOffence = (
  own: string,
  height: number | undefined,
  isTombstoned: boolean,
): EvidenceCheck['found'] => {
  const tombstone = `tombstone ${own}`;
  if (height !== undefined) {
    const slashed = `Block ${height} holds evidence that ${own} signed twice.`;
    // The tombstone that follows is no second offence.
    return { slashed, offences: [`evidence ${height}`, tombstone] };
  }
  const slashed = `The chain has tombstoned ${own}, because it signed twice.`;
  return isTombstoned ? { slashed, offences: [tombstone] } : {};
};

/** @param query.commits the commits that this probe has read, oldest first. Never rejects. */
export const checkEvidence = async (
  config: MonitoredConfig,
  endpoint: Endpoint,
  query: { commits: readonly Commit[]; memory: ProbeMemory | undefined; inSet: boolean },
): Promise<EvidenceCheck> => {
  const { commits, memory, inSet } = query;
  const own = getIdentity(config).address;
  const before = memory?.counts ?? {};
  const first = commits[0]?.height ?? 0;
  const final = first + commits.length - 1;
  const from = getScanStart(memory, first);
  const skipped = from < first ? await scanHeaders(endpoint, from, first) : null;
  const flagged = commits.filter(({ evidence }) => evidence).map(({ height }) => height);
  const unread = new Map([
    ...[...(skipped?.heights ?? []), ...flagged].map((height) => [height, 0] as const),
    ...listUnread(before),
  ]);
  const accusing =
    unread.size > 0 ? await readDueBlocks(endpoint, unread, { own, final }) : undefined;
  // Duty health reports the tombstone of a validator without nodes.
  const needsTombstone = !inSet && hasNodes(config);
  const tombstone = needsTombstone
    ? (before['tombstone'] ?? (await readTombstone(endpoint, own)))
    : undefined;
  const accused = accusing ?? before['accused'];
  const left = [...unread].sort(([a], [b]) => a - b).slice(0, maxUnreadBlocks);
  return {
    found: describeOffence(own, accusing, tombstone === 1),
    note: left[0] ? ` The evidence in block ${left[0][0]} has not been read yet.` : '',
    counts: {
      ...(skipped && skipped.next < first && { scanFrom: skipped.next }),
      ...Object.fromEntries(left.map(([height, failures]) => [`block ${height}`, failures])),
      ...(accused !== undefined && final - accused < keepAccusationBlocks && { accused }),
      ...(tombstone !== undefined && { tombstone }),
    },
  };
};
