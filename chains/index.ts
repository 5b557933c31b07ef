import type { ValidatorConfig } from '../core/config/config.ts';
import type { DurationMs } from '../core/safety/time.ts';
import { encodeWatermark, type Watermark } from '../core/safety/watermark.ts';
import { findNetworkMismatch } from './network.ts';
import {
  unobservable,
  type PreviousProbe,
  type ChainProbe,
  type SignatureSearch,
  type ProbeReading,
} from './probe.ts';
import { registry } from './registry.ts';
import { noCache, type RoundCache } from './round-cache.ts';

export { RoundCache } from './round-cache.ts';
export type { PreviousProbe, ProbeMemory } from './probe.ts';

/** The chain-independent queries that the Lambda functions use. */
export interface Chains {
  /**
   * @param round shares identical requests between the validators of one probe round. Without it,
   * nothing is cached.
   */
  probe(
    config: ValidatorConfig,
    vantage: string,
    previous: PreviousProbe | null,
    signal: AbortSignal,
    round?: RoundCache,
  ): Promise<ProbeReading>;
  findSignature(
    config: ValidatorConfig,
    vantage: string,
    above: number,
    signal: AbortSignal,
  ): Promise<SignatureSearch>;
  /**
   * Whether any vantage shows a signature of the validator above this height. Null if none does and
   * no majority inspected every block above it.
   */
  hasSignedAbove(
    config: ValidatorConfig,
    above: number,
    signal: AbortSignal,
  ): Promise<boolean | null>;
  /** The highest head of all vantages; null unless a majority responded. */
  getHead(config: ValidatorConfig, signal: AbortSignal): Promise<number | null>;
  /**
   * The validator's duty that the current consensus round is waiting for. Requires as many agreeing
   * vantages as a verdict does, and none that reports another duty.
   */
  findAwaitedDuty(config: ValidatorConfig, signal: AbortSignal): Promise<Watermark | null>;
  /**
   * Milliseconds until the validator has no duties, according to the vantage with the longest wait;
   * null if none reports one.
   */
  getQuietDelay(
    config: ValidatorConfig,
    withinMs: DurationMs,
    signal: AbortSignal,
  ): Promise<number | null>;
  /** Whether any vantage shows that the chain has scheduled an upgrade for this height. */
  isUpgradeHeight?(config: ValidatorConfig, height: number, signal: AbortSignal): Promise<boolean>;
  /** Absent if the vantages are not real endpoints. */
  readonly findNetworkMismatch?: typeof findNetworkMismatch;
}

/** A chain that this version does not know is always unobservable. */
const unknownChainProbe: ChainProbe = {
  observe: async (config, _endpoint, previous) =>
    unobservable(`This version knows no chain of kind ${config.chain.kind}.`, previous),
  findSignature: async () => ({ signed: false, head: null, whole: false }),
  getHead: async () => null,
};

const getProbe = ({ chain }: ValidatorConfig): ChainProbe =>
  Object.hasOwn(registry, chain.kind)
    ? (registry[chain.kind]?.probe ?? unknownChainProbe)
    : unknownChainProbe;

const findVantageUrl = (config: ValidatorConfig, vantage: string): string | undefined =>
  config.vantages.find(({ name }) => name === vantage)?.url;

export const chains: Chains = {
  findNetworkMismatch,
  probe: async (config, vantage, previous, signal, round) => {
    const url = findVantageUrl(config, vantage);
    if (url === undefined) return unobservable(`There is no vantage ${vantage}.`, previous);
    const cache = round?.forVantage({ kind: config.chain.kind, vantage, url }) ?? noCache;
    return getProbe(config).observe(config, { url, signal, cache }, previous);
  },
  findSignature: async (config, vantage, above, signal) => {
    const url = findVantageUrl(config, vantage);
    return url === undefined
      ? { signed: false, head: null, whole: false }
      : getProbe(config).findSignature(config, url, above, signal);
  },
  hasSignedAbove: async (config, above, signal) => {
    const results = await Promise.all(
      config.vantages.map(({ url }) => getProbe(config).findSignature(config, url, above, signal)),
    );
    if (results.some(({ signed }) => signed)) return true;
    return results.filter(({ whole }) => whole).length * 2 > results.length ? false : null;
  },
  getHead: async (config, signal) => {
    const heads = await Promise.all(
      config.vantages.map(({ url }) => getProbe(config).getHead(config, url, signal)),
    );
    const reported = heads.filter((head) => head !== null);
    return reported.length * 2 > heads.length ? Math.max(...reported) : null;
  },
  findAwaitedDuty: async (config, signal) => {
    const probe = getProbe(config);
    const results = await Promise.all(
      config.vantages.map(
        async ({ url }) => (await probe.findAwaitedDuty?.(config, url, signal)) ?? null,
      ),
    );
    const duties = results.filter((duty) => duty !== null);
    const [first] = duties;
    const agree =
      first !== undefined &&
      duties.every((duty) => encodeWatermark(duty) === encodeWatermark(first));
    return agree && duties.length >= config.policy.verdict.vantages ? first : null;
  },
  isUpgradeHeight: async (config, height, signal) => {
    const probe = getProbe(config);
    const results = await Promise.all(
      config.vantages.map(async ({ url }) => probe.isUpgradeHeight?.(url, height, signal)),
    );
    return results.includes(true);
  },
  getQuietDelay: async (config, withinMs, signal) => {
    const probe = getProbe(config);
    const results = await Promise.all(
      config.vantages.map(
        async ({ url }) => (await probe.getQuietDelay?.(config, url, withinMs, signal)) ?? null,
      ),
    );
    const delays = results.filter((delayMs) => delayMs !== null);
    return delays.length === 0 ? null : Math.max(...delays);
  },
};
