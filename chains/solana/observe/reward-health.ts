import type { Findings } from '../../../core/health/checks.ts';
import type { Condition } from '../../../core/health/reading.ts';
import { formatPercent } from '../../../core/view/format.ts';
import { readNumbers } from '../../shared/observe/health-memory.ts';
import type { CheckInput } from './check.ts';
import { median, type BlockProduction, type ClusterVotes, type LeaderTally } from './cluster.ts';
import type { VoteAccount } from './vote-accounts.ts';

/** Compares a Solana validator's credits and blocks in this epoch with the cluster's. */

const creditRatios = { raise: 0.97, clear: 0.98 };
/** Of a whole epoch's credits: about 15 minutes of votes, so that a restart is no finding. */
const minCreditLoss = 0.005;
/** A leader has four slots in a row, so this is three turns. */
const minSkippedSlots = 12;
/** Above the cluster's skip rate. */
const skipMargins = { raise: 0.1, clear: 0.05 };

/** Null in the epoch of the migration to Alpenglow, which has an entry in each unit. */
const getEpochCredits = ({ epochCredits }: VoteAccount, epoch: number): number | null => {
  const entries = epochCredits.filter(([number]) => number === epoch);
  if (entries.length > 1) return null;
  const [entry] = entries;
  if (entry === undefined) return 0;
  const [, total, before] = entry;
  return total - before;
};

/**
 * An epoch pays by the stake that was active in the epoch before, which the RPC no longer reports.
 * So the memory keeps this epoch's and the last one's, in SOL.
 */
const trackStake = ({ account, epoch, memory }: CheckInput): { earlier: number; text: string } => {
  const [number, stake = 0, earlierStake = 0] = readNumbers(memory, 'stake');
  const earlier = { [epoch.number]: earlierStake, [epoch.number - 1]: stake }[number ?? NaN] ?? 0;
  return {
    earlier: earlier * 1e9,
    text: [epoch.number, Math.round(account.stake / 1e9), earlier].join(),
  };
};

/**
 * With a tower, every validator can earn the same credits. Under Alpenglow they are lamports: half
 * are paid for votes, by stake, and half to the leader of each block.
 * @param production given only under Alpenglow.
 */
export const checkCredits = (
  input: CheckInput,
  cluster: ClusterVotes,
  production?: BlockProduction,
): Findings => {
  const { account, epoch, open } = input;
  const stake = production && trackStake(input);
  const getScore = (entry: VoteAccount, lamports: number): number | null => {
    const credits = getEpochCredits(entry, epoch.number);
    if (credits === null || !production) return credits;
    const led = production.byIdentity.get(entry.node)?.blocks ?? 0;
    return credits / ((lamports / cluster.stake) * production.total.blocks + led);
  };
  const typical = median(
    cluster.accounts.flatMap((entry) =>
      entry.delinquent ? [] : (getScore(entry, entry.stake) ?? []),
    ),
  );
  const own = cluster.accounts.find(({ address }) => address === account.address) ?? account;
  const score = getScore(own, stake && stake.earlier > 0 ? stake.earlier : own.stake);
  if (score === null || !typical || !Number.isFinite(typical)) {
    return { memory: { stake: stake?.text, credits: undefined } };
  }
  const ratio = score / typical;
  const memory = { stake: stake?.text, credits: +ratio.toFixed(3) };
  const progress = (epoch.head - epoch.start) / (epoch.end - epoch.start);
  // Delinquency has its own alert, and a young epoch shows nothing yet.
  if (account.delinquent || progress < minCreditLoss) return { memory };
  const isLow = open.has('LowRewards')
    ? ratio < creditRatios.clear
    : ratio < creditRatios.raise && (1 - ratio) * progress >= minCreditLoss;
  if (!isLow) return { memory, conditions: { LowRewards: null } };
  // A delegation that is new in this epoch would look like a loss.
  if (stake?.earlier === 0) return { memory };
  const LowRewards: Condition = {
    severity: 'warning',
    message: `It has earned ${formatPercent(ratio, 1)} of the cluster's median credits in epoch ${epoch.number}.`,
    action: 'Check its vote latency and its downtime. Delegation programmes expect about 97 %.',
  };
  return { memory, conditions: { LowRewards } };
};

const getSkipRate = ({ slots, blocks }: LeaderTally): number => (slots - blocks) / slots;

/** @param chainWide the cluster has skipped many slots since the last check. */
export const checkSkips = (
  { chain, memory, open }: CheckInput,
  { firstSlot, lastSlot, total, byIdentity }: BlockProduction,
  chainWide: boolean,
): Findings => {
  const own = byIdentity.get(chain.identity) ?? { slots: 0, blocks: 0 };
  const [knownSlot, knownSlots = 0, knownBlocks = 0, knownRun = 0, knownExcused = 0] = readNumbers(
    memory,
    'led',
  );
  if (knownSlot !== undefined && lastSlot <= knownSlot) return {};
  const isSameEpoch = knownSlot !== undefined && knownSlot >= firstSlot;
  const done = Math.max(0, own.blocks - (isSameEpoch ? knownBlocks : 0));
  const missed = Math.max(0, own.slots - (isSameEpoch ? knownSlots : 0) - done);
  const newlyExcused = chainWide ? missed : 0;
  const excused = (isSameEpoch ? knownExcused : 0) + newlyExcused;
  // Slots skipped since its last block. The epoch's rate alone would react late in an old epoch.
  const run = done > 0 ? 0 : knownRun + missed - newlyExcused;
  const skipped = own.slots - own.blocks;
  const networkRate = total.slots > 0 ? getSkipRate(total) : 0;
  const isOpen = open.has('HighSkipRate');
  const isRateHigh =
    skipped - excused >= minSkippedSlots &&
    (skipped - excused) / own.slots >= networkRate + skipMargins[isOpen ? 'clear' : 'raise'];
  const inARow = run >= minSkippedSlots ? `It has skipped its last ${run} leader slots. ` : '';
  const HighSkipRate: Condition = {
    severity: 'warning',
    message: `${inARow}It has skipped ${skipped} of ${own.slots} leader slots in this epoch, and the cluster ${formatPercent(networkRate, 1)}.`,
    action: "Check the node's block production, its PoH speed and its upload bandwidth.",
  };
  return {
    conditions: { HighSkipRate: isRateHigh || run >= minSkippedSlots ? HighSkipRate : null },
    duties:
      knownSlot === undefined ? [] : [{ kind: 'block', at: lastSlot, done, missed, chainWide }],
    memory: {
      led: [lastSlot, own.slots, own.blocks, run, excused].join(),
      skips: +networkRate.toFixed(4),
    },
  };
};
