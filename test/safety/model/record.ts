import { checkVote, toHistory } from '../../../chains/ethereum/protocol/eip3076.ts';
import { toEthereumWatermark } from '../../../chains/ethereum/protocol/watermark.ts';
import {
  chooseStartingWatermark,
  coverPastEpochs,
  type WatermarkFacts,
} from '../../../core/safety/starting-watermark.ts';
import { maxWatermark, type Watermark } from '../../../core/safety/watermark.ts';
import type { Model, Step } from './explorer.ts';

/**
 * When a record of the last duty counts as exact. One Ethereum key attests once in each epoch, on a
 * chain that may stop justifying or on another fork. Its disk may be replaced by an older copy that
 * no guard notices. The next term begins any time later, on another node or in place. It must allow no
 * double or surround vote, and after a current record it must allow the next attestation.
 *
 * It assumes that the chain has every vote that the copy lacks: see the control `record-unseen`.
 */

/**
 * - `unchecked`: the chain is not asked about the record.
 * - `gap`: silence in the latest epoch is taken for silence since the record.
 * - `justified`: without a record, the source is capped at the vantages' justified epoch.
 * - `early`: a term in place takes the record of a holder that has not stopped yet.
 * - `unseen`: the copy lacks a vote that never reached the chain.
 */
export type RecordBug = 'unchecked' | 'gap' | 'justified' | 'early' | 'unseen';

const lastEpoch = 6;
const duty = { kind: 'eip3076', slotsPerEpoch: 1 } as const;
const first = { kind: 'eip3076', slot: 0, source: 0, target: 0 } as const;

interface Vote {
  readonly source: number;
  readonly target: number;
  readonly isOnChain: boolean;
}

interface World {
  readonly epoch: number;
  readonly justified: number;
  readonly votes: readonly Vote[];
  /** How many of the votes the holder's disk has. */
  readonly recorded: number;
  readonly isStopped: boolean;
  /** The next term's, once it has begun. */
  readonly watermark: Watermark | null;
}

const toWatermark = (votes: readonly Vote[]): Watermark =>
  votes.reduce<Watermark>(
    (max, { source, target }) => maxWatermark(max, { ...first, source, target }) ?? max,
    first,
  );

const maySign = (watermark: Watermark, { source, target }: Omit<Vote, 'isOnChain'>): boolean => {
  const { vote } = toHistory(toEthereumWatermark(watermark));
  return checkVote(vote, { source, target, signingRoot: 'new' }) === 'sign';
};

const surrounds = (outer: Vote, inner: Vote): boolean =>
  outer.source < inner.source && inner.target < outer.target;

const isSlashable = (a: Vote, b: Vote): boolean =>
  a.target === b.target || surrounds(a, b) || surrounds(b, a);

const listHolderSteps = (world: World, bug: RecordBug | null): Step<World>[] => {
  const { epoch, justified, votes, recorded } = world;
  if (world.isStopped) return [];
  const choices: Vote[] = [
    { source: justified, target: epoch, isOnChain: true },
    // Another fork has justified more.
    { source: epoch - 1, target: epoch, isOnChain: false },
  ];
  const attestations = choices
    .filter((vote) => maySign(toWatermark(votes), vote))
    .map((vote) => ({
      describe: () =>
        `amber attests from ${vote.source} to ${epoch}${vote.isOnChain ? '' : ', on another fork'}.`,
      to: { ...world, votes: [...votes, vote], recorded: recorded + 1 },
    }));
  const stops = Array.from({ length: votes.length + 1 }, (_, kept) => kept)
    .filter((kept) => bug === 'unseen' || votes.slice(kept).every(({ isOnChain }) => isOnChain))
    .map((kept) => ({
      describe: () => `amber stops, and its disk has ${kept} of its ${votes.length} votes.`,
      to: { ...world, recorded: kept, isStopped: true },
    }));
  return [...attestations, ...stops];
};

/** A search reaches only the latest epoch. */
const observe = (world: World, bug: RecordBug | null): Partial<WatermarkFacts> => {
  const { epoch, justified, votes, recorded } = world;
  const record = toEthereumWatermark(toWatermark(votes.slice(0, recorded)));
  if (bug === 'unchecked') return { record, signedAbove: false };
  const isSigned = votes.some(({ target, isOnChain }) => isOnChain && target === epoch);
  if (record.target >= epoch - 1 || isSigned || bug === 'gap') {
    return { record, signedAbove: isSigned && record.target < epoch };
  }
  return { record, past: coverPastEpochs({ headSlot: epoch, justified }, duty.slotsPerEpoch) };
};

const listReleases = (world: World, bug: RecordBug | null): Step<World>[] => {
  const { epoch, justified, votes } = world;
  const release = (text: string, facts: Partial<WatermarkFacts>): Step<World>[] => {
    const base = { duty, head: epoch, margin: 0, before: first };
    const { watermark } = chooseStartingWatermark({ ...base, ...facts });
    if (watermark === null) return [];
    const next = { source: justified, target: epoch };
    const isCurrent = facts.record !== undefined && world.recorded === votes.length;
    const isNeedless = isCurrent && maySign(toWatermark(votes), next) && !maySign(watermark, next);
    const wrong = isNeedless ? 'The watermark forbids an attestation that is safe.' : null;
    return [{ describe: () => text, to: { ...world, watermark }, wrong }];
  };
  const inPlace = { ...observe(world, bug), keepsHolder: true };
  if (!world.isStopped) {
    return bug === 'early' ? release('amber gets a term in place while it signs.', inPlace) : [];
  }
  return [
    ...release("birch gets the key, with amber's record.", observe(world, bug)),
    ...release('amber gets a term in place.', inPlace),
    ...release('birch gets the key, without a record.', {
      promised: bug === 'justified' ? justified : undefined,
    }),
  ];
};

/** The next client may ask for any vote, as one that lags does. */
const listNextVotes = (world: World, watermark: Watermark): Step<World>[] =>
  Array.from({ length: world.epoch }, (_, index) => index + 1)
    .flatMap((target) =>
      Array.from({ length: target }, (_, source) => ({ source, target, isOnChain: true })),
    )
    .filter((vote) => maySign(watermark, vote))
    .map((vote) => ({
      describe: () => `The next term attests from ${vote.source} to ${vote.target}.`,
      to: world,
      wrong: world.votes.some((earlier) => isSlashable(earlier, vote))
        ? 'A duty is signed twice, or surrounded.'
        : null,
    }));

export const recordModel = (name: string, bug: RecordBug | null): Model<World> => ({
  name,
  initial: { epoch: 1, justified: 0, votes: [], recorded: 0, isStopped: false, watermark: null },
  steps: (world) => {
    const { epoch, watermark } = world;
    const epochs = epoch < lastEpoch ? [world.justified, epoch] : [];
    return [
      ...epochs.map((justified) => ({
        describe: () => `Epoch ${epoch + 1} begins, with ${justified} justified.`,
        to: { ...world, epoch: epoch + 1, justified },
      })),
      ...listHolderSteps(world, bug),
      ...(watermark ? listNextVotes(world, watermark) : listReleases(world, bug)),
    ];
  },
  wrong: () => null,
  encode: (world) => JSON.stringify(world),
});
