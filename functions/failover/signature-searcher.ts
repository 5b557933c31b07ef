import type * as z from 'zod';
import type { SignatureSearch } from '../../chains/interface/probe.ts';
import { getChain, getDutyNumbering } from '../../chains/registries/chains.ts';
import type { ValidatorConfig } from '../../core/config/config.ts';
import { isContinued } from '../../core/failover/continuation.ts';
import type { Lease } from '../../core/safety/lease.ts';
import { readRestartMark } from '../../core/safety/restart.ts';
import { getHeight, getLastCoveredHeight } from '../../core/safety/watermark.ts';
import type { verifyMemory } from './contract.ts';
import type { Deps } from '../middleware/deps.ts';
import { findAnyHead } from './starting-watermark.ts';

export type VerifyMemory = z.infer<typeof verifyMemory>;

const minCountIntervalMs = 600;
/** Counters are read again after this share of the wait so far, which is 18 times in two minutes. */
const countIntervalShare = 1 / 3;

/** In a continued term, the rest of the epoch's votes are the holder's too. */
const getWatermarkHeight = (config: ValidatorConfig, lease: Lease): number => {
  const { watermark } = lease;
  if (!watermark) return 0;
  if (isContinued(lease)) return getHeight(watermark);
  return Math.max(getHeight(watermark), getLastCoveredHeight(watermark, getDutyNumbering(config)));
};

/** Searches all vantages for the new holder's signature, over the passes of Verify. */
export class SignatureSearcher {
  readonly memory: VerifyMemory;
  readonly #deps: Pick<Deps, 'chains'>;
  readonly #config: ValidatorConfig;
  readonly #watermarkHeight: number;
  /** The vantages may lag, and a kept watermark does not cover what they have yet to show. */
  readonly #margin: number;

  constructor(
    deps: Pick<Deps, 'chains'>,
    { config, lease }: { readonly config: ValidatorConfig; readonly lease: Lease },
    memory: VerifyMemory,
  ) {
    this.#deps = deps;
    this.#config = config;
    this.memory = { ...memory };
    this.#watermarkHeight = getWatermarkHeight(config, lease);
    this.#margin = readRestartMark(lease.sealed)?.since ? config.policy.watermarkMargin : 0;
  }

  /** Signatures up to this height may be the previous holder's. Null until a vantage has responded. */
  get above(): number | null {
    const { height } = this.memory;
    return height === null ? null : Math.max(height + this.#margin, this.#watermarkHeight);
  }

  isDue(waitedMs: number): boolean {
    const { searchedMs } = this.memory;
    if (searchedMs === undefined) return true;
    const nextMs = searchedMs + Math.max(minCountIntervalMs, searchedMs * countIntervalShare);
    const deadlineMs = this.#config.timing.verifyDeadlineMs;
    return waitedMs >= (searchedMs < deadlineMs ? Math.min(nextMs, deadlineMs) : nextMs);
  }

  async search(waitedMs: number, signal: AbortSignal): Promise<SignatureSearch[]> {
    const { chains } = this.#deps;
    const { memory } = this;
    const config = this.#config;
    if (getChain(config).countsWork) memory.searchedMs = waitedMs;
    // A minority of the vantages will do, because no watermark is based on it.
    memory.height ??=
      (await chains.getHead(config, signal)) ?? (await findAnyHead(this.#deps, config, signal));
    const { above } = this;
    if (above === null) return [];
    return Promise.all(
      config.vantages.map(async ({ name }) => {
        const result = await chains.findSignature(
          config,
          name,
          above,
          signal,
          memory.counts?.[name],
        );
        if (result.counts) memory.counts = { ...memory.counts, [name]: result.counts };
        return result;
      }),
    );
  }
}
