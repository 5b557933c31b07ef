import type { ConditionType } from '../../../core/config/health.ts';
import type { Findings } from '../../../core/health/checks.ts';
import type { Condition } from '../../../core/health/reading.ts';
import { formatDuration } from '../../../core/format.ts';
import { formatPercent } from '../../../core/view/format.ts';
import type { Protocol } from './protocol.ts';
import { getMissed, getMissRate, type Trend } from './recent-work.ts';
import { producedKinds, workKinds, type Tally, type WorkKind } from './validators.ts';

/** Checks a NEAR validator's blocks, chunks and endorsements, each against its own threshold. */

/** One or two misses are chance, however few duties were due. */
const minMisses = 3;
/** The recent share of misses. A dead node reaches the first within four minutes. */
const missRates = { raise: 0.3, clear: 0.15 };
/** Shares of the misses that the epoch allows. */
const budgetShares = { warning: 0.1, critical: 0.5, clear: 0.8 };
const criticalWithinMs = 3_600_000;
/** From here on the duties that remain are few, so that even one miss can decide. */
const lateEpochShare = 0.75;
const rewardShares = { raise: 0.8, clear: 0.9 };

export type Trends = Readonly<Record<WorkKind, Trend>>;

export interface WorkInput {
  readonly trends: Trends;
  readonly head: number;
  /** Blocks since the epoch began. */
  readonly elapsed: number;
  readonly blockMs: number;
  readonly open: ReadonlySet<ConditionType>;
}

type EpochInput = WorkInput & { readonly protocol: Protocol };

const formatWork = (kind: WorkKind, { produced, expected }: Tally): string =>
  `${produced} of ${expected} ${kind}s`;

const checkMissing = ({ trends, open }: WorkInput): Condition | null => {
  const isOpen = open.has('MissingDuties');
  const failing = workKinds.filter((kind) =>
    isOpen
      ? getMissRate(trends[kind]) >= missRates.clear && trends[kind].total.expected > 0
      : getMissRate(trends[kind]) >= missRates.raise && trends[kind].missed >= minMisses,
  );
  if (failing.length === 0) return null;
  const rates = failing.map(
    (kind) => `${formatPercent(getMissRate(trends[kind]), 0)} of its ${kind}s`,
  );
  return {
    severity: 'warning',
    message: `It has recently missed ${rates.join(', ')}.`,
    action: "Check the node's log, disk, CPU and peers.",
  };
};

/** The duties that the whole epoch will bring. They are drawn evenly over its blocks. */
const projectDuties = ({ expected }: Tally, { protocol, elapsed }: EpochInput): number =>
  expected * Math.max(1, protocol.epochLength / elapsed);

interface Forecast {
  readonly kind: WorkKind;
  /** Blocks until the threshold can no longer be met. 0 if that has happened, and Infinity if the epoch ends first. */
  readonly blocksLeft: number;
  /** The share of the allowed misses that is used. */
  readonly used: number;
}

const forecastKickout = (kind: WorkKind, input: EpochInput): Forecast[] => {
  const { trends, protocol, elapsed, open } = input;
  const trend = trends[kind];
  const { total } = trend;
  if (total.expected === 0) return [];
  const duties = projectDuties(total, input);
  // Rounding keeps a validator that is exactly at the threshold, which the chain does not remove.
  const allowed = +(duties * (1 - protocol.kickout[kind])).toFixed(6);
  const missed = getMissed(total);
  const used = missed / allowed;
  const isLate = elapsed >= protocol.epochLength * lateEpochShare;
  if (missed > allowed && (missed >= minMisses || isLate)) return [{ kind, blocksLeft: 0, used }];
  const rate = getMissRate(trend);
  const finalMisses = missed + rate * (duties - total.expected);
  const isHeading = open.has('PenaltyAhead')
    ? finalMisses > allowed * budgetShares.clear
    : finalMisses > allowed &&
      used >= budgetShares.warning &&
      Math.min(missed, trend.missed) >= minMisses;
  if (!isHeading) return [];
  if (finalMisses <= allowed) return [{ kind, blocksLeft: Infinity, used }];
  // The average needs minutes to catch up with a node that has stopped.
  const hasStopped = trend.added?.produced === 0 && trend.added.expected >= minMisses;
  const missesPerBlock = ((hasStopped ? 1 : rate) * total.expected) / elapsed;
  return [{ kind, blocksLeft: Math.max(1, Math.ceil((allowed - missed) / missesPerBlock)), used }];
};

/** Endorsements remove only a validator that produces neither blocks nor chunks. */
const findNextKickout = (input: EpochInput): Forecast | undefined => {
  const { block, chunk } = input.trends;
  const onlyEndorses = block.total.expected === 0 && chunk.total.expected === 0;
  const kinds: readonly WorkKind[] = onlyEndorses ? ['endorsement'] : producedKinds;
  return kinds
    .flatMap((kind) => forecastKickout(kind, input))
    .sort((left, right) => left.blocksLeft - right.blocksLeft || right.used - left.used)[0];
};

const describeKickout = ({ kind, blocksLeft, used }: Forecast, input: EpochInput): Condition => {
  const { trends, protocol, elapsed, blockMs } = input;
  const epochEnd = formatDuration((protocol.epochLength - elapsed) * blockMs);
  const facts = `It has produced ${formatWork(kind, trends[kind].total)} in this epoch, and needs ${formatPercent(protocol.kickout[kind], 0)}.`;
  if (blocksLeft === 0) {
    return {
      severity: 'critical',
      message: `${facts} It can no longer reach that. Expect a kick-out when the epoch ends in ${epochEnd}.`,
      action:
        'Repair the node. Call ping on the pool in the next epoch, to apply for a seat again.',
    };
  }
  if (blocksLeft === Infinity) {
    return {
      severity: 'warning',
      message: `${facts} It has used ${formatPercent(used)} of the misses that the epoch allows.`,
      action: `Avoid any downtime until the epoch ends in ${epochEnd}.`,
    };
  }
  const leftMs = blocksLeft * blockMs;
  return {
    severity: leftMs <= criticalWithinMs || used >= budgetShares.critical ? 'critical' : 'warning',
    message: `${facts} At its recent rate of misses, a kick-out is unavoidable in ${formatDuration(leftMs)}.`,
    action: `Repair the node within ${formatDuration(leftMs)}.`,
  };
};

/** The share of the epoch's reward that remains if the validator misses nothing more. */
const getAttainableReward = (input: EpochInput): number => {
  const { trends, protocol } = input;
  const ratios = workKinds
    .filter((kind) => trends[kind].total.expected > 0)
    .map((kind) => {
      const { total } = trends[kind];
      const best = 1 - getMissed(total) / projectDuties(total, input);
      // Endorsements count as all or nothing.
      return kind === 'endorsement' ? Number(best >= protocol.kickout.endorsement) : best;
    });
  if (ratios.length === 0) return 1;
  const online = ratios.reduce((sum, ratio) => sum + ratio, 0) / ratios.length;
  const { minOnline, maxOnline } = protocol;
  if (online >= maxOnline) return 1;
  return online < minOnline ? 0 : (online - minOnline) / (maxOnline - minOnline);
};

const describeLostReward = (reward: number, { trends, open }: WorkInput): Condition | null => {
  const hasEnoughMisses =
    getMissed(trends.block.total) + getMissed(trends.chunk.total) >= minMisses ||
    (reward === 0 && getMissed(trends.endorsement.total) >= minMisses);
  const limit = open.has('LowRewards') ? rewardShares.clear : rewardShares.raise;
  if (reward >= limit || !hasEnoughMisses) return null;
  const work = workKinds
    .filter((kind) => trends[kind].total.expected > 0)
    .map((kind) => formatWork(kind, trends[kind].total));
  return {
    severity: 'warning',
    message: `It has lost about ${formatPercent(1 - reward, 0)} of this epoch's reward. It produced ${work.join(', ')}.`,
    action: 'Find the cause of the misses. The next epoch starts from zero.',
  };
};

const ratioGauges = {
  block: 'blockRatio',
  chunk: 'chunkRatio',
  endorsement: 'endorsementRatio',
} as const;

export const checkDuties = (input: WorkInput): Findings => {
  const { trends } = input;
  const ratios = workKinds
    .filter((kind) => trends[kind].total.expected > 0)
    .map((kind) => ({ kind, ratio: trends[kind].total.produced / trends[kind].total.expected }));
  const gauges = Object.fromEntries(
    ratios.map(({ kind, ratio }) => [ratioGauges[kind], +ratio.toFixed(4)]),
  );
  const summary =
    ratios.map(({ kind, ratio }) => `${kind}s ${formatPercent(ratio, 0)}`).join(', ') ||
    'no duty yet in this epoch';
  return { summary, gauges, conditions: { MissingDuties: checkMissing(input) } };
};

export const checkPenalty = (input: EpochInput): Findings => {
  const kickout = findNextKickout(input);
  if (!kickout) return { conditions: { PenaltyAhead: null } };
  const { blocksLeft } = kickout;
  const gauges = {
    penaltyInSeconds: Math.round((blocksLeft * input.blockMs) / 1_000),
    penaltyHeight: input.head + blocksLeft,
  };
  return {
    conditions: { PenaltyAhead: describeKickout(kickout, input) },
    ...(Number.isFinite(blocksLeft) && { gauges }),
  };
};

export const checkRewards = (input: EpochInput): Findings => {
  const reward = getAttainableReward(input);
  return {
    conditions: { LowRewards: describeLostReward(reward, input) },
    gauges: { rewardsRatio: +reward.toFixed(3) },
  };
};
