import { logAndReturn } from '../../../adapters/os/failure-log.ts';
import type { Condition, DutyResult } from '../../../core/health/reading.ts';
import { beacon, type AttestationReward, type Validator } from '../beacon.ts';
import { inclusionSlots } from '../inclusion.ts';
import { describeKeys } from '../key-status.ts';
import { getEpochMs, recallNumber, type CheckContext, type CheckResult } from './check.ts';
import { MissHistory } from './miss-history.ts';

/**
 * Every key's attestations, with two requests in each epoch. Liveness covers the epoch that has just
 * ended. The rewards are exact and come an epoch later, and then correct it. Either is enough alone.
 */

/** Among more keys than this, three misses in a row happen by chance every few weeks. */
const largeSet = 100;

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
  return {
    epoch,
    due,
    missed: due.filter(({ index }) => rewards.get(index)?.isMissed),
    isChainWide: context.finalized < epoch,
    ...(rewardsRatio !== undefined && { rewardsRatio }),
  };
};

const readLiveness = async (context: CheckContext, epoch: number): Promise<EpochResult | null> => {
  const due = listDue(context, epoch);
  const live = await beacon.live(context.endpoint, {
    epoch,
    indices: due.map(({ index }) => index),
  });
  if (live === null) return null;
  const missed = due.filter(({ index }) => !live.has(index));
  return { epoch, due, missed, isChainWide: context.justified < epoch };
};

/** The epochs that are ready and have not been read, oldest first. */
const readNewEpochs = async (
  context: CheckContext,
  history: MissHistory,
): Promise<{ exact: EpochResult[]; provisional: EpochResult | null }> => {
  const { head, memory, spec } = context;
  // The last votes of an epoch are included in the first blocks of the next.
  const ended = Math.floor((head - inclusionSlots) / spec.slotsPerEpoch) - 1;
  const exact: EpochResult[] = [];
  // Older states are expensive for a node to restore. Epoch 0 has no rewards.
  const first = Math.max(1, ended - 2, (recallNumber(memory, 'rewarded') ?? 0) + 1);
  for (let epoch = first; epoch < ended; epoch += 1) {
    const result = await readRewards(context, epoch).catch(
      logAndReturn('Reading attestation rewards', null),
    );
    if (result) exact.push(result);
  }
  const isNew = ended > Math.max(0, history.epoch) && ended === context.epoch - 1;
  return { exact, provisional: isNew ? await readLiveness(context, ended) : null };
};

const describeFailing = (
  { active, open, publicKeys }: CheckContext,
  history: MissHistory,
  getPosition: (key: Validator) => number,
): Condition | null => {
  const inARow = active.length > largeSet ? 4 : 3;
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

/** The verdict covers a set that stops altogether, but nothing else covers single keys. */
const describeBlindness = (context: CheckContext, history: MissHistory): Condition | null => {
  if (context.epoch - Math.max(0, history.epoch) <= 4) return null;
  return {
    severity: 'warning',
    message:
      'The vantage serves neither attestation rewards nor liveness, so failing keys go unnoticed.',
    action: 'List a beacon node that serves rewards or liveness first under vantages.',
    forMs: 3 * getEpochMs(context.spec),
  };
};

export const checkAttestations = async (context: CheckContext): Promise<CheckResult> => {
  const { active, memory, publicKeys } = context;
  if (active.length === 0) return { conditions: { MissingDuties: null } };
  const positions = new Map(publicKeys.map((key, position) => [key, position]));
  const getPosition = ({ validator }: Validator): number => positions.get(validator.pubkey) ?? -1;
  const history = new MissHistory(memory, publicKeys.length);
  const { exact, provisional } = await readNewEpochs(context, history);
  const results = provisional ? [...exact, provisional] : exact;
  for (const { epoch, missed, isChainWide } of results) {
    history.record(epoch, new Set(missed.map(getPosition)), isChainWide);
  }
  const HealthUnknown = describeBlindness(context, history);
  if (history.epoch < 0) return { conditions: { HealthUnknown } };
  const latest = exact.at(-1);
  const rewardsRatio = latest?.rewardsRatio ?? recallNumber(memory, 'ratio');
  const rewarded = latest?.epoch ?? recallNumber(memory, 'rewarded');
  const failingKeys = active.filter((key) => history.countMisses(getPosition(key), 1) > 0).length;
  return {
    conditions: { MissingDuties: describeFailing(context, history, getPosition), HealthUnknown },
    // Liveness is counted only if no rewards follow to correct it.
    duties: (history.epoch - (rewarded ?? -Infinity) > 3 ? results : exact).map(toDuty),
    gauges: { failingKeys, ...(rewardsRatio !== undefined && { rewardsRatio }) },
    notes: failingKeys > 0 ? [`${failingKeys} missed epoch ${history.epoch}`] : [],
    memory: {
      ...history.toMemory(),
      ...(rewarded !== undefined && { rewarded }),
      ...(rewardsRatio !== undefined && { ratio: rewardsRatio }),
    },
  };
};
