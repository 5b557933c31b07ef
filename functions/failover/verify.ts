import type { SignatureSearch } from '../../chains/interface/probe.ts';
import { getDutyNumbering } from '../../chains/registries/chains.ts';
import type { ValidatorConfig } from '../../core/config/config.ts';
import { withKeys } from '../../core/config/key-fields.ts';
import { getNodeName } from '../../core/config/node-names.ts';
import { adviseFailBack, planLowering } from '../../core/failover/lower-floor.ts';
import { blocksAttestations } from '../../core/failover/assess/check-source.ts';
import { getVerifyLimitMs, longVerifyMs } from '../../core/failover/assess/unsettled.ts';
import { endWithPeriod } from '../../core/format.ts';
import type { Lease } from '../../core/safety/lease.ts';
import { durationMs, elapsedMs } from '../../core/safety/time.ts';
import { covers, formatDuty } from '../../core/safety/watermark.ts';
import { readHolderKeys } from '../queries/approved-keys.ts';
import { readLoweringInput, readValidReport } from '../queries/recorded-votes.ts';
import { requireConfig, requireOwnedLease } from '../queries/validator.ts';
import { verify as contract } from './contract.ts';
import type { Deps } from '../middleware/deps.ts';
import type { Task } from '../middleware/handler.ts';
import * as make from '../middleware/make.ts';
import { checkHolderKeys } from './active-keys.ts';
import { HolderMonitor } from './holder-monitor.ts';
import { SignatureSearcher } from './signature-searcher.ts';
import { createStepHandler } from '../middleware/throwaway.ts';
import { findNoDuty } from '../../core/watch/cross-check.ts';

const passMs = durationMs(3_000);
const pollMs = durationMs(200);
const maxPolls = 60;
/** A vantage that shows no new block for this long counts as away. */
const stalledMs = 10_000;
/** A client that is still starting gets this many deadlines more: 20 minutes by default. */
const maxStartDeadlines = 10;
/** A deadline may be an hour long, and nobody is told to repair a failed holder until Verify ends. */
const maxFailedMs = 120_000;

/** The holder's guard is a second source, and the only one that knows in which term it signs. */
const reportsSigning = async (
  deps: Pick<Deps, 'records'>,
  { validator, holder, term }: Lease,
  signal: AbortSignal,
): Promise<boolean> => {
  const report = await readValidReport(deps, { validator, node: holder }, signal);
  return report?.signing === true && report.armedTerm === term;
};

/** Outside the active set no signature can come, however well the holder works. */
const isInactive = async (
  { chains }: Pick<Deps, 'chains'>,
  config: ValidatorConfig,
  signal: AbortSignal,
): Promise<boolean> => {
  const views = config.vantages.map(async ({ name }) => {
    const { result } = await chains.probe(config, name, null, signal);
    return { ...result, name, stillMs: 0 };
  });
  return findNoDuty(await Promise.all(views)) === 'inactive';
};

const isPowerOfTwo = (count: number): boolean => Number.isInteger(Math.log2(count));

interface Block {
  readonly message: string;
  readonly next: string;
}

/** Ethereum: an attestation's source is the justified epoch, and must not be below the watermark's. */
const explainSourceBlock = async (
  { chains }: Pick<Deps, 'chains'>,
  { config, source }: { readonly config: ValidatorConfig; readonly source: number },
  signal: AbortSignal,
): Promise<Block | null> => {
  const justification = await chains.getJustification?.(config, signal);
  if (!justification || !blocksAttestations(source, justification)) return null;
  return {
    message: `The chain has justified no epoch since ${justification.epoch}, and no node may attest until it justifies epoch ${source}.`,
    next: `baton status ${config.id}`,
  };
};

/**
 * Explains when the term's starting watermark is what stops the holder from signing. Neither
 * waiting nor another holder would help then.
 */
const explainWatermarkBlock = async (
  deps: Pick<Deps, 'chains' | 'records'>,
  { config, lease }: { readonly config: ValidatorConfig; readonly lease: Lease },
  signal: AbortSignal,
): Promise<Block | null> => {
  const watermark = lease.watermark;
  if (watermark?.kind === 'eip3076') {
    return explainSourceBlock(deps, { config, source: watermark.source }, signal);
  }
  const awaited = watermark && (await deps.chains.findAwaitedDuty(config, signal));
  if (!awaited || awaited.kind !== watermark.kind || !covers(watermark, awaited)) return null;
  const explanation = `The chain waits for ${formatDuty(awaited)}, and the holder may sign nothing up to ${formatDuty(watermark)}.`;
  const input = await readLoweringInput(deps, { config, lease }, signal);
  const lowering = planLowering(input);
  // The definitions of earlier releases take the command from the brackets, so keep them.
  if ('lower' in lowering) {
    const next = `baton lower-floor ${config.id}`;
    return {
      message: `${explanation} With an approval, you can lower that starting watermark (${next}).`,
      next,
    };
  }
  const advice = adviseFailBack(config, input);
  const next = advice?.command ?? `baton status ${config.id}`;
  const message = `${explanation} The starting watermark stays: ${lowering.why} (${next}).`;
  return { message: advice ? `${message} ${advice.message}` : message, next };
};

/**
 * Polls for the holder's signatures above the baseline, confirmed by as many vantages as a verdict
 * needs. Signatures at or below the term's starting watermark do not count, because they may be
 * late signatures of the previous holder. If vantages are away, all others and the holder's guard
 * must agree. The deadline counts from the end of the client's start, and on Ethereum it applies
 * only once the holder has had duties.
 *
 * A holder that got its term without a fence may still be signing in the old one, with the old keys.
 * Its signatures count only once its guard reports the new term, unless that term only ends a failed
 * move.
 */
export const verify: Task<
  typeof contract,
  'clock' | 'metrics' | 'records' | 'lease' | 'chains'
> = async (input, deps, signal) => {
  const { clock } = deps;
  const startedMs = clock.monotonicMs();
  const stored = await requireConfig(deps, input.validator, signal);
  const lease = await requireOwnedLease(deps, input, signal);
  // The stored keys may have changed since the move was approved.
  const config = withKeys(stored.config, (await readHolderKeys(deps, lease, signal))?.keys ?? {});
  const waitedMs = (): number => input.waitedMs + elapsedMs(startedMs, clock.monotonicMs());
  const { baseline } = input;
  const remembered =
    baseline !== null && typeof baseline === 'object' ? baseline : { height: baseline };
  const searcher = new SignatureSearcher(deps, { config, lease }, remembered);
  const { memory } = searcher;
  let hasMissedDuties = false;
  let failure: string | undefined;
  const monitor = new HolderMonitor(deps, config, lease);
  const isOver = (): boolean =>
    failure !== undefined ||
    (!monitor.isSuspect && elapsedMs(startedMs, clock.monotonicMs()) >= passMs);
  const findDoubt = (above: number | null): Promise<string | null> =>
    checkHolderKeys(deps, { config, lease, above: above ?? 0 }, signal);
  let doubt = await findDoubt(null);
  // Signatures from before the holder had the active keys are another node's.
  const keepsBaseline = doubt === null;
  const holderName = getNodeName({ config }, input.holder);
  let isInOldTerm = false;
  for (let poll = 0; poll < maxPolls; poll += 1) {
    const results = searcher.isDue(waitedMs()) ? await searcher.search(waitedMs(), signal) : [];
    const { above } = searcher;
    const confirmations = results.filter(({ signed }) => signed).length;
    const isAway = ({ head }: SignatureSearch): boolean =>
      head === null || (head <= (above ?? 0) && waitedMs() >= stalledMs);
    const isUndisputed =
      confirmations > 0 && results.every((result) => result.signed || isAway(result));
    const isAgreed = confirmations >= config.policy.verdict.vantages;
    const isSigned =
      (isAgreed && (lease.evidence !== undefined || memory.acceptsOldTerm === true)) ||
      ((isAgreed || isUndisputed) && (await reportsSigning(deps, lease, signal)));
    if (results.length > 0) isInOldTerm = isAgreed && !isSigned;
    if (isSigned) doubt ??= await findDoubt(above);
    if (isSigned && doubt === null) {
      deps.metrics.add('ReleaseToSignatureMs', waitedMs());
      return {
        state: 'signing',
        pass: input.pass + 1,
        waitedMs: waitedMs(),
        baseline: memory.height,
        sentence: `${holderName} signs: ${confirmations} vantages see its signatures above ${above}.`,
      };
    }
    hasMissedDuties = results.some(
      ({ head, signed, isEarly }) => head !== null && !signed && !isEarly,
    );
    // The first duty may be many minutes away, so one search in each pass is enough.
    const isEarly = results.some((result) => result.isEarly) || input.waitedMs >= longVerifyMs;
    do {
      failure = await monitor.findFailure(signal);
      if (!isOver()) await clock.sleep(pollMs, signal);
    } while (isEarly && !isOver());
    if (isOver()) break;
  }
  const { verifyDeadlineMs } = config.timing;
  if (monitor.isStarting)
    memory.startingMs = Math.min(waitedMs(), maxStartDeadlines * verifyDeadlineMs);
  const limitMs = hasMissedDuties
    ? verifyDeadlineMs
    : getVerifyLimitMs(config, getDutyNumbering(config));
  if (failure === undefined) delete memory.failedMs;
  else memory.failedMs ??= waitedMs();
  const isOverdue =
    waitedMs() >= (memory.failedMs ?? Infinity) + maxFailedMs ||
    (memory.searchedMs ?? waitedMs()) >=
      Math.max(limitMs, (memory.startingMs ?? 0) + verifyDeadlineMs);
  const { above } = searcher;
  // A validator seldom enters the set within minutes, so this is checked less and less often.
  const isIdle =
    (isPowerOfTwo(input.pass) || isOverdue) &&
    doubt === null &&
    (await reportsSigning(deps, lease, signal)) &&
    (await isInactive(deps, config, signal));
  if (isIdle) {
    return {
      state: 'signing',
      isIdle,
      pass: input.pass + 1,
      waitedMs: waitedMs(),
      baseline: memory.height,
      sentence: `No duty is due, because ${config.id} is not in the active set. The guard of ${holderName} is ready to sign in term ${lease.term}.`,
    };
  }
  if (!keepsBaseline) memory.height = null;
  const search =
    above === null
      ? 'Too few vantages show the chain.'
      : `No signature above ${above} yet, after ${Math.round(waitedMs() / 1_000)} s.`;
  const progress =
    doubt === null
      ? search
      : `No signature counts as that of ${holderName}: ${endWithPeriod(doubt)}`;
  const block =
    isOverdue || failure ? await explainWatermarkBlock(deps, { config, lease }, signal) : null;
  return {
    state: isOverdue ? 'exhausted' : 'pending',
    pass: input.pass + 1,
    waitedMs: waitedMs(),
    baseline: Object.keys(memory).length > 1 ? memory : memory.height,
    ...(failure && !block && { failure: endWithPeriod(failure) }),
    next: block?.next ?? null,
    sentence: block ? `${progress} ${block.message}` : progress,
    ...(isInOldTerm && {
      next: `baton status ${config.id}`,
      sentence: `${holderName} still signs, but its guard has not reported term ${lease.term}, so it may have the old keys.`,
    }),
  };
};

export const handler = createStepHandler({ name: 'Verify', ...contract, warm: 'config' }, verify, {
  clock: make.clock,
  metrics: make.metrics,
  records: make.records,
  lease: make.lease,
  chains: make.chains,
});
