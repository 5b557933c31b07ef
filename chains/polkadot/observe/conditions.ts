import type { ConditionType } from '../../../core/config/health.ts';
import type { Condition, Conditions } from '../../../core/health/reading.ts';
import { formatPercent } from '../../../core/view/format.ts';
import { minParticipation, type BlockDuties } from './chain-reader.ts';
import type { Points } from './points.ts';

/** Polkadot's alert thresholds. Each is lower for a condition that is open, so that none flaps. */

type Open = ReadonlySet<ConditionType>;

/** Sampled bitfields, oldest first, as `1` for signed and `0` for missed. */
export type Samples = string;

/** 20 minutes, at three samples a minute. */
export const maxSamples = 60;
/** Five minutes without a bitfield, which is longer than a restart or a planned move. */
const raiseAtMisses = 15;
const clearBelowMisses = 6;
const recoveredSamples = '1'.repeat(15);

export const countMissed = (samples: Samples): number => samples.replaceAll('1', '').length;

export const checkBitfields = (samples: Samples, open: Open): Condition | null => {
  const missed = countMissed(samples);
  const isOpen = open.has('MissingDuties');
  if (missed < (isOpen ? clearBelowMisses : raiseAtMisses)) return null;
  return {
    severity: 'warning',
    message: `It missed ${missed} of its last ${samples.length} sampled availability bitfields, in blocks that most validators signed.`,
    action: "Check the node's peers, clock, disk and CPU, and that its P2P port is reachable.",
  };
};

/** A full recovery drops the earlier misses, so that one more does not raise the alert again. */
export const addSamples = (samples: Samples, blocks: readonly BlockDuties[]): Samples => {
  const added = blocks
    .filter(({ bitfield }) => bitfield === 'signed' || bitfield === 'missed')
    .map(({ bitfield }) => (bitfield === 'signed' ? '1' : '0'));
  const all = `${samples}${added.join('')}`.slice(-maxSamples);
  const hasRecovered = all.endsWith(recoveredSamples) && countMissed(all) >= clearBelowMisses;
  return hasRecovered ? recoveredSamples : all;
};

/** Finality is normally two or three blocks behind. */
const raiseAtLag = 20;
const clearBelowLag = 10;
/** Bitfields are often sparse for a few blocks after a session change. */
const degradedForMs = 150_000;

/** @param blocks the blocks sampled in this reading. Without any, bitfields are unknown. */
export const checkChain = (
  { lag, blocks }: { readonly lag: number; readonly blocks: readonly BlockDuties[] },
  open: Open,
): Conditions => {
  const isOpen = open.has('ChainDegraded');
  const degraded = (message: string): Conditions => ({
    ChainDegraded: {
      severity: 'warning',
      message,
      action: "Check the network's announcements. Keep the node running; a move will not help.",
      forMs: degradedForMs,
    },
  });
  if (lag >= (isOpen ? clearBelowLag : raiseAtLag)) {
    return degraded(`Finality is ${lag} blocks behind the newest block.`);
  }
  if (blocks.length === 0) return {};
  const shares = blocks.flatMap(({ participation }) => participation ?? []);
  const sparse = shares.filter((share) => share < minParticipation);
  if (sparse.length === 0 || (!isOpen && sparse.length < shares.length)) {
    return { ChainDegraded: null };
  }
  return degraded(
    `Blocks contain the bitfields of only ${formatPercent(Math.max(...sparse))} of the validators.`,
  );
};

/** 30 blocks or backing statements. With fewer, chance decides. */
const minAveragePoints = 600;
/** 100 backing statements, of which a restart or a planned move costs less than half. */
const minGroupPoints = 2_000;
const raiseBelowRatio = 0.5;
const clearAtRatio = 0.7;

/**
 * Points depend on how busy the cores are that a backing group rotates through. So a validator must
 * be behind its own group as well as the average. Unknown while there are too few points to compare.
 */
export const checkPoints = ({ period, own, average, group }: Points, open: Open): Conditions => {
  if (average < minAveragePoints || (group !== null && group < minGroupPoints)) return {};
  const limit = open.has('LowRewards') ? clearAtRatio : raiseBelowRatio;
  if (own >= limit * Math.min(average, group ?? average)) return { LowRewards: null };
  const peers = group === null ? '' : `, and its backing group has ${group} each`;
  return {
    LowRewards: {
      severity: 'warning',
      message: `It has ${own} points in this ${period}. The average is ${Math.round(average)}${peers}.`,
      action: "Unless it was down, check the node's log for failed or slow candidate validation.",
    },
  };
};

const checkElection =
  'Check on Asset Hub that the stash is not chilled, and has enough stake and session keys.';

/** @param isNext whether it is known to be in the next session's set. */
export const describeAbsence = (isNext: boolean): Condition => ({
  severity: 'warning',
  message: `It is not in the active set, and earns nothing.${isNext ? ' It joins in the next session.' : ''}`,
  action: isNext ? 'Make sure that the node is running and synced.' : checkElection,
});

export const leavingSet: Condition = {
  severity: 'warning',
  message: 'It is not in the set of the next session, and earns nothing from then on.',
  action: checkElection,
};

export const disabled: Condition = {
  severity: 'warning',
  message:
    'It is disabled until the era ends, for an offence that is not slashed, such as disputing a valid candidate.',
  action: "Check the node's version and hardware. It cannot back candidates meanwhile.",
};

/** @param severity of the offence, from 0 to 1. */
export const describeSlashing = (severity: number): Condition => ({
  severity: 'critical',
  message: `It is disabled until the era ends, for an offence that slashes ${+(severity * 100).toFixed(6)} % of its stake.`,
  action:
    'Make sure now that only one node has its session keys. Then look up the offence on Asset Hub.',
});
