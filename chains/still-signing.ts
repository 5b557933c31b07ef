import type { ValidatorConfig } from '../core/config/config.ts';
import { durationMs, type DurationMs } from '../core/safety/time.ts';
import type { Silence } from '../core/watch/still-signing.ts';
import { newestVote } from './ethereum/newest-vote.ts';
import type { Chains } from './index.ts';
import type { Before, ProbeMemory, ProbeReading } from './probe.ts';
import { registry } from './registry.ts';
import { atOf, type At } from './round-cache.ts';

/**
 * How to tell of each chain whether a validator signs now: some sign for each block, some so rarely
 * that a look must know where to look.
 */

/** A validator that is well misses a block now and then, and hardly ever three in a row. */
const blocksInARow = 3;

const newest: Readonly<
  Record<string, (config: ValidatorConfig, at: At, before: Before | null) => Promise<ProbeReading>>
> = { ethereum: newestVote };

/**
 * Slots without a vote before a key that is new to Baton counts as silent. A Solana validator on a
 * minority fork lands no votes for a while; after 128 slots the cluster calls it delinquent.
 */
export const dutyPeriods: Readonly<Record<string, number>> = { solana: 128 };

type DutyOutcome = 'signed' | 'missed' | 'none';

/** NEAR counts duties by epoch. Only those since the earlier reading are evidence. */
const compareWork = (
  { counts: now = {} }: ProbeMemory,
  { counts = {} }: ProbeMemory,
): DutyOutcome => {
  const then = counts['epochStart'] === now['epochStart'] ? counts : {};
  const added = (name: string): number => (now[name] ?? 0) - (then[name] ?? 0);
  if (added('produced') > 0) return 'signed';
  return added('expected') >= blocksInARow ? 'missed' : 'none';
};

const compareVotes = (now: ProbeMemory, then: ProbeMemory): DutyOutcome =>
  (now.lastSigned ?? 0) > (then.lastSigned ?? Infinity) ? 'signed' : 'missed';

/** These probes also report `failing` for a validator that signs, but poorly. */
const evidence: Readonly<Record<string, (now: ProbeMemory, then: ProbeMemory) => DutyOutcome>> = {
  near: compareWork,
  solana: compareVotes,
};

const observations = { signed: 'signing', missed: 'failing', none: 'unobservable' } as const;

const refine = (kind: string, reading: ProbeReading, before: Before | null): ProbeReading => {
  const { result, memory } = reading;
  const compare = evidence[kind];
  if (!compare || before === null || result.observation !== 'failing') return reading;
  const observation = observations[compare(memory, before.memory)];
  return { result: { ...result, observation }, memory: { ...memory, observation } };
};

/**
 * What must pass in silence. Where signatures come at their own pace, it is the time after which
 * the operator lets the watch call it failing.
 */
export const silenceOf = ({ chain, timing, policy }: ValidatorConfig): Silence => {
  if (registry[chain.kind]?.signsEachBlock === true) return { blocks: blocksInARow, ms: 0 };
  return {
    blocks: 1,
    ms: Object.hasOwn(newest, chain.kind) ? 0 : timing.probeMs * policy.verdict.failing,
  };
};

/** After which time it is worth another look. */
export const againMs = ({ chain, timing, policy }: ValidatorConfig): DurationMs =>
  durationMs(Object.hasOwn(newest, chain.kind) ? 120_000 : timing.probeMs * policy.verdict.failing);

/** One look from one vantage, whatever the chain. */
export const lookFor = async (
  chains: Pick<Chains, 'look'>,
  of: {
    readonly config: ValidatorConfig;
    readonly vantage: ValidatorConfig['vantages'][number];
    readonly before: Before | null;
  },
  signal: AbortSignal,
): Promise<ProbeReading> => {
  const { config, vantage, before } = of;
  const own = Object.hasOwn(newest, config.chain.kind) ? newest[config.chain.kind] : undefined;
  return own
    ? own(config, atOf(vantage.url, signal), before)
    : refine(config.chain.kind, await chains.look(config, vantage.name, before, signal), before);
};
