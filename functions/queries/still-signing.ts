import { probeSigning, getRequiredSilence } from '../../chains/queries/still-signing.ts';
import type { ValidatorConfig } from '../../core/config/config.ts';
import { listDistinct } from '../../core/config/vantage.ts';
import { durationMs, elapsedMs, type DurationMs } from '../../core/safety/time.ts';
import {
  checkStillSigning,
  type Baselines,
  type SeenHeads,
  type VantageView,
  type SigningCheck,
} from '../../core/watch/still-signing.ts';
import type { Sources } from './sources.ts';

/**
 * Probes until the chain shows whether a validator is still signing. One probe cannot show that it
 * has stopped: the chain must advance without its signature. The baseline for that is the probe
 * after which no signature was seen, which another function may have taken minutes earlier.
 */

const probeIntervalMs = durationMs(1_000);
/** A vantage that failed once may still respond. */
const maxBlindProbes = 2;
/** The first signature may have been in flight when the node was stopped. */
const minSignatures = 2;
/** More probes would not change these states. */
const finalStates: readonly SigningCheck['state'][] = ['stopped', 'still'];

/** What one probe passes on to the next. */
export interface EarlierProbes {
  readonly compared: Baselines;
  readonly heads: SeenHeads;
}

const probeOnce = async (
  { chains, clock }: Pick<Sources, 'chains' | 'clock'>,
  { config, compared, heads }: EarlierProbes & { readonly config: ValidatorConfig },
  signal: AbortSignal,
): Promise<EarlierProbes & { signs: SigningCheck; signed: boolean }> => {
  const probes = await Promise.all(
    // A repeated endpoint is always blind, and would keep the others from being a majority.
    listDistinct(config.vantages).map(async (vantage) => {
      const last = compared[vantage.name];
      const atMs = clock.epochMs();
      const agoMs = last === undefined ? 0 : Math.max(0, atMs - last.atMs);
      const { result, memory } = await probeSigning(
        chains,
        { config, vantage, before: last === undefined ? null : { memory: last.memory, agoMs } },
        signal,
      );
      const before = last?.memory.head ?? null;
      const since =
        before === null || result.head === null
          ? null
          : { blocks: result.head - before, ms: agoMs };
      // The silence is measured from the latest signature, or else from the first successful probe.
      const signed =
        before !== null &&
        memory.head !== null &&
        memory.head > before &&
        result.observation === 'signing';
      const isFirst = before === null && memory.head !== null;
      const known = heads[vantage.name];
      const isSameHead = known?.head === result.head;
      const seen =
        isSameHead || result.head === null
          ? known
          : { head: result.head, sinceMs: clock.epochMs() };
      const isStalled = isSameHead && !signed && atMs - known.sinceMs >= config.policy.haltAfterMs;
      const sight: VantageView = { vantage: vantage.name, ...result, since, isStalled };
      return { sight, signed, seen, kept: signed || isFirst ? { memory, atMs } : last };
    }),
  );
  return {
    signs: checkStillSigning(
      probes.map(({ sight }) => sight),
      getRequiredSilence(config),
    ),
    signed: probes.some(({ signed }) => signed),
    heads: Object.fromEntries(
      probes.flatMap(({ sight, seen }) => (seen === undefined ? [] : [[sight.vantage, seen]])),
    ),
    compared: Object.fromEntries(
      probes.flatMap(({ sight, kept: baseline }) =>
        baseline === undefined ? [] : [[sight.vantage, baseline]],
      ),
    ),
  };
};

/**
 * @param options.compared the baseline that an earlier call returned, if any.
 * @param options.heads the heads that an earlier call returned, if any.
 * @param options.forMs how long to probe. 0 means a single probe.
 * @returns `alive` is true if the validator signed repeatedly during that time.
 */
export const probeForSignatures = async (
  deps: Pick<Sources, 'chains' | 'clock'>,
  options: {
    readonly config: ValidatorConfig;
    readonly compared?: Baselines | undefined;
    readonly heads?: SeenHeads | undefined;
    readonly forMs: DurationMs;
  },
  signal: AbortSignal,
): Promise<EarlierProbes & { signs: SigningCheck; alive: boolean }> => {
  const maxProbes = Math.floor(options.forMs / probeIntervalMs);
  const startedMs = deps.clock.monotonicMs();
  const isOver = (): boolean => elapsedMs(startedMs, deps.clock.monotonicMs()) >= options.forMs;
  const first = await probeOnce(
    deps,
    { config: options.config, compared: options.compared ?? {}, heads: options.heads ?? {} },
    signal,
  );
  let { signs, compared, heads } = first;
  let blindProbes = signs.state === 'unseen' ? 1 : 0;
  let signatures = 0;
  const isConclusive = (): boolean =>
    finalStates.includes(signs.state) ||
    blindProbes >= maxBlindProbes ||
    signatures >= minSignatures;
  for (let probe = 0; probe < maxProbes && !isOver() && !isConclusive(); probe += 1) {
    await deps.clock.sleep(probeIntervalMs, signal);
    const next = await probeOnce(deps, { config: options.config, compared, heads }, signal);
    ({ compared, heads } = next);
    signatures += next.signed ? 1 : 0;
    const isBlind = next.signs.state === 'unseen';
    blindProbes = isBlind ? blindProbes + 1 : 0;
    // A vantage that stops responding does not invalidate what it has already shown.
    if (!isBlind) signs = next.signs;
  }
  return { signs, compared, heads, alive: signatures >= minSignatures };
};
