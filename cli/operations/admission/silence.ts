import { addDutyPeriod, needsDutyPeriod } from '../../../core/admission/silence.ts';
import { RoundCache } from '../../../chains/shared/rpc/round-cache.ts';
import { dutyPeriods, getRequiredSilence } from '../../../chains/queries/still-signing.ts';
import type { ValidatorConfig } from '../../../core/config/config.ts';
import { getQueryMs } from '../../../core/config/vantage.ts';
import { durationMs, type DurationMs } from '../../../core/safety/time.ts';
import {
  falseAttestationWarning,
  requireSilent,
  type Baselines,
  type SilenceClaim,
  type SigningCheck,
} from '../../../core/watch/still-signing.ts';
import { probeForSignatures } from '../../../functions/queries/still-signing.ts';
import { mapConcurrently } from '../../../adapters/os/map-concurrently.ts';
import type { Context } from '../context.ts';
import { checkEpochSilence } from './epoch-silence.ts';

/**
 * Checks the chain for the validator's signatures before Baton trusts an operator's statement that
 * a key is unused or a machine is lost.
 */

const maxConcurrency = 20;
/** Enough for a few blocks. If they hold no signature, waiting longer adds nothing. */
const blocksMs = durationMs(30_000);
/** Probe a little longer than it takes for a stalled head to count as a halt. */
const spareMs = 5_000;
const maxProbeMs = 120_000;
const epochsMs = 900_000;

const haltMs = ({ policy }: ValidatorConfig): DurationMs =>
  durationMs(Math.min(policy.haltAfterMs + spareMs, maxProbeMs));

type SilenceContext = Pick<Context, 'chains' | 'clock' | 'output'>;

const probeSignatures = async (
  context: SilenceContext,
  config: ValidatorConfig,
): Promise<SigningCheck> => {
  const probe = (forMs: DurationMs, compared?: Baselines) =>
    probeForSignatures(
      context,
      { config, compared, forMs },
      context.clock.timeout(durationMs(2 * forMs)),
    );
  const requiredMs = Math.min(getRequiredSilence(config).ms + spareMs, maxProbeMs);
  const first = await probe(durationMs(Math.max(requiredMs, Math.min(blocksMs, haltMs(config)))));
  // A signature in the newest block may be the last one before the chain halted.
  if (first.signs.state !== 'signs' || first.alive) return first.signs;
  const { signs } = await probe(haltMs(config), first.compared);
  // Only missed duties or a halt outweigh that signature. The next duty may be far away.
  return signs.state === 'unseen' ? first.signs : signs;
};

/** The probes watch a few seconds. A vote earlier in the duty period counts too. */
const checkDutyPeriod = async (
  { chains, clock }: SilenceContext,
  config: ValidatorConfig,
  probed: SigningCheck,
): Promise<SigningCheck> => {
  const period = dutyPeriods[config.chain.kind];
  if (period === undefined || !needsDutyPeriod(probed)) return probed;
  const head = await chains.getHead(config, clock.timeout(getQueryMs(config)));
  const signed =
    head === null
      ? null
      : await chains.hasSignedAbove(
          config,
          Math.max(0, head - period),
          clock.timeout(getQueryMs(config)),
        );
  return addDutyPeriod(probed, period, signed);
};

/** For keys that Baton does not hold yet: each must be silent for a full duty period. */
const checkKeys = async (
  context: SilenceContext,
  config: ValidatorConfig,
  cache: RoundCache,
): Promise<SigningCheck> =>
  config.chain.kind === 'ethereum'
    ? checkEpochSilence(context, config, cache)
    : checkDutyPeriod(context, config, await probeSignatures(context, config));

/** The checks of `requireSilence`, for a caller that waits until they pass. */
export class SilenceWatch {
  readonly #context: SilenceContext;
  readonly #config: ValidatorConfig;
  #compared: Baselines = {};
  /** When a vantage last showed a new signature, or null if none has. */
  lastSignedMs: number | null = null;

  constructor(context: SilenceContext, config: ValidatorConfig) {
    this.#context = context;
    this.#config = config;
  }

  /** After this long without a result, the chain will give none. Ethereum needs two epochs. */
  get undecidedLimitMs(): number {
    return this.#config.chain.kind === 'ethereum' ? epochsMs : blocksMs + haltMs(this.#config);
  }

  /** One probe from each vantage, compared with its latest signature. */
  async probe(): Promise<SigningCheck> {
    const { signs, compared } = await probeForSignatures(
      this.#context,
      { config: this.#config, compared: this.#compared, forMs: durationMs(0) },
      this.#context.clock.timeout(blocksMs),
    );
    this.#compared = compared;
    if (signs.state === 'signs') {
      this.lastSignedMs = Math.max(...Object.values(compared).map(({ atMs }) => atMs));
    }
    return signs;
  }

  /** Adds the chain's own rule to a probe that saw no signature. Only this result counts. */
  conclude(probed: SigningCheck): Promise<SigningCheck> {
    return this.#config.chain.kind === 'ethereum'
      ? checkEpochSilence(this.#context, this.#config, new RoundCache())
      : checkDutyPeriod(this.#context, this.#config, probed);
  }
}

const warnIfUnconfirmed = ({ output }: SilenceContext, id: string, signs: SigningCheck): void => {
  if (signs.state === 'signs' || signs.state === 'stopped') return;
  output.progress(
    `! ${id}: the chain cannot confirm that nobody signs with this key. ${signs.sentence} ${falseAttestationWarning}`,
  );
};

export interface ChainNotSeenOption {
  /** The operator has made sure that nothing signs, and knows that the chain cannot confirm it. */
  readonly chainNotSeen?: boolean;
}

/** `ifUnconfirmed` for a command that takes no statement. */
export const adviseUnconfirmed = ({ chainNotSeen }: ChainNotSeenOption): string | null =>
  chainNotSeen
    ? null
    : 'Check the vantages, and run this again. Only if you have checked yourself that nothing else signs with the key, add --chain-not-seen.';

/**
 * @returns false, after a warning, if the chain cannot confirm the silence of every validator.
 * @throws BatonError HolderSigns if something signs with a key that is about to be given to a node,
 * or ProbeFailed.
 */
export const requireSilence = async (
  context: SilenceContext,
  enrolling: readonly ValidatorConfig[],
  {
    ifUnconfirmed = null,
    hasNodes = false,
  }: {
    readonly ifUnconfirmed?: SilenceClaim['ifUnconfirmed'];
    /** Baton has given these keys to a node before, so the signer may be that node. */
    readonly hasNodes?: boolean;
  } = {},
): Promise<boolean> => {
  if (enrolling.length > 0) {
    context.output.progress(
      `Checking whether anybody signs for ${enrolling.map(({ id }) => id).join(', ')} now.`,
    );
  }
  const cache = new RoundCache();
  const results = await mapConcurrently(enrolling, maxConcurrency, async (config) => ({
    id: config.id,
    signs: await checkKeys(context, config, cache),
  }));
  const signing = results.filter(({ signs: { state } }) => state === 'signs');
  const ifSigning = {
    problem: `somebody signs for ${signing.map(({ id }) => id).join(', ')} now; nothing was written`,
    fix: hasNodes
      ? 'If one of its own nodes signs, let that guard reach this table, so that Baton can recognise its signatures. If anything else has the key, stop it. Then run the same command again.'
      : 'Stop the old signer and move its key to offline storage, then run the same command again.',
  };
  for (const { id, signs } of signing.length > 0 ? signing : results) {
    requireSilent(signs, { signer: `every signer of ${id}`, ifSigning, ifUnconfirmed });
    warnIfUnconfirmed(context, id, signs);
  }
  return results.every(({ signs: { state } }) => state === 'stopped');
};

/**
 * For a holder that is said to have stopped. It signs with all keys or none, so its latest duties
 * decide, as in `baton attest`.
 * @throws BatonError HolderSigns or ProbeFailed.
 */
export const requireSilentHolder = async (
  context: SilenceContext,
  config: ValidatorConfig,
  claim: SilenceClaim,
): Promise<void> => {
  const signs = await probeSignatures(context, config);
  requireSilent(signs, claim);
  warnIfUnconfirmed(context, config.id, signs);
};
