import { logAndReturn } from '../../adapters/os/failure-log.ts';
import type {
  Condition,
  DutyResult,
  HealthMemory,
  HealthReading,
} from '../../core/health/reading.ts';
import { formatPercent } from '../../core/view/format.ts';
import { readNumber, readNumbers } from '../health-memory.ts';
import type { ChainMonitor, HealthQuery } from '../monitor.ts';
import { parseConfig } from './config.ts';
import { findValidator } from './find-validator.ts';
import { fetchSyncedStatus } from './node-rpc.ts';
import { decodeProtocol, encodeProtocol, fetchProtocol } from './protocol.ts';
import {
  decodeTrend,
  encodeTrend,
  getAdded,
  getMissed,
  getMissRate,
  updateTrend,
  type Interval,
  type Trend,
} from './recent-work.ts';
import { describeAbsence, describeLeaving, formatKickout, slashed } from './seat-health.ts';
import {
  fetchValidatorSet,
  findKickout,
  findMember,
  sickNetworkShare,
  sumOthers,
  producedKinds,
  workKinds,
  type Member,
  type Tally,
  type ValidatorSet,
} from './validators.ts';
import { checkWork, type Trends } from './work-health.ts';

/** NEAR's duty health: two requests a minute for any number of pools, and one more each epoch. */

/** Mainnet's block time, until one has been measured. */
const defaultBlockMs = 600;
/** The recent share of all blocks and chunks that the network missed. */
const networkMissRates = { raise: sickNetworkShare, clear: 0.08 };
/** In a bad minute of the network, a pool is at fault only if it misses this much more. */
const excusedMargin = 0.25;
/** After this many blocks, lower counters are accepted: the higher ones may have been wrong. */
const maxStaleBlocks = 1_000;

/** A moving average. One interval can at most double it, so that a halt distorts no forecast. */
const measureBlockMs = (memory: HealthMemory, blocks: number, nowMs: number): number => {
  const before = readNumber(memory, 'blockMs');
  const readSeconds = readNumber(memory, 'at');
  if (readSeconds === undefined || blocks < 10) return before ?? defaultBlockMs;
  const average = before ?? defaultBlockMs;
  const sample = Math.min((nowMs - readSeconds * 1_000) / blocks, 2 * average);
  return sample > 0 ? Math.round(average + (sample - average) / 4) : average;
};

/** Reads the rules again in each epoch. If that fails, the last ones apply. */
const readProtocol = async (
  { endpoint, memory }: HealthQuery,
  epochStart: number,
): Promise<HealthMemory> => {
  const { rules, rulesAt } = memory;
  const known = rules === undefined || rulesAt === undefined ? {} : { rules, rulesAt };
  if (rulesAt === epochStart) return known;
  return fetchProtocol(endpoint).then(
    (protocol) => ({ rules: encodeProtocol(protocol), rulesAt: epochStart }),
    logAndReturn('Reading the kick-out thresholds', known),
  );
};

const getMissShare = (tally: Tally | null | undefined): number =>
  tally && tally.expected > 0 ? getMissed(tally) / tally.expected : 0;

const checkNetwork = (network: Trend, { open }: HealthQuery): Condition | null => {
  const rate = getMissRate(network);
  if (rate < networkMissRates[open.has('ChainDegraded') ? 'clear' : 'raise']) return null;
  return {
    severity: 'warning',
    message: `The network has recently missed ${formatPercent(rate, 0)} of all blocks and chunks.`,
    action: "Check NEAR's announcements. Misses at that rate are not your node's fault.",
  };
};

const trackWork = (
  { work }: Member,
  { memory, network, interval }: { memory: HealthMemory; network: Trend; interval: Interval },
): { trends: Trends; chainWide: boolean } => {
  const before = decodeTrend(memory, 'endorsement');
  const ownShare = getMissShare(before && getAdded(work.endorsement, before, interval));
  const networkShare = getMissShare(network.added);
  const chainWide =
    networkShare >= networkMissRates.raise && ownShare <= networkShare + excusedMargin;
  const track = (kind: keyof Trends): Trend =>
    updateTrend(work[kind], decodeTrend(memory, kind), interval, chainWide);
  return {
    trends: { block: track('block'), chunk: track('chunk'), endorsement: track('endorsement') },
    chainWide,
  };
};

/** The probe reports endorsements. */
const listDuties = (trends: Trends, at: number, chainWide: boolean): DutyResult[] =>
  producedKinds.flatMap((kind) => {
    const { added } = trends[kind];
    if (!added || added.expected === 0) return [];
    return [{ kind, at, done: added.produced, missed: getMissed(added), chainWide }];
  });

/** Behind a load balancer, the counters may come from a node that is behind the one with the head. */
const isStale = (set: ValidatorSet, account: string, memory: HealthMemory): boolean => {
  const epochStart = readNumber(memory, 'epoch') ?? 0;
  if (set.epochStart !== epochStart) return set.epochStart < epochStart;
  const work = findMember(set, account)?.work;
  const totals = { ...work, network: sumOthers(set, account, producedKinds) };
  return Object.entries(totals).some(([key, total]) => {
    const before = decodeTrend(memory, key)?.total;
    return before && (total.produced < before.produced || getMissed(total) < getMissed(before));
  });
};

const readHealth = async (query: HealthQuery): Promise<HealthReading> => {
  const { endpoint, open, nowMs } = query;
  const { chainId, accountId: account } = parseConfig(query.config.chain);
  const head = (await fetchSyncedStatus(endpoint, chainId)).sync_info.latest_block_height;
  const set = await fetchValidatorSet(endpoint);
  const blocks = head - (readNumber(query.memory, 'head') ?? head);
  const isBehind = isStale(set, account, query.memory);
  if (isBehind && blocks >= 0 && blocks < maxStaleBlocks) {
    throw new Error('its counters are behind the last reading');
  }
  const memory = isBehind || blocks < 0 ? {} : query.memory;
  const rules = await readProtocol(query, set.epochStart);
  const protocol = decodeProtocol(readNumbers(rules, 'rules'));
  const blockMs = measureBlockMs(memory, blocks, nowMs);
  const elapsed = Math.max(1, head - set.epochStart + 1);
  const interval = { elapsed, blocks, isSameEpoch: memory['epoch'] === set.epochStart };
  const network = updateTrend(
    sumOthers(set, account, producedKinds),
    decodeTrend(memory, 'network'),
    interval,
  );

  const member = findMember(set, account);
  const isInNextSet = set.next?.includes(account);
  const listed = findKickout(set, account);
  // The chain lists the reason during the pool's last epoch, and no longer once it is out.
  const remembered = member ? undefined : query.memory['kickout']?.toString();
  const kickout = listed ? formatKickout(listed) : remembered;
  const seat = { account, set, kickout };
  const common = {
    height: head,
    conditions: { ChainDegraded: checkNetwork(network, query) },
    gauges: isInNextSet === undefined ? {} : { inNextSet: Number(isInNextSet) },
    memory: {
      ...rules,
      head,
      at: Math.round(nowMs / 1_000),
      epoch: set.epochStart,
      blockMs,
      network: encodeTrend(network),
      ...(kickout !== undefined && { kickout }),
    },
  };
  if (!member) {
    const noWork = { MissingDuties: null, PenaltyAhead: null, LowRewards: null, LeavingSet: null };
    return {
      ...common,
      status: isInNextSet ? 'pending' : 'inactive',
      summary: isInNextSet ? 'has a seat in the next epoch' : (kickout ?? 'has no seat'),
      conditions: { ...common.conditions, ...noWork, NotInSet: describeAbsence(seat) },
    };
  }

  const { trends, chainWide } = trackWork(member, { memory, network, interval });
  const work = checkWork({ trends, protocol, head, elapsed, blockMs, open });
  const epochEndsInMs = protocol && (protocol.epochLength - elapsed) * blockMs;
  return {
    height: head,
    status: member.slashed ? 'slashed' : 'active',
    summary: work.summary,
    conditions: {
      ...common.conditions,
      ...work.conditions,
      NotInSet: null,
      Slashed: member.slashed ? slashed : null,
      ...(isInNextSet !== undefined && {
        LeavingSet: isInNextSet ? null : describeLeaving(seat, epochEndsInMs),
      }),
    },
    gauges: {
      ...common.gauges,
      ...work.gauges,
      setRank: set.current.filter(({ stake }) => stake > member.stake).length + 1,
    },
    duties: listDuties(trends, head, chainWide),
    memory: {
      ...common.memory,
      ...Object.fromEntries(workKinds.map((kind) => [kind, encodeTrend(trends[kind])])),
    },
  };
};

export const nearMonitor: ChainMonitor = { mainDuty: 'endorsement', readHealth, findValidator };
