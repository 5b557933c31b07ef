import type { Findings } from '../../../../core/health/checks.ts';
import type { Condition, Conditions } from '../../../../core/health/reading.ts';
import { formatUtc } from '../../../../core/safety/time.ts';
import { formatDuration } from '../../../../core/format.ts';
import { formatPercent } from '../../../../core/view/format.ts';
import type { SigningInfo } from '../sdk/slashing.ts';
import { optional, required, unknownIfFailed } from './attempt.ts';
import { getReadingIntervalMs } from './chain-facts.ts';
import type { CheckContext } from './context.ts';
import {
  fillWindow,
  findCurrentSpan,
  getRate,
  getRateBound,
  predictBlocksToJail,
  type Span,
} from './miss-history.ts';
import { getWindowState, type TrackedMisses } from './track-misses.ts';

/** An active validator's misses: are they too many, and when do they lead to jail? */

/** A restart costs fewer blocks than this, or is over by the next reading. */
const minMisses = 10;
const missingRate = { raise: 0.1, clear: 0.05 };
/** Shares of the allowance, at which the next outage would leave little time. */
const usedShare = { raise: 0.5, clear: 0.4 };
/** Sooner than this cannot wait for the morning. */
const criticalMs = 8 * 3_600_000;

const numberFormat = new Intl.NumberFormat('en-US');
const formatCount = (count: number): string => numberFormat.format(count);

export interface DowntimeQuery extends CheckContext {
  readonly misses: TrackedMisses;
  /** Much of the network misses blocks, or did a moment ago. */
  readonly isChainSick: boolean;
}

/** The next reading confirms it. A first reading does not wait, because it may be the only one. */
const getDelay = ({ misses, facts }: DowntimeQuery): Pick<Condition, 'forMs'> =>
  misses.isFirst ? {} : { forMs: 1.5 * getReadingIntervalMs(facts) };

const checkRate = (query: DowntimeQuery, current: Span): Conditions => {
  const rate = getRate(current);
  const isOpen = query.open.has('MissingDuties');
  if (rate < missingRate.clear) return { MissingDuties: null };
  if (query.isChainSick && rate < 1) return {};
  const isHigh = current.missed >= minMisses && getRateBound(current, -1) >= missingRate.raise;
  if (!isHigh) return isOpen ? {} : { MissingDuties: null };
  return {
    MissingDuties: {
      severity: 'warning',
      message: `It missed ${formatCount(current.missed)} of the last ${formatCount(current.blocks)} blocks (${formatPercent(rate)}).`,
      action: "Check the node's peers, disk and clock, and its link to the signer.",
      ...getDelay(query),
    },
  };
};

const forecastJail = (query: DowntimeQuery, info: SigningInfo, current: Span): number | null => {
  const { facts, height, misses, memory } = query;
  const { blocks: window, allowed } = required(facts.window);
  // Not `open`: the warning about the allowance has the same type, and must not lower the bar.
  const isOpen = memory['forecast'] === 1;
  if (current.missed < (isOpen ? 1 : Math.min(minMisses, Math.max(3, allowed / 4)))) return null;
  // A network's trouble usually passes, so it leads to a forecast only once it has become costly.
  const isExcused = query.isChainSick && getRate(current) < 1 && !isOpen;
  if (isExcused && info.missed <= allowed * usedShare.raise) return null;
  const spans = fillWindow(misses.history, getWindowState(window, info, height));
  const graceBlocks = info.startHeight + window - height;
  const predict = (errors: number): number | null => {
    const rate = getRateBound(current, errors);
    return predictBlocksToJail(spans, { rate, missed: info.missed, allowed, graceBlocks });
  };
  // A rate near the limit must be clearly above it to raise the alert, and below it to end it.
  if (isOpen) return predict(0) ?? predict(1);
  return predict(-2) === null ? null : predict(0);
};

const checkWindow = (query: DowntimeQuery, info: SigningInfo, current: Span): Findings => {
  const { facts, height, open, nowMs } = query;
  const { blocks: window, allowed } = required(facts.window);
  const blockMs = required(facts.blockMs);
  const gauges = {
    windowBlocks: window,
    windowMissedBlocks: info.missed,
    windowAllowedMissedBlocks: allowed,
  };
  const summary = `missed ${formatCount(info.missed)} of ${formatCount(window)}`;
  const used = `It has missed ${formatCount(info.missed)} blocks in the window of ${formatCount(window)}; the chain allows ${formatCount(allowed)}.`;
  const blocks = forecastJail(query, info, current);
  if (blocks === null) {
    const share = open.has('PenaltyAhead') ? usedShare.clear : usedShare.raise;
    const isLow = allowed < window && info.missed > allowed * share;
    const leftMs = Math.max(0, allowed - info.missed) * blockMs;
    const PenaltyAhead: Condition = {
      severity: 'warning',
      message: `${used} Another outage could jail it within ${formatDuration(leftMs)}.`,
      action: 'Avoid downtime until the misses have left the window.',
    };
    return {
      summary,
      gauges,
      conditions: { PenaltyAhead: isLow ? PenaltyAhead : null },
      memory: { forecast: undefined },
    };
  }
  const inMs = blocks * blockMs;
  const penalty = optional(facts.set)?.isConsumer
    ? 'reported to the provider chain for jailing'
    : 'jailed';
  const PenaltyAhead: Condition = {
    severity: inMs <= criticalMs ? 'critical' : 'warning',
    message: `${used} It now misses ${formatPercent(getRate(current))} of the blocks. At that rate it will be ${penalty} in ${formatDuration(inMs)}, at about height ${height + blocks}.`,
    action: `Get the validator signing again before ${formatUtc(nowMs + inMs)}.`,
    ...getDelay(query),
  };
  return {
    summary: `${summary}; jail in ${formatDuration(inMs)}`,
    gauges: {
      ...gauges,
      penaltyInSeconds: Math.round(inMs / 1_000),
      penaltyHeight: height + blocks,
    },
    conditions: { PenaltyAhead },
    memory: { forecast: 1 },
  };
};

export const checkPenalty = (query: DowntimeQuery): Findings => {
  const { facts, misses, open } = query;
  if (required(facts.window).blocks === 0) return { skipped: 'the chain has no slashing module' };
  const info = required(query.info);
  if (!info) return { unknown: 'the slashing module does not list the validator' };
  if (misses.error && open.has('PenaltyAhead')) throw misses.error;
  const findings = checkWindow(query, info, findCurrentSpan(misses.recent));
  return { ...findings, ...unknownIfFailed(misses.error) };
};

export const checkDuties = (query: DowntimeQuery): Findings => {
  const { recent, error, memory } = query.misses;
  if (error) return { unknown: error.message, memory };
  const current = findCurrentSpan(recent);
  const { done = 0, missed = 0 } = query.duties?.proposal ?? {};
  const parts = [
    // Otherwise `checkPenalty` gives the chain's own count.
    !optional(query.info) &&
      `missed ${formatCount(current.missed)} of the last ${formatCount(current.blocks)}`,
    missed > 0 && `proposed ${formatCount(done)} of ${formatCount(done + missed)}`,
  ];
  return {
    summary: parts.filter(Boolean).join('; '),
    conditions: checkRate(query, current),
    memory,
  };
};
