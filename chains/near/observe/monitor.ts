import { logAndReturn } from '../../../adapters/os/failure-log.ts';
import type { Findings, HealthReport } from '../../../core/health/checks.ts';
import type { Condition, DutyResult, HealthMemory } from '../../../core/health/reading.ts';
import { formatPercent } from '../../../core/view/format.ts';
import { readNumber, readNumbers } from '../../shared/observe/health-memory.ts';
import type { ChainMonitor, HealthQuery } from '../../interface/monitor.ts';
import { runChecks } from '../../shared/observe/run-checks.ts';
import { parseConfig } from '../config.ts';
import { findValidator } from './find-validator.ts';
import { fetchSyncedStatus } from '../protocol/node-rpc.ts';
import { decodeProtocol, encodeProtocol, fetchProtocol, type Protocol } from './protocol.ts';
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
import {
  describeAbsence,
  describeLeaving,
  formatKickout,
  slashed,
  type SeatInput,
} from './seat-health.ts';
import {
  fetchValidatorSet,
  findKickout,
  findMember,
  isSlashing,
  sickNetworkShare,
  sumOthers,
  producedKinds,
  workKinds,
  type Member,
  type Tally,
  type ValidatorSet,
} from './validators.ts';
import {
  checkDuties,
  checkPenalty,
  checkRewards,
  type Trends,
  type WorkInput,
} from './work-health.ts';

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

/** Reads the rules again in each epoch. */
const readProtocol = async (
  { endpoint, memory }: HealthQuery,
  { epochStart }: ValidatorSet,
): Promise<Protocol> => {
  const known = memory['rulesAt'] === epochStart && decodeProtocol(readNumbers(memory, 'rules'));
  return known || fetchProtocol(endpoint);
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

const isInNextSet = ({ account, set }: SeatInput): boolean => {
  if (!set.next?.length) throw new Error('validators: the response lists no next_validators');
  return set.next.includes(account);
};

const checkWithoutSeat = (seat: SeatInput): Promise<HealthReport['checks']> => {
  const isJoining = seat.set.next?.includes(seat.account);
  const skip = (): Findings => ({ skipped: 'it has no seat in this epoch' });
  return runChecks({
    status: () => ({
      status: isJoining ? 'pending' : 'inactive',
      summary: isJoining ? 'has a seat in the next epoch' : (seat.kickout ?? 'has no seat'),
      conditions: { NotInSet: describeAbsence(seat) },
    }),
    // Losing the seat does not undo a slashing, so an open alert stays.
    slashing: () => (isSlashing(seat.kickout) ? { conditions: { Slashed: slashed } } : {}),
    seat: () => ({
      conditions: { LeavingSet: null },
      gauges: { inNextSet: Number(isInNextSet(seat)) },
    }),
    duties: skip,
    penalty: skip,
    rewards: skip,
  });
};

const checkMember = (
  query: HealthQuery,
  {
    member,
    seat,
    work,
    chainWide,
  }: { member: Member; seat: SeatInput; work: WorkInput; chainWide: boolean },
): Promise<HealthReport['checks']> => {
  const { set } = seat;
  const { trends, head, elapsed, blockMs } = work;
  // The fields are optional, and without them a dead pool may seem to owe nothing.
  const lacksEndorsements = set.total.endorsement.expected === 0 && set.total.chunk.expected > 0;
  const protocol = readProtocol(query, set);
  return runChecks({
    status: () => ({
      status: member.slashed ? 'slashed' : 'active',
      conditions: { NotInSet: null },
      gauges: { setRank: set.current.filter(({ stake }) => stake > member.stake).length + 1 },
    }),
    slashing: () => ({ conditions: { Slashed: member.slashed ? slashed : null } }),
    seat: async () => {
      if (isInNextSet(seat)) return { conditions: { LeavingSet: null }, gauges: { inNextSet: 1 } };
      const endsInMs = await protocol.then(
        ({ epochLength }) => (epochLength - elapsed) * blockMs,
        logAndReturn("Reading the epoch's length", undefined),
      );
      return {
        conditions: { LeavingSet: describeLeaving(seat, endsInMs) },
        gauges: { inNextSet: 0 },
      };
    },
    duties: () => ({
      ...checkDuties(work),
      ...(lacksEndorsements && { unknown: 'validators: the response counts no endorsements' }),
      duties: listDuties(trends, head, chainWide),
      memory: Object.fromEntries(workKinds.map((kind) => [kind, encodeTrend(trends[kind])])),
    }),
    penalty: async () => ({
      ...checkPenalty({ ...work, protocol: await protocol }),
      memory: { rules: encodeProtocol(await protocol), rulesAt: set.epochStart },
    }),
    rewards: async () => checkRewards({ ...work, protocol: await protocol }),
  });
};

const readHealth = async (query: HealthQuery): Promise<HealthReport> => {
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
  const blockMs = measureBlockMs(memory, blocks, nowMs);
  const elapsed = Math.max(1, head - set.epochStart + 1);
  const interval = { elapsed, blocks, isSameEpoch: memory['epoch'] === set.epochStart };
  const network = updateTrend(
    sumOthers(set, account, producedKinds),
    decodeTrend(memory, 'network'),
    interval,
  );

  const member = findMember(set, account);
  const listed = findKickout(set, account);
  // The chain lists the reason during the pool's last epoch, and no longer once it is out.
  const remembered = member ? undefined : query.memory['kickout']?.toString();
  const kickout = listed ? formatKickout(listed) : remembered;
  const seat = { account, set, kickout };
  const toReport = (checks: HealthReport['checks']): HealthReport => ({
    height: head,
    checks: { ...checks, network: { conditions: { ChainDegraded: checkNetwork(network, query) } } },
    memory: {
      head,
      at: Math.round(nowMs / 1_000),
      epoch: set.epochStart,
      blockMs,
      network: encodeTrend(network),
      ...(kickout !== undefined && { kickout }),
    },
  });
  if (!member) return toReport(await checkWithoutSeat(seat));
  const { trends, chainWide } = trackWork(member, { memory, network, interval });
  const work = { trends, head, elapsed, blockMs, open };
  return toReport(await checkMember(query, { member, seat, work, chainWide }));
};

export const nearMonitor: ChainMonitor = { mainDuty: 'endorsement', readHealth, findValidator };
