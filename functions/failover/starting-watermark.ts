import { getDutyNumbering } from '../../chains/registries/chains.ts';
import type { ValidatorConfig } from '../../core/config/config.ts';
import { BatonError } from '../../core/errors.ts';
import { isNearHead } from '../../core/failover/far-watermark.ts';
import type { Lease, Sealed } from '../../core/safety/lease.ts';
import { findVotes, type RecordedVote } from '../../core/safety/recorded-votes.ts';
import { type NodeReport, getHandover } from '../../core/safety/report.ts';
import { locateGuard } from '../../core/safety/table-identity.ts';
import {
  boundLastDuty,
  getLastCoveredHeight,
  computeStartingWatermark,
  maxWatermark,
  estimateWatermark,
  getPromisedSource,
  getWideMargin,
  validateLastDuty,
  type NodeHeights,
  type Watermark,
  formatDuty,
} from '../../core/safety/watermark.ts';
import { readValidReport } from '../queries/recorded-votes.ts';
import type { Deps } from '../middleware/deps.ts';
import { logAndReturn } from '../../adapters/os/failure-log.ts';

/** The error message for when no starting watermark can be determined. */
const explainMissingWatermark = (head: number | null, { heights, maxLag }: NodeHeights): string => {
  const unknown = 'the last duty of the fenced node is not known, and';
  if (head === null) return `${unknown} too few vantages show the head of the chain`;
  return `${unknown} the vantages show head ${head} while a node has reported ${Math.max(...heights.map((height) => height ?? 0))}, more than ${maxLag} ahead`;
};

/**
 * The fenced node's promise about its attestation sources. A restored table may contain a promise
 * that the node later withdrew, so it counts only if the guard uses this exact table.
 */
const readPromisedSource = async (
  { records, tableCheck }: Pick<Deps, 'records' | 'tableCheck'>,
  lease: Lease,
  signal: AbortSignal,
): Promise<number | undefined> => {
  const [table, report] = await Promise.all([
    tableCheck.identity(signal),
    records.readPlaced(lease.validator, lease.holder, signal),
  ]);
  const usesThisTable = table !== null && locateGuard(report, table) === 'here';
  return usesThisTable ? getPromisedSource(report, lease) : undefined;
};

/** Fewer blocks than one probe reads, which leaves room for blocks that arrive in the meantime. */
const recentHeights = 3;

interface ClaimedWatermark {
  readonly config: ValidatorConfig;
  /** The last duty according to the proof. */
  readonly lastDuty: Watermark;
  readonly before: Watermark | null;
  readonly head: number | null;
}

/**
 * Returns the last duty that the proof names, unless the chain contradicts it. The chain may have
 * advanced further than a probe reads. In that case, if its newest blocks contain no signature, the
 * result is the higher of the head and the recorded duty.
 */
const verifyAgainstChain = async (
  { chains }: Pick<Deps, 'chains'>,
  { config, lastDuty, before, head }: ClaimedWatermark,
  signal: AbortSignal,
): Promise<Watermark | undefined> => {
  const duty = getDutyNumbering(config);
  const end = getLastCoveredHeight(lastDuty, duty);
  const signedAbove = await chains.hasSignedAbove(config, end, signal);
  const verified = validateLastDuty({ lastDuty, before, signedAbove });
  if (signedAbove !== null || head === null || duty.kind !== 'consensus') return verified;
  const recent = await chains.hasSignedAbove(config, Math.max(end, head - recentHeights), signal);
  const confirmed = validateLastDuty({ lastDuty, before, signedAbove: recent });
  return confirmed && (maxWatermark(confirmed, estimateWatermark(head, duty)) ?? undefined);
};

/**
 * Checks the last duty that the proof names when only a minority of the vantages responds. The
 * candidate's node is the second view of the chain.
 */
const verifyWithFewVantages = async (
  { chains }: Pick<Deps, 'chains'>,
  { config, lastDuty, before }: ClaimedWatermark,
  nodes: NodeHeights,
  signal: AbortSignal,
): Promise<Watermark | undefined> => {
  const duty = getDutyNumbering(config);
  const end = getLastCoveredHeight(lastDuty, duty);
  const results = await Promise.all(
    config.vantages.map(({ name }) => chains.findSignature(config, name, end, signal)),
  );
  const heads = results.flatMap(({ head }) => head ?? []);
  const signedAbove = results.some(({ signed }) => signed);
  if (heads.length === 0 || !validateLastDuty({ lastDuty, before, signedAbove })) return undefined;
  const margin = config.policy.watermarkMargin;
  return boundLastDuty({ lastDuty, duty, head: Math.max(...heads), margin, nodes }) ?? undefined;
};

/** The highest head among the vantages that respond, however few. */
export const findAnyHead = async (
  { chains }: Pick<Deps, 'chains'>,
  config: ValidatorConfig,
  signal: AbortSignal,
): Promise<number | null> => {
  const above = Number.MAX_SAFE_INTEGER - 1;
  const results = await Promise.all(
    config.vantages.map(({ name }) => chains.findSignature(config, name, above, signal)),
  );
  const heads = results.flatMap(({ head }) => head ?? []);
  return heads.length === 0 ? null : Math.max(...heads);
};

const isPlausible = (claimed: ClaimedWatermark): boolean =>
  isNearHead(claimed, getDutyNumbering(claimed.config), claimed.config.policy);

/**
 * The previous term's starting watermark, raised to every vote recorded for the fenced node. This
 * is needed because retaking a term drops the first proof, and the next proof may name an older
 * duty or none. Votes far above the head are ignored, as docs/operations/on-call.md#chain-events describes.
 */
const raiseToVotes = (
  { config, lease, head }: Pick<ClaimedWatermark, 'config' | 'head'> & { readonly lease: Lease },
  votes: readonly RecordedVote[],
): Watermark | null => {
  const before = lease.watermark ?? null;
  const { kind } = getDutyNumbering(config);
  return votes
    .filter(({ node, watermark: lastDuty }) => node === lease.holder && lastDuty.kind === kind)
    .map(({ watermark: lastDuty }) => lastDuty)
    .filter((lastDuty) => isPlausible({ config, lastDuty, before, head }))
    .reduce<Watermark | null>(maxWatermark, before);
};

/**
 * Throws for a record far above the head. It is neither used nor ignored, because the node may
 * really have signed it.
 */
const requireNearHead = (claimed: ClaimedWatermark): void => {
  if (isPlausible(claimed)) return;
  const { lastDuty, head } = claimed;
  throw new BatonError(
    'WatermarkUnknown',
    `the fenced node's record ends at ${formatDuty(lastDuty)}, far above the head (${head ?? 'not seen'}): see docs/operations/on-call.md#chain-events`,
    {
      field: 'watermark',
      fix: 'Read docs/operations/on-call.md#chain-events before you fail over again.',
    },
  );
};

/**
 * The starting watermark for the next holder, which covers everything that the fenced node may have
 * signed.
 * @param options.candidate the candidate's report. Its height is compared with the vantages', as is
 * the fenced node's.
 * @throws BatonError WatermarkUnknown.
 */
export const requireStartingWatermark = async (
  deps: Pick<Deps, 'records' | 'chains' | 'tableCheck'>,
  options: {
    readonly config: ValidatorConfig;
    readonly lease: Lease;
    readonly head: number | null;
    readonly candidate: NodeReport | undefined;
    /** Approvers accept an estimate from a minority of the vantages. */
    readonly mayUseFew?: boolean;
  },
  signal: AbortSignal,
): Promise<Watermark> => {
  const { config, lease, head } = options;
  const { policy } = config;
  const duty = getDutyNumbering(config);
  // A failed read throws, because the report may show a greater height than the vantages.
  const [fencedReport, loggedVotes] = await Promise.all([
    readValidReport(deps, { validator: lease.validator, node: lease.holder }, signal),
    deps.records.votes.read(lease.validator, signal),
  ]);
  const nodes = {
    heights: [options.candidate?.height, fencedReport?.height],
    maxLag: policy.maxLag,
  };
  const proofWatermark = lease.evidence?.watermark;
  const lastDuty = proofWatermark?.kind === duty.kind ? proofWatermark : undefined;
  const knownHead = head ?? options.candidate?.height ?? null;
  if (lastDuty)
    requireNearHead({ config, lastDuty, before: lease.watermark ?? null, head: knownHead });
  const votes = [...loggedVotes, ...findVotes({}, [fencedReport])];
  const before = raiseToVotes({ config, lease, head: knownHead }, votes);
  const claimed = lastDuty && { config, lastDuty, before, head };
  const canUseFew = head === null && typeof options.candidate?.height === 'number';
  // In parallel, because each waits for the vantage that does not respond.
  const [byMajority, byFew] = await Promise.all([
    claimed && verifyAgainstChain(deps, claimed, signal),
    claimed && canUseFew ? verifyWithFewVantages(deps, claimed, nodes, signal) : undefined,
  ]);
  const verified = byMajority ?? byFew;
  const evidence = verified === undefined ? {} : { watermark: verified };
  // The node's record may be too low but never too high, so it is a lower bound.
  const lowerBound = maxWatermark(before, lastDuty ?? null);
  const hasPromised = getPromisedSource(fencedReport, lease) !== undefined;
  const usesFew = canUseFew && options.mayUseFew === true && verified === undefined;
  const seenHead = usesFew ? await findAnyHead(deps, config, signal) : head;
  const startingWatermark = computeStartingWatermark({
    promised: hasPromised ? await readPromisedSource(deps, lease, signal) : undefined,
    before: lowerBound,
    duty,
    evidence,
    head: seenHead,
    margin: usesFew ? getWideMargin(policy.watermarkMargin, policy.maxLag) : policy.watermarkMargin,
    nodes,
  });
  if (startingWatermark !== null) return startingWatermark;
  throw new BatonError('WatermarkUnknown', explainMissingWatermark(seenHead, nodes), {
    field: 'vantages',
    fix: `Make sure that the vantages show the newest height, then: baton failover ${config.id}`,
  });
};

/**
 * Attaches the fenced holder's handover data to the sealed key, if there is any. Without it, the
 * next holder only starts later.
 */
export const withHandover = async (
  deps: Pick<Deps, 'records'>,
  lease: Lease,
  sealed: Sealed,
  signal: AbortSignal,
): Promise<Sealed> => {
  const report = await deps.records
    .readReport(lease.validator, lease.holder, signal)
    .catch(logAndReturn("Reading the holder's handover data", undefined));
  const handover = getHandover(report, lease);
  return handover === undefined ? sealed : { ...sealed, handover };
};
