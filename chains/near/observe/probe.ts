import { logAndReturn, logFailure } from '../../../adapters/os/failure-log.ts';
import { hasNodes, type Policy, type MonitoredConfig } from '../../../core/config/config.ts';
import type { DutyResult } from '../../../core/health/reading.ts';
import type { DurationMs } from '../../../core/safety/time.ts';
import {
  advancedHead,
  attributeHalt,
  noDutyDue,
  notInSet,
  unchangedHead,
  unobservable,
  probeFailed,
  withParsedConfig,
  type PreviousProbe,
  type ChainProbe,
  type SignatureSearch,
  type ProbeReading,
  type WorkCounts,
} from '../../interface/probe.ts';
import { findBestWindow } from '../../shared/observe/quiet-time.ts';
import { cachedRpc, type Endpoint } from '../../shared/rpc/round-cache.ts';
import { findApproval } from './approvals.ts';
import { parseConfig, type NearChain } from '../config.ts';
import { fetchSyncedStatus, type Status } from '../protocol/node-rpc.ts';
import {
  fetchValidatorSet,
  findKickout,
  findMember,
  getStakeShare,
  hasValidatorSet,
  isSlashing,
  sickNetworkShare,
  sumOthers,
  sumTallies,
  type Member,
  type ValidatorSet,
} from './validators.ts';
import { fetchMaintenanceWindows } from '../protocol/windows.ts';

/**
 * Probes NEAR: does the head advance, and does the validator do its expected work? All kinds of work
 * are added up, because a node that still endorses is alive. The monitor checks each kind separately.
 */

/** Vantages differ by a block or two. Rounding the head makes them report the same duty. */
const blocksPerDuty = 8;

/** A little over a minute, so that the counters usually come with the monitor's request. */
const maxUncountedBlocks = 110;
/** A pool that only endorses shows no other sign of life, so its counters are read twice as often. */
const maxUnseenBlocks = maxUncountedBlocks / 2;
/** With more misses than this share, every probe reads its counters. */
const maxSteadyMissShare = 0.1;

/** The shortest block time. A caller that waits must check again afterwards. */
const blockMs = 600;
/** Three minutes, enough for neard to restart. */
const quietBlocks = 300;

interface ProbeConfig {
  readonly chain: NearChain;
  readonly policy: Pick<Policy, 'haltAfterMs'>;
  /** No failover depends on the probe, so it need not read the counters every time. */
  readonly isOnlyWatched: boolean;
}

/** @throws Error if this vantage is unusable. */
const readHead = async ({ chain }: ProbeConfig, endpoint: Endpoint): Promise<number> =>
  (await fetchSyncedStatus(endpoint, chain.chainId)).sync_info.latest_block_height;

const withCounts = (reading: ProbeReading, counts: WorkCounts | undefined): ProbeReading =>
  counts ? { ...reading, memory: { ...reading.memory, counts } } : reading;

const toCounts = ({ account, work }: Member, set: ValidatorSet): WorkCounts => {
  const others = sumOthers(set, account, ['endorsement']);
  return {
    epochStart: set.epochStart,
    ...sumTallies(Object.values(work)),
    endorsed: work.endorsement.produced,
    unendorsed: work.endorsement.expected - work.endorsement.produced,
    othersDue: others.expected,
    othersMissed: others.expected - others.produced,
  };
};

/**
 * The share of the blocks since the last counters in which the validator was not seen working.
 * Its misses are attributed to those, or its earlier work would hide a failure for one more probe.
 */
const getUnseenShare = (
  head: number,
  counts: WorkCounts,
  previous: PreviousProbe | null,
): number => {
  const { seenAt, countedAt = 0 } = previous?.memory.counts ?? {};
  const from = Math.max(countedAt, counts['epochStart'] ?? 0);
  return seenAt === undefined || seenAt <= from ? 1 : (head - seenAt) / (head - from);
};

/**
 * Vantages read the counters at different times. Spread over the blocks since `from`, the work that
 * two of them report counts once. A pool that has stopped did its work first.
 */
const spreadDuty = (duty: DutyResult, from: number, hasStopped: boolean): DutyResult[] => {
  const { at, done, missed } = duty;
  const length = Math.max(
    1,
    Math.ceil(Math.min(at - from, 2 * maxUncountedBlocks) / blocksPerDuty),
  );
  const sumUpTo = (part: number): { done: number; missed: number } => {
    const scale = (count: number): number => Math.round((count * part) / length);
    if (!hasStopped) return { done: scale(done), missed: scale(missed) };
    const due = scale(done + missed);
    return { done: Math.min(done, due), missed: Math.max(0, due - done) };
  };
  return Array.from({ length }, (_, part) => ({
    ...duty,
    at: at - (length - 1 - part) * blocksPerDuty,
    done: sumUpTo(part + 1).done - sumUpTo(part).done,
    missed: sumUpTo(part + 1).missed - sumUpTo(part).missed,
  }));
};

const evaluate = (
  head: number,
  counts: WorkCounts,
  previous: PreviousProbe | null,
  unseenShare: number,
): ProbeReading => {
  const before = previous?.memory.counts;
  // Counters reset with each epoch.
  const baseline = before?.['epochStart'] === counts['epochStart'] ? before : undefined;
  const getAdded = (name: string): number => (counts[name] ?? 0) - (baseline?.[name] ?? 0);
  const expected = getAdded('expected');
  const produced = getAdded('produced');
  const missed = expected - produced;
  const last = previous?.memory.lastSigned ?? null;
  if (produced < 0 || missed < 0) {
    return unobservable(
      `The vantage reports impossible counts: ${produced} produced, ${expected} expected.`,
      null,
    );
  }
  if (expected === 0) {
    return withCounts(noDutyDue(head, last, `No duty was due up to block ${head}.`), counts);
  }
  const message = `It produced ${produced} of ${expected} blocks, chunks and endorsements, head ${head}.`;
  if (missed > produced && before === undefined) {
    // These are the whole epoch's misses, and the outage may have ended hours ago.
    return withCounts(noDutyDue(head, last, `In this epoch so far: ${message}`), counts);
  }
  // Nobody can endorse a chunk that is missing, and a move does not help with that.
  const chainWide = getAdded('othersMissed') > getAdded('othersDue') * sickNetworkShare;
  const signed = missed <= (expected * unseenShare) / 2 || (chainWide && produced > 0);
  const { result, memory } = advancedHead(head, signed ? head : last, signed, message);
  if (before === undefined)
    return withCounts({ result: { ...result, mayBeOld: true }, memory }, counts);
  const duty = {
    kind: 'endorsement',
    at: head - (head % blocksPerDuty),
    done: getAdded('endorsed'),
    missed: getAdded('unendorsed'),
    ...(chainWide && signed && { chainWide }),
  } as const;
  const isRecent = baseline?.['endorsed'] !== undefined && duty.done >= 0 && duty.missed >= 0;
  if (!isRecent) return withCounts({ result, memory }, counts);
  const steady = Number(missed <= expected * maxSteadyMissShare);
  const { countedAt = head } = baseline;
  const hasSkippedCounters = (previous?.memory.head ?? countedAt) > countedAt;
  const duties = hasSkippedCounters ? spreadDuty(duty, countedAt, !signed) : [duty];
  return withCounts({ result: { ...result, duties }, memory }, { ...counts, steady });
};

const withSlashing = (
  { result, memory }: ProbeReading,
  slashed: string,
  epoch: number,
): ProbeReading => ({
  result: { ...result, slashed, offences: [`epoch ${epoch}`] },
  memory,
});

const observeInactive = (account: string, set: ValidatorSet, head: number): ProbeReading => {
  const reason = findKickout(set, account)?.reason;
  if (reason === undefined)
    return notInSet(head, null, `${account} is not a validator in this epoch.`);
  const reading = notInSet(head, null, `${account} was kicked out in the last epoch: ${reason}.`);
  return isSlashing(reason)
    ? withSlashing(reading, `Kicked out: ${reason}.`, set.epoch - 1)
    : reading;
};

const observeNewBlocks = async (
  { chain: { accountId: account }, isOnlyWatched }: ProbeConfig,
  endpoint: Endpoint,
  { status, previous }: { readonly status: Status; readonly previous: PreviousProbe | null },
): Promise<ProbeReading> => {
  const head = status.sync_info.latest_block_height;
  const before = previous?.memory;
  const mayWait = isOnlyWatched && before?.observation === 'signing';
  const approval =
    mayWait &&
    (await findApproval(endpoint, { status, account, above: before.head ?? head }).catch(
      logAndReturn('Reading the approvals', 'unseen' as const),
    ));
  const { countedAt = -Infinity, steady } = before?.counts ?? {};
  const maySkip = (blocks: number): boolean =>
    head - countedAt <= blocks && !hasValidatorSet(endpoint);
  if (mayWait && approval === 'seen' && maySkip(maxUncountedBlocks)) {
    const reading = advancedHead(head, head, true, `It approved a new block, head ${head}.`);
    return withCounts(reading, { ...before.counts, seenAt: head });
  }
  if (mayWait && approval === 'not-due' && steady === 1 && maySkip(maxUnseenBlocks)) {
    const message = `It endorsed up to block ${countedAt}, when its work was last counted.`;
    const reading = advancedHead(head, before.lastSigned, true, message);
    return withCounts(reading, before.counts);
  }
  const set = await fetchValidatorSet(endpoint);
  const member = findMember(set, account);
  if (!member) return observeInactive(account, set, head);
  const counts = { ...toCounts(member, set), countedAt: head };
  const unseenShare = approval === 'seen' ? 1 : getUnseenShare(head, counts, previous);
  const reading = evaluate(head, counts, previous, unseenShare);
  return member.slashed
    ? withSlashing(reading, 'The validator is marked as slashed.', set.epoch)
    : reading;
};

const probe = {
  observe: async (
    config: ProbeConfig,
    endpoint: Endpoint,
    previous: PreviousProbe | null,
  ): Promise<ProbeReading> => {
    const { accountId, chainId } = config.chain;
    try {
      const status = await fetchSyncedStatus(endpoint, chainId);
      const head = status.sync_info.latest_block_height;
      const previousHead = previous?.memory.head ?? null;
      if (previous !== null && previousHead !== null && head <= previousHead) {
        return await attributeHalt(
          unchangedHead(previous, previousHead, config.policy.haltAfterMs),
          async () => getStakeShare(await fetchValidatorSet(endpoint), accountId),
        );
      }
      return await observeNewBlocks(config, endpoint, { status, previous });
    } catch (error) {
      // Without the counters, the next probe would take the epoch's earlier work for a signature.
      return withCounts(probeFailed(error, previous), previous?.memory.counts);
    }
  },
  /** Endorsements name no author, so only counters that rise above that height show a signature. */
  findSignature: async (
    config: ProbeConfig,
    endpoint: Endpoint,
    above: number,
    earlier?: WorkCounts,
  ): Promise<SignatureSearch> => {
    try {
      const head = await readHead(config, endpoint);
      if (head <= above) return { signed: false, head, whole: true };
      const set = await fetchValidatorSet(endpoint);
      const member = findMember(set, config.chain.accountId);
      const { produced } = sumTallies(Object.values(member?.work ?? {}));
      const { epochStart } = set;
      const counts = earlier?.['epochStart'] === epochStart ? earlier : { epochStart, produced };
      const isNewEpoch = epochStart > above + 1;
      const signed = produced > (isNewEpoch ? 0 : (counts['produced'] ?? Infinity));
      return { signed, head, whole: false, counts };
    } catch (error) {
      logFailure('Searching for a signature', error);
      return { signed: false, head: null, whole: false };
    }
  },
  getHead: (config: ProbeConfig, endpoint: Endpoint): Promise<number | null> =>
    readHead(config, endpoint).catch(logAndReturn('Reading the head', null)),
  /** Windows consider only blocks and chunks, not endorsements. */
  getQuietDelay: async (
    config: ProbeConfig,
    endpoint: Endpoint,
    withinMs: DurationMs,
  ): Promise<number | null> => {
    const { url, signal } = endpoint;
    try {
      const head = await readHead(config, endpoint);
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

const toProbeConfig = (config: MonitoredConfig): ProbeConfig => ({
  chain: parseConfig(config.chain),
  policy: config.policy,
  isOnlyWatched: !hasNodes(config),
});

export const nearProbe: ChainProbe = withParsedConfig(toProbeConfig, probe);
