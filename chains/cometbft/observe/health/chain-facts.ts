import type { HealthMemory } from '../../../../core/health/reading.ts';
import type { HealthQuery } from '../../../interface/monitor.ts';
import type { Endpoint } from '../../../shared/rpc/round-cache.ts';
import { getIdentity } from '../../protocol/identity.ts';
import { readSlashingWindow, type SlashingWindow } from '../sdk/slashing.ts';
import { isConsumerChain, readSeats } from '../sdk/staking.ts';
import { readSignalledPlan } from '../sdk/upgrade.ts';
import { readCommit, readStatus, type Status } from '../vantage-rpc.ts';
import { attempt, optional, type Attempt } from './attempt.ts';

/** What rarely changes about a chain. It is read every ten minutes, and remembered in between. */

interface SetRules {
  /** 0 unless a staking module decides the set. */
  readonly seats: number;
  readonly isConsumer: boolean;
}

interface Facts {
  /** Of 0 blocks without a slashing module. */
  readonly window: SlashingWindow;
  readonly set: SetRules;
  readonly blockMs: number;
  readonly hasSignalModule: boolean;
}

export type ChainFacts = { readonly [Name in keyof Facts]: Attempt<Facts[Name]> } & {
  /** The ten-minute period in which they were read. 0 on a chain that has just started. */
  readonly period: number;
};

const periodMs = 600_000;
const spanBlocks = 300;
/** A younger chain's block time is measured again at the next reading. */
const minHeight = 42;
const defaultBlockMs = 6_000;

/** What could not be read is stored as NaN. */
export const encodeFacts = (facts: ChainFacts): string => {
  const { blocks, allowed } = optional(facts.window) ?? {};
  const { seats, isConsumer } = optional(facts.set) ?? {};
  const { period, blockMs, hasSignalModule } = facts;
  return [period, blocks, allowed, seats, isConsumer, optional(blockMs), optional(hasSignalModule)]
    .map(Number)
    .join(' ');
};

export const recallFacts = (memory: HealthMemory): Partial<Facts> & { readonly period: number } => {
  const numbers = String(memory['chain']).split(' ').map(Number);
  const [period = 0, blocks = NaN, allowed = 0, seats = NaN, consumer, blockMs = 0, signal = NaN] =
    numbers;
  return {
    period,
    ...(blocks >= 0 && { window: { blocks, allowed } }),
    ...(seats >= 0 && { set: { seats, isConsumer: consumer === 1 } }),
    ...(blockMs > 0 && { blockMs }),
    ...(signal >= 0 && { hasSignalModule: signal === 1 }),
  };
};

/** The median of three spans' averages, so that one halt does not distort it. */
const measureSpans = async (
  endpoint: Endpoint,
  { head, headTimeMs }: Status,
  span: number,
): Promise<number> => {
  const commits = await Promise.all(
    [1, 2, 3].map((back) => readCommit(endpoint, head - back * span)),
  );
  const times = [headTimeMs, ...commits.map(({ timeMs }) => timeMs)].map((time) => time ?? NaN);
  const spansMs = times.slice(1).map((time, index) => (times[index] ?? NaN) - time);
  const medianMs = spansMs.sort((a, b) => a - b)[1] ?? NaN;
  if (!(medianMs >= span)) throw new Error('its commits show no block time');
  return Math.round(medianMs / span);
};

const measureBlockMs = async (endpoint: Endpoint, chainId: string): Promise<number> => {
  const status = await readStatus(endpoint, chainId);
  // The first block carries the genesis time, and a pruning node may drop its oldest at any moment.
  const span = Math.min(spanBlocks, Math.floor((status.head - status.earliest - 1) / 4));
  if (span <= 0) throw new Error('it has too few blocks to show the block time');
  // Behind a load balancer, another node may have pruned more.
  return measureSpans(endpoint, status, span).catch(() => measureSpans(endpoint, status, 1));
};

const readSetRules = async (endpoint: Endpoint): Promise<SetRules> => {
  const isConsumer = await isConsumerChain(endpoint);
  return { isConsumer, seats: isConsumer ? 0 : await readSeats(endpoint) };
};

export const getChainFacts = async (
  { config, endpoint, memory, nowMs }: HealthQuery,
  head: number,
): Promise<ChainFacts> => {
  const { chainId } = getIdentity(config);
  const known = recallFacts(memory);
  const period = Math.floor(nowMs / periodMs);
  /** @param isReusable whether the earlier value may stand in if the query fails. */
  const refresh = async <Name extends keyof Facts>(
    name: Name,
    read: () => Promise<Facts[Name]>,
    isReusable = true,
  ): Promise<Attempt<Facts[Name]>> => {
    const before = (known as Partial<Facts>)[name];
    if (before !== undefined && known.period === period) return before;
    const result = await endpoint.cache.once(`${chainId} ${name}`, () => attempt(read()));
    return result instanceof Error && isReusable ? (before ?? result) : result;
  };
  // Earlier releases stored a refused query as a missing module.
  const hadModules = Boolean(known.window?.blocks);
  const [window, set, blockMs, hasSignalModule] = await Promise.all([
    refresh(
      'window',
      async () => (await readSlashingWindow(endpoint)) ?? { blocks: 0, allowed: 0 },
      hadModules,
    ),
    refresh('set', () => readSetRules(endpoint), hadModules),
    refresh('blockMs', () => measureBlockMs(endpoint, chainId)),
    refresh('hasSignalModule', async () => (await readSignalledPlan(endpoint)) !== undefined),
  ]);
  return { period: head < minHeight ? 0 : period, window, set, blockMs, hasSignalModule };
};

const intervalsMs = [60_000, 30_000, 20_000, 15_000, 10_000, 5_000];
/** Fewer blocks between readings would show no rate, and exceed the request budget. */
const minBlocksPerReading = 8;

/** About ten readings before a stopped validator is jailed. Each divides a minute or is whole minutes. */
export const getReadingIntervalMs = (facts: ChainFacts): number => {
  const window = optional(facts.window);
  const blockMs = optional(facts.blockMs) ?? defaultBlockMs;
  const minMs = minBlocksPerReading * blockMs;
  if (minMs > 60_000) return Math.min(5, Math.ceil(minMs / 60_000)) * 60_000;
  const wantedMs = window?.blocks ? (window.allowed * blockMs) / 10 : Infinity;
  const usable = intervalsMs.filter((ms) => ms >= minMs);
  return usable.find((ms) => ms <= wantedMs) ?? usable.at(-1) ?? 60_000;
};
