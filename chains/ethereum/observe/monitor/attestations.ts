import { logAndReturn } from '../../../../adapters/os/failure-log.ts';
import type { Findings } from '../../../../core/health/checks.ts';
import type { Condition, DutyResult } from '../../../../core/health/reading.ts';
import { readNumber } from '../../../shared/observe/health-memory.ts';
import { runCheck } from '../../../shared/observe/run-checks.ts';
import { beacon, type AttestationReward, type Validator } from '../../protocol/beacon.ts';
import { inclusionSlots, readAbsentKeys } from '../inclusion.ts';
import { describeKeys } from '../key-status.ts';
import type { CheckContext } from './check.ts';
import { MissHistory } from './miss-history.ts';

/**
 * Every key's attestations. The rewards are exact and take one request, but come an epoch late. So
 * the epoch that has just ended is read from blocks if it may change the alert, or if the node serves
 * no rewards.
 */

/** Among more keys than this, three misses in a row happen by chance every few weeks. */
const largeSet = 100;
const getRunLength = (active: readonly Validator[]): number => (active.length > largeSet ? 4 : 3);

/** A key's place in the history. */
type GetPosition = (key: Validator) => number;

interface EpochResult {
  readonly epoch: number;
  readonly due: readonly Validator[];
  readonly missed: readonly Validator[];
  readonly isChainWide: boolean;
  readonly rewardsRatio?: number;
}

/** Rewards are proportional to the effective balance, so one ideal gives all others. */
const getRewardsRatio = (
  keys: readonly Validator[],
  rewards: ReadonlyMap<number, AttestationReward>,
): number | undefined => {
  let earned = 0;
  let ideal = 0;
  for (const { index, validator } of keys) {
    const reward = rewards.get(index);
    if (reward === undefined) continue;
    earned += reward.gwei;
    const reference = [...reward.ideals].findLast(([stake]) => stake > 0);
    if (reference === undefined) continue;
    const [balance, gwei] = reference;
    ideal += (gwei * validator.effective_balance) / balance;
  }
  return ideal > 0 ? Math.round((1_000 * earned) / ideal) / 1_000 : undefined;
};

const listDue = ({ active }: CheckContext, epoch: number): Validator[] =>
  active.filter(({ validator }) => validator.activation_epoch <= epoch);

const readRewards = async (context: CheckContext, epoch: number): Promise<EpochResult> => {
  const due = listDue(context, epoch);
  const list = await beacon.rewards(context.endpoint, {
    epoch,
    indices: due.map(({ index }) => index),
  });
  const rewards = new Map(list.map((reward) => [reward.index, reward]));
  if (rewards.size < due.length) throw new Error(`the rewards of epoch ${epoch} lack some keys`);
  const rewardsRatio = getRewardsRatio(due, rewards);
  const missed = due.filter(({ index }) => rewards.get(index)?.isMissed);
  return {
    epoch,
    due,
    missed,
    isChainWide: missed.length > 0 && (await beacon.finality(context.endpoint)).finalized < epoch,
    ...(rewardsRatio !== undefined && { rewardsRatio }),
  };
};

/** Liveness only spares the blocks of the keys that the node has seen. */
const readInclusions = async (context: CheckContext, epoch: number): Promise<EpochResult> => {
  const { endpoint, head, slotsPerEpoch } = context;
  const due = listDue(context, epoch);
  const all = due.map(({ index }) => index);
  const live = await beacon.live(endpoint, { epoch, indices: all });
  const indices = all.filter((index) => !live?.has(index));
  const unseen = await beacon.duties(endpoint, { epoch, indices });
  if (unseen.length < indices.length)
    throw new Error(`the duties of epoch ${epoch} lack some keys`);
  const absent: number[] = [];
  for (const [slot, duties] of Map.groupBy(unseen, (duty) => duty.slot)) {
    absent.push(...(await readAbsentKeys(endpoint, { slot, head, duties, slotsPerEpoch })));
  }
  const missed = due.filter(({ index }) => absent.includes(index));
  const isChainWide = missed.length > 0 && (await beacon.finality(endpoint)).justified < epoch;
  return { epoch, due, missed, isChainWide };
};

/** The rewards that are ready and have not been read, oldest first. */
const readNewRewards = async (context: CheckContext, ended: number): Promise<EpochResult[]> => {
  const results: EpochResult[] = [];
  // Older states are expensive for a node to restore. Epoch 0 has no rewards.
  const first = Math.max(1, ended - 2, (readNumber(context.memory, 'rewarded') ?? 0) + 1);
  for (let epoch = first; epoch <= context.epoch - 2; epoch += 1) {
    const result = await readRewards(context, epoch).catch(
      logAndReturn('Reading attestation rewards', null),
    );
    if (result) results.push(result);
  }
  return results;
};

/** Whether the next epoch may show that the key fails, by the rules below. */
const isCloseToFailing = (history: MissHistory, position: number): boolean =>
  history.countMisses(position, 2) === Math.min(2, history.length) ||
  (history.countMisses(position, 1) === 1 && history.countMisses(position) >= 4);

const describeFailing = (
  { active, open, publicKeys }: CheckContext,
  history: MissHistory,
  getPosition: GetPosition,
): Condition | null => {
  const inARow = getRunLength(active);
  const isFailing = (position: number): boolean =>
    history.countOwnMisses(position, inARow) === inARow ||
    (history.countOwnMisses(position) >= 5 && history.countMisses(position, 2) === 2) ||
    // A sick chain does not excuse a key that is never included: the leak hits that key hardest.
    history.countMisses(position) === 8;
  const isRecovering = (position: number): boolean =>
    history.countMisses(position, 4) >= 3 ||
    (history.countMisses(position) >= 5 && history.countMisses(position, 3) >= 2);
  const test = open.has('MissingDuties') ? isRecovering : isFailing;
  const failing = active.filter((key) => test(getPosition(key)));
  if (failing.length === 0) return null;
  const worst = Math.max(...failing.map((key) => history.countMisses(getPosition(key))));
  const isOwnFault = failing.filter((key) => isFailing(getPosition(key))).length;
  return {
    severity: isOwnFault * 3 >= active.length ? 'critical' : 'warning',
    message: `${describeKeys(failing, publicKeys.length)} missed ${failing.length === 1 ? '' : 'up to '}${worst} attestations in the last 8 epochs, up to epoch ${history.epoch}.`,
    action:
      'Check that the validator client has these keys loaded, and that its beacon node is in sync. Do not start them elsewhere.',
  };
};

const toDuty = ({ epoch, due, missed, isChainWide }: EpochResult): DutyResult => ({
  kind: 'attestation',
  at: epoch,
  done: due.length - missed.length,
  missed: missed.length,
  chainWide: isChainWide,
});

/** Adds the new epochs to the history. */
const updateHistory = async (
  context: CheckContext,
  history: MissHistory,
  getPosition: GetPosition,
): Promise<Findings> => {
  const { active, memory, open, head, slotsPerEpoch } = context;
  const record = (result: EpochResult): DutyResult => {
    history.record(result.epoch, new Set(result.missed.map(getPosition)), result.isChainWide);
    return toDuty(result);
  };
  // The last votes of an epoch are included in the first blocks of the next.
  const ended = Math.floor((head - inclusionSlots) / slotsPerEpoch) - 1;
  const exact = await readNewRewards(context, ended);
  const duties = exact.map(record);
  const rewarded = exact.at(-1)?.epoch ?? readNumber(memory, 'rewarded') ?? 0;
  const hasRewards = rewarded > 0 && ended - rewarded <= 3;
  const ratio = exact.at(-1)?.rewardsRatio ?? readNumber(memory, 'ratio');
  const outcome = await runCheck('duties', async () => {
    if (ended <= Math.max(0, history.epoch)) return {};
    const isRewarded = hasRewards && rewarded === ended - 1;
    // Nodes serve duties only as far back as the previous epoch.
    if (ended < context.epoch - 1) {
      return isRewarded
        ? {}
        : { unknown: `it serves no attestation rewards for epoch ${ended - 1}` };
    }
    const isSuspect = (key: Validator): boolean => isCloseToFailing(history, getPosition(key));
    if (isRewarded && !open.has('MissingDuties') && !active.some(isSuspect)) return {};
    const duty = record(await readInclusions(context, ended));
    // A vote may still be included late, so this counts only if no rewards follow to correct it.
    if (!hasRewards) duties.push(duty);
    return {};
  });
  return { ...outcome, duties, memory: { rewarded, ratio: hasRewards ? ratio : undefined } };
};

export const checkAttestations = async (context: CheckContext): Promise<Findings> => {
  const { active, memory, publicKeys } = context;
  if (active.length === 0) return { skipped: 'no key is active' };
  const positions = new Map(publicKeys.map((key, position) => [key, position]));
  const getPosition: GetPosition = ({ validator }) => positions.get(validator.pubkey) ?? -1;
  const history = new MissHistory(memory, publicKeys.length);
  const update = await updateHistory(context, history, getPosition);
  if (history.length === 0) return update;
  const countAbsent = (epochs: number): number =>
    active.filter((key) => history.countMisses(getPosition(key), epochs) === epochs).length;
  const failingKeys = countAbsent(1);
  const rewardsRatio = readNumber(update.memory ?? {}, 'ratio');
  const isUndecided = history.length < getRunLength(active) && countAbsent(history.length) > 0;
  return {
    ...(isUndecided && {
      unknown: `a key missed epoch ${history.epoch}, and too few earlier epochs are known`,
    }),
    ...update,
    conditions: { MissingDuties: describeFailing(context, history, getPosition) },
    gauges: { failingKeys, ...(rewardsRatio !== undefined && { rewardsRatio }) },
    ...(failingKeys > 0 && { summary: `${failingKeys} missed epoch ${history.epoch}` }),
    memory: { ...history.toMemory(), ...update.memory },
  };
};
