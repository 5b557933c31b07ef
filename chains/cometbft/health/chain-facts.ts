import { logAndReturn } from '../../../adapters/os/failure-log.ts';
import type { HealthMemory } from '../../../core/health/reading.ts';
import type { Endpoint } from '../../round-cache.ts';
import { readSlashingWindow } from '../sdk/slashing.ts';
import { isConsumerChain, readSeats } from '../sdk/staking.ts';
import { readCommit, type Status } from '../vantage-rpc.ts';

/** What rarely changes about a chain. It is read every ten minutes, and remembered in between. */

export interface ChainFacts {
  /** The ten-minute period in which they were read. */
  readonly period: number;
  /** The slashing window, or 0 without a slashing module. */
  readonly window: number;
  readonly allowed: number;
  /** 0 unless a staking module decides the set. */
  readonly seats: number;
  readonly isConsumer: boolean;
  readonly blockMs: number;
}

const periodMs = 600_000;
const spanBlocks = 300;
/** A younger chain's block time is measured again at the next reading. */
const minSpanBlocks = 10;
const defaultBlockMs = 6_000;

export const encodeFacts = (facts: ChainFacts): string => {
  const { period, window, allowed, seats, isConsumer, blockMs } = facts;
  return [period, window, allowed, seats, Number(isConsumer), blockMs].join(' ');
};

const decodeFacts = (text: HealthMemory[string] | undefined): ChainFacts | null => {
  const numbers = String(text).split(' ').map(Number);
  const [period = 0, window = 0, allowed = 0, seats = 0, consumer, blockMs = 0] = numbers;
  return blockMs > 0
    ? { period, window, allowed, seats, isConsumer: consumer === 1, blockMs }
    : null;
};

/** The median of three spans' averages, so that one halt does not distort it. */
const measureBlockMs = async (
  endpoint: Endpoint,
  { head, headTimeMs }: Status,
  span: number,
): Promise<number | null> => {
  const commits = await Promise.all(
    [1, 2, 3].map((back) => readCommit(endpoint, head - back * span)),
  );
  const times = [headTimeMs, ...commits.map(({ timeMs }) => timeMs)].map((time) => time ?? NaN);
  const spansMs = times.slice(1).map((time, index) => (times[index] ?? NaN) - time);
  const medianMs = spansMs.sort((a, b) => a - b)[1] ?? NaN;
  return medianMs >= span ? Math.round(medianMs / span) : null;
};

const readFacts = async (
  endpoint: Endpoint,
  status: Status,
  period: number,
): Promise<ChainFacts> => {
  // The first block carries the genesis time, and a pruning node may drop its oldest at any moment.
  const span = Math.min(spanBlocks, Math.floor((status.head - status.earliest - 1) / 4));
  const measure = (blocks: number): Promise<number | null> =>
    measureBlockMs(endpoint, status, blocks).catch(logAndReturn('Measuring the block time', null));
  const [slashing, isConsumer, seats, measuredMs] = await Promise.all([
    readSlashingWindow(endpoint),
    isConsumerChain(endpoint),
    readSeats(endpoint),
    span > 0 ? measure(span).then((ms) => ms ?? measure(1)) : null,
  ]);
  return {
    period: span >= minSpanBlocks && measuredMs !== null ? period : 0,
    window: slashing?.blocks ?? 0,
    allowed: slashing?.allowed ?? 0,
    seats: isConsumer ? 0 : seats,
    isConsumer,
    blockMs: measuredMs ?? defaultBlockMs,
  };
};

const countModules = ({ window, seats, isConsumer }: ChainFacts): number =>
  Number(window > 0) + Number(seats > 0 || isConsumer);

/** @throws Error if they cannot be read and are not remembered. */
export const getChainFacts = async (
  endpoint: Endpoint,
  { status, memory, nowMs }: { status: Status; memory: HealthMemory; nowMs: number },
): Promise<ChainFacts> => {
  const known = decodeFacts(memory['chain']);
  const period = Math.floor(nowMs / periodMs);
  if (known?.period === period) return known;
  const reading = endpoint.cache.once('facts', () => readFacts(endpoint, status, period));
  if (!known) return reading;
  const facts = await reading.catch(logAndReturn("Reading the chain's parameters", known));
  // A chain does not lose its modules, so this vantage has refused a query.
  return countModules(facts) < countModules(known) ? known : facts;
};

const intervalsMs = [60_000, 30_000, 20_000, 15_000, 10_000, 5_000];
/** Fewer blocks between readings would show no rate, and exceed the request budget. */
const minBlocksPerReading = 8;

/** About ten readings before a stopped validator is jailed. Each divides a minute or is whole minutes. */
export const getReadingIntervalMs = ({ window, allowed, blockMs }: ChainFacts): number => {
  const minMs = minBlocksPerReading * blockMs;
  if (minMs > 60_000) return Math.min(5, Math.ceil(minMs / 60_000)) * 60_000;
  const wantedMs = window > 0 ? (allowed * blockMs) / 10 : Infinity;
  const usable = intervalsMs.filter((ms) => ms >= minMs);
  return usable.find((ms) => ms <= wantedMs) ?? usable.at(-1) ?? 60_000;
};
