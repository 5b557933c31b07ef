import { dutyKindOf } from '../../chains/registry.ts';
import type { ValidatorConfig } from '../../core/config/config.ts';
import { BatonError } from '../../core/errors.ts';
import { farAhead, reachOf } from '../../core/failover/far-mark.ts';
import type { Lease, Sealed } from '../../core/safety/lease.ts';
import { findVotes, type RecordedVote } from '../../core/safety/recorded-votes.ts';
import { type NodeReport, handoverOf } from '../../core/safety/report.ts';
import { placeOf } from '../../core/safety/table-identity.ts';
import {
  endOf,
  floorAfter,
  highest,
  markUpTo,
  promisedSource,
  soundMark,
  type NodeHeights,
  type Watermark,
  dutyOf,
} from '../../core/safety/watermark.ts';
import { readValidReport } from '../queries/recorded-votes.ts';
import type { Deps } from '../middleware/deps.ts';

/** Why there is no floor, for people. */
const noFloor = (head: number | null, { heights, maxLag }: NodeHeights): string => {
  const unknown = 'the last duty of the fenced node is not known, and';
  if (head === null) return `${unknown} too few vantages show the head of the chain`;
  return `${unknown} the vantages show head ${head} while a node has reported ${Math.max(...heights.map((height) => height ?? 0))}, more than ${maxLag} ahead`;
};

/**
 * The fenced node's promise about its sources. A restored table may show one that the node withdrew
 * later, so it counts only from a guard that rests on this very table.
 */
const promisedHere = async (
  { records, tableCheck }: Pick<Deps, 'records' | 'tableCheck'>,
  lease: Lease,
  signal: AbortSignal,
): Promise<number | undefined> => {
  const [table, report] = await Promise.all([
    tableCheck.identity(signal),
    records.readPlaced(lease.validator, lease.holder, signal),
  ]);
  const isHere = table !== null && placeOf(report, table) === 'here';
  return isHere ? promisedSource(report, lease) : undefined;
};

/** Fewer blocks than one probe reads, which leaves room for those that arrive meanwhile. */
const recentHeights = 3;

interface ClaimedMark {
  readonly config: ValidatorConfig;
  /** What the proof tells as the last duty. */
  readonly mark: Watermark;
  readonly before: Watermark | null;
  readonly head: number | null;
}

/**
 * The last duty that the proof names, unless the chain contradicts it. The chain may have gone
 * further than a probe reads. If its newest blocks hold no signature, the floor is then the higher
 * of head and record.
 */
const soundOf = async (
  { chains }: Pick<Deps, 'chains'>,
  { config, mark, before, head }: ClaimedMark,
  signal: AbortSignal,
): Promise<Watermark | undefined> => {
  const duty = dutyKindOf(config);
  const end = endOf(mark, duty);
  const signedAbove = await chains.signedAbove(config, end, signal);
  const sound = soundMark({ mark, before, signedAbove });
  if (signedAbove !== null || head === null || duty.kind !== 'consensus') return sound;
  const recent = await chains.signedAbove(config, Math.max(end, head - recentHeights), signal);
  const held = soundMark({ mark, before, signedAbove: recent });
  return held && (highest(held, markUpTo(head, duty)) ?? undefined);
};

/**
 * A person may have accepted a high floor at enrolment, so the floor of the term counts like the
 * head.
 */
const isNear = ({ config, mark, before, head }: ClaimedMark): boolean => {
  const duty = dutyKindOf(config);
  const { maxLag, watermarkMargin } = config.policy;
  const known = Math.max(head ?? 0, before === null ? 0 : reachOf(before, duty));
  return reachOf(mark, duty) <= known + Math.max(farAhead, maxLag) + watermarkMargin;
};

/**
 * The floor of the last term, raised to every vote that was recorded for the fenced node. A term
 * that was taken again has dropped the first proof, and the next proof may name an older duty or
 * none. Far records are left out, as docs/far-record.md describes.
 */
const raiseToVotes = (
  { config, lease, head }: Pick<ClaimedMark, 'config' | 'head'> & { readonly lease: Lease },
  votes: readonly RecordedVote[],
): Watermark | null => {
  const before = lease.watermark ?? null;
  const { kind } = dutyKindOf(config);
  return votes
    .filter(({ node, watermark: mark }) => node === lease.holder && mark.kind === kind)
    .map(({ watermark: mark }) => mark)
    .filter((mark) => isNear({ config, mark, before, head }))
    .reduce<Watermark | null>(highest, before);
};

/** A record far above the head is neither taken nor left out: the node may really have signed it. */
const needNear = (claimed: ClaimedMark): void => {
  if (isNear(claimed)) return;
  const { mark, head } = claimed;
  throw new BatonError(
    'WatermarkUnknown',
    `the fenced node's record ends at ${dutyOf(mark)}, far above the head (${head ?? 'not seen'}): see docs/far-record.md`,
    { field: 'watermark', fix: 'Read docs/far-record.md before you fail over again.' },
  );
};

/**
 * What the next holder may not sign at or below: all that the fenced node may have signed.
 * @param of.candidate its report, whose height counts beside the vantages', as the fenced node's
 * does.
 * @throws BatonError WatermarkUnknown.
 */
export const needFloor = async (
  deps: Pick<Deps, 'records' | 'chains' | 'tableCheck'>,
  of: {
    readonly config: ValidatorConfig;
    readonly lease: Lease;
    readonly head: number | null;
    readonly candidate: NodeReport | undefined;
  },
  signal: AbortSignal,
): Promise<Watermark> => {
  const { config, lease, head } = of;
  const { policy } = config;
  const duty = dutyKindOf(config);
  // A failed read throws, because the report may show a greater height than the vantages.
  const [fenced, logged] = await Promise.all([
    readValidReport(deps, { validator: lease.validator, node: lease.holder }, signal),
    deps.records.votes.read(lease.validator, signal),
  ]);
  const nodes = { heights: [of.candidate?.height, fenced?.height], maxLag: policy.maxLag };
  const told = lease.evidence?.watermark;
  const mark = told?.kind === duty.kind ? told : undefined;
  const knownHead = head ?? of.candidate?.height ?? null;
  if (mark) needNear({ config, mark, before: lease.watermark ?? null, head: knownHead });
  const votes = [...logged, ...findVotes({}, [fenced])];
  const before = raiseToVotes({ config, lease, head: knownHead }, votes);
  const sound = mark && (await soundOf(deps, { config, mark, before, head }, signal));
  const evidence = sound === undefined ? {} : { watermark: sound };
  // The node's record may be too low but never too high, so it is a lower bound.
  const least = highest(before, mark ?? null);
  const hasPromised = promisedSource(fenced, lease) !== undefined;
  const floor = floorAfter({
    promised: hasPromised ? await promisedHere(deps, lease, signal) : undefined,
    before: least,
    duty,
    evidence,
    head,
    margin: policy.watermarkMargin,
    nodes,
  });
  if (floor !== null) return floor;
  throw new BatonError('WatermarkUnknown', noFloor(head, nodes), {
    field: 'vantages',
    fix: `Make sure that the vantages show the newest height, then: baton failover ${config.id}`,
  });
};

/**
 * The sealed key with what the fenced holder has handed over, where it has. Without it the next one
 * only begins later.
 */
export const withHandover = async (
  deps: Pick<Deps, 'records'>,
  lease: Lease,
  sealed: Sealed,
  signal: AbortSignal,
): Promise<Sealed> => {
  const report = await deps.records
    .readReport(lease.validator, lease.holder, signal)
    .catch(() => undefined);
  const handover = handoverOf(report, lease);
  return handover === undefined ? sealed : { ...sealed, handover };
};
