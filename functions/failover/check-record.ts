import { getDutyNumbering } from '../../chains/registries/chains.ts';
import type { ValidatorConfig } from '../../core/config/config.ts';
import { durationMs } from '../../core/safety/time.ts';
import {
  estimateWatermark,
  getLastCoveredHeight,
  maxOfKind,
  type Watermark,
} from '../../core/safety/watermark.ts';
import type { Deps } from '../middleware/deps.ts';

/** Asks the chain whether a holder's record is current, or comes from a restored disk. */

/** The fields are those of `WatermarkFacts`. */
export interface RecordCheck {
  readonly signedAbove: boolean | null;
  readonly past?: Watermark | undefined;
  /** What a minority of the vantages shows. */
  readonly fewHead?: number | undefined;
  readonly fewPast?: Watermark | undefined;
}

interface RecordQuery {
  readonly config: ValidatorConfig;
  readonly record: Watermark;
  readonly head: number | null;
  /** No majority responds, and the candidate's node is a second view of the chain. */
  readonly usesFew: boolean;
}

type CheckDeps = Pick<Deps, 'chains' | 'clock'>;

/** Fewer blocks than one probe reads, which leaves room for blocks that arrive in the meantime. */
const recentHeights = 3;
/** The validator is down meanwhile, and a vantage that responds at all responds sooner. */
const objectionMs = durationMs(1_000);
/** Leaves the function the time to release the key with an estimate. */
const latestSearchMs = durationMs(15_000);

const searchLatestDuties = async (
  { chains, clock }: CheckDeps,
  { config, end }: { readonly config: ValidatorConfig; readonly end: number },
  signal: AbortSignal,
): Promise<{ readonly signed: boolean; readonly pasts: Watermark[] }> => {
  const bounded = AbortSignal.any([signal, clock.timeout(latestSearchMs)]);
  const results = (await chains.searchLatestDuties?.(config, end, bounded)) ?? [];
  return {
    signed: results.some(({ signed }) => signed),
    pasts: results.flatMap((result) => (result.signed ? [] : result.past)),
  };
};

/** The chain may have advanced further than a search reads. Its newest blocks then decide. */
const checkWithMajority = async (
  deps: CheckDeps,
  { config, record, head }: RecordQuery & { readonly head: number },
  signal: AbortSignal,
): Promise<RecordCheck> => {
  const { chains } = deps;
  const duty = getDutyNumbering(config);
  const end = getLastCoveredHeight(record, duty);
  const signedAbove = await chains.hasSignedAbove(config, end, signal);
  if (signedAbove !== null) return { signedAbove };
  if (duty.kind === 'consensus') {
    const recent = await chains.hasSignedAbove(config, Math.max(end, head - recentHeights), signal);
    return recent === false
      ? { signedAbove, past: estimateWatermark(head, duty) }
      : { signedAbove: recent };
  }
  const { signed, pasts } = await searchLatestDuties(deps, { config, end }, signal);
  if (signed) return { signedAbove: true };
  const isMajority = 2 * pasts.length > config.vantages.length;
  return { signedAbove, past: (isMajority && maxOfKind(duty.kind, pasts)) || undefined };
};

const checkWithFew = async (
  deps: CheckDeps,
  { config, record }: RecordQuery,
  signal: AbortSignal,
): Promise<RecordCheck> => {
  const { chains } = deps;
  const duty = getDutyNumbering(config);
  const end = getLastCoveredHeight(record, duty);
  // In parallel, because each waits for the vantage that does not respond.
  const [signedAbove, results, latest] = await Promise.all([
    chains.hasSignedAbove(config, end, signal),
    Promise.all(config.vantages.map(({ name }) => chains.findSignature(config, name, end, signal))),
    searchLatestDuties(deps, { config, end }, signal),
  ]);
  const heads = results.flatMap(({ head }) => head ?? []);
  return {
    signedAbove: [latest, ...results].some(({ signed }) => signed) || signedAbove,
    fewHead: heads.length === 0 ? undefined : Math.max(...heads),
    fewPast: maxOfKind(duty.kind, latest.pasts) ?? undefined,
  };
};

export const checkRecord = async (
  deps: CheckDeps,
  query: RecordQuery,
  signal: AbortSignal,
): Promise<RecordCheck> => {
  const { config, record, head } = query;
  if (head !== null) return checkWithMajority(deps, { ...query, head }, signal);
  if (query.usesFew) return checkWithFew(deps, query, signal);
  const signedAbove = await deps.chains.hasSignedAbove(
    config,
    getLastCoveredHeight(record, getDutyNumbering(config)),
    AbortSignal.any([signal, deps.clock.timeout(objectionMs)]),
  );
  return { signedAbove };
};
