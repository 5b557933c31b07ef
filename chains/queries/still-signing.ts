import type { ValidatorConfig } from '../../core/config/config.ts';
import { durationMs, type DurationMs } from '../../core/safety/time.ts';
import type { RequiredSilence } from '../../core/watch/still-signing.ts';
import { probeLatestVote } from '../ethereum/observe/newest-vote.ts';
import { openEndpoint, type Chains } from './index.ts';
import type { PreviousProbe, ProbeMemory, ProbeReading } from '../interface/probe.ts';
import { registry } from '../registries/chains.ts';
import type { Endpoint } from '../shared/rpc/round-cache.ts';

/**
 * Determines whether a validator is signing right now. Some chains sign every block; others sign so
 * rarely that the probe must look up the latest duty.
 */

/** A healthy validator misses a block occasionally, but rarely three in a row. */
const blocksInARow = 3;

const latestDutyProbes: Readonly<
  Record<
    string,
    (
      config: ValidatorConfig,
      endpoint: Endpoint,
      previous: PreviousProbe | null,
    ) => Promise<ProbeReading>
  >
> = { ethereum: probeLatestVote };

/**
 * Slots without a vote before a key that is new to Baton counts as silent. A Solana validator on a
 * minority fork lands no votes for a while; after 128 slots the cluster calls it delinquent. A
 * Polkadot validator misses a few bitfields while it restarts.
 */
export const dutyPeriods: Readonly<Record<string, number>> = { solana: 128, polkadot: 10 };

type DutyOutcome = 'signed' | 'missed' | 'none';

/** NEAR counts duties by epoch. Only those since the earlier reading are evidence. */
const compareWork = (
  { counts: now = {} }: ProbeMemory,
  { counts = {} }: ProbeMemory,
): DutyOutcome => {
  const baseline = counts['epochStart'] === now['epochStart'] ? counts : {};
  const added = (name: string): number => (now[name] ?? 0) - (baseline[name] ?? 0);
  if (added('produced') > 0) return 'signed';
  return added('expected') >= blocksInARow ? 'missed' : 'none';
};

const compareVotes = (now: ProbeMemory, earlier: ProbeMemory): DutyOutcome =>
  (now.lastSigned ?? 0) > (earlier.lastSigned ?? Infinity) ? 'signed' : 'missed';

/** These probes also report `failing` for a validator that signs, but poorly. */
const comparators: Readonly<
  Record<string, (now: ProbeMemory, earlier: ProbeMemory) => DutyOutcome>
> = {
  near: compareWork,
  solana: compareVotes,
};

const observations = { signed: 'signing', missed: 'failing', none: 'unobservable' } as const;

const refine = (
  kind: string,
  reading: ProbeReading,
  previous: PreviousProbe | null,
): ProbeReading => {
  const { result, memory } = reading;
  if (kind === 'polkadot' && result.noDuty && !memory.counts?.['missed']) {
    // It owes no bitfields, or the chain includes few. Its next block may be hours away.
    return { result: { ...result, head: null }, memory };
  }
  if (
    kind === 'near' &&
    result.noDuty === 'not-due' &&
    previous?.memory.observation === 'signing'
  ) {
    // Only a missed duty outweighs its last signature.
    const observation = 'signing';
    return { result: { ...result, observation }, memory: { ...memory, observation } };
  }
  const compare = comparators[kind];
  if (!compare || previous === null || result.observation !== 'failing') return reading;
  const observation = observations[compare(memory, previous.memory)];
  return { result: { ...result, observation }, memory: { ...memory, observation } };
};

/**
 * How long the validator must be silent. On chains with irregular duties, this is the time after
 * which the operator's policy counts it as failing.
 */
export const getRequiredSilence = ({ chain, timing, policy }: ValidatorConfig): RequiredSilence => {
  if (registry[chain.kind]?.signsEachBlock === true) return { blocks: blocksInARow, ms: 0 };
  return {
    blocks: 1,
    ms: Object.hasOwn(latestDutyProbes, chain.kind) ? 0 : timing.probeMs * policy.verdict.failing,
  };
};

/** How long to wait before another probe is useful. */
export const getRecheckDelay = ({ chain, timing, policy }: ValidatorConfig): DurationMs =>
  durationMs(
    Object.hasOwn(latestDutyProbes, chain.kind) ? 120_000 : timing.probeMs * policy.verdict.failing,
  );

/** One probe from one vantage, for any chain. */
export const probeSigning = async (
  chains: Pick<Chains, 'probe' | 'openVantage'>,
  options: {
    readonly config: ValidatorConfig;
    readonly vantage: ValidatorConfig['vantages'][number];
    readonly before: PreviousProbe | null;
  },
  signal: AbortSignal,
): Promise<ProbeReading> => {
  const { config, vantage, before: previous } = options;
  const chainProbe = Object.hasOwn(latestDutyProbes, config.chain.kind)
    ? latestDutyProbes[config.chain.kind]
    : undefined;
  return chainProbe
    ? chainProbe(config, openEndpoint(chains, { config, vantage }, signal), previous)
    : refine(
        config.chain.kind,
        await chains.probe(config, vantage.name, previous, signal),
        previous,
      );
};
