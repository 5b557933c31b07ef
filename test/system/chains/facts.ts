import type { PreviousProbe, ChainProbe, ProbeReading } from '../../../chains/interface/probe.ts';
import { registry } from '../../../chains/registries/chains.ts';
import { createEndpoint } from '../../../chains/shared/rpc/round-cache.ts';
import type { ChainConfig, ValidatorConfig } from '../../../core/config/config.ts';
import { durationMs, elapsedMs } from '../../../core/safety/time.ts';
import type { Observation } from '../../../core/watch/verdict.ts';
import { systemClock } from '../../../adapters/os/clock.ts';
import { makeConfig } from '../../support/core.ts';

/** The results of a chain's scenarios, in the same form for every chain. */

export interface SwitchFacts {
  /** Duties that two nodes both performed, or that contradict earlier ones. Must be 0. */
  readonly conflicts: number;
  /** Slots or blocks between the last duty of the old holder and the first of the new one. */
  readonly gap: number;
  readonly newHolder: string;
  /** The first duty of the new holder. */
  readonly first: number;
}

/** The probe's observations: of a healthy holder, a dead one, and its successor. */
export interface Probed {
  readonly healthy: Observation;
  readonly down: Observation;
  readonly after: Observation;
}

export interface ReturnFacts {
  /** Must be 0. */
  readonly conflicts: number;
  /** The same without a guard. Must be above 0. */
  readonly control: number;
}

export interface ChainFacts {
  readonly chain: string;
  /** What was used in place of the chain and its programs. */
  readonly against: string;
  readonly planned: SwitchFacts;
  readonly crash: SwitchFacts & {
    /** The new holder's starting watermark. */
    readonly floor: number;
    readonly probe: Probed;
  };
  /** The holder loses its power and its last writes, and returns in its term. */
  readonly powerCut: ReturnFacts;
  /** An earlier holder gets a new term, with its old home. */
  readonly oldHome: ReturnFacts;
  /** Both nodes have the key, which the server must detect. */
  readonly negative: { readonly conflicts: number };
}

const probeIntervalMs = durationMs(50);
const timeoutMs = 15_000;

/**
 * Probes repeatedly, keeping its memory, until it sees the expected observation.
 * @returns the last observation.
 */
export const createProber = (
  chain: ChainConfig,
): ((url: string, wanted: Observation) => Promise<Observation>) => {
  const probe = registry[chain.kind]?.probe as ChainProbe;
  const config: ValidatorConfig = { ...makeConfig(), chain };
  let before: PreviousProbe | null = null;
  let probedMs = systemClock.monotonicMs();
  return async (url, wanted) => {
    const startedMs = systemClock.monotonicMs();
    for (;;) {
      const reading: ProbeReading = await probe.observe(
        config,
        createEndpoint(url, systemClock.timeout(durationMs(2_000))),
        before,
      );
      const nowMs = systemClock.monotonicMs();
      before = { memory: reading.memory, agoMs: elapsedMs(probedMs, nowMs) };
      probedMs = nowMs;
      if (reading.result.observation === wanted || elapsedMs(startedMs, nowMs) > timeoutMs) {
        return reading.result.observation;
      }
      await systemClock.sleep(probeIntervalMs);
    }
  };
};

/** The delay until the best start of a planned move within ten minutes, according to this node. */
export const getQuietDelay = async (chain: ChainConfig, url: string): Promise<number | null> => {
  const probe = registry[chain.kind]?.probe as ChainProbe;
  return (
    (await probe.getQuietDelay?.(
      { ...makeConfig(), chain },
      createEndpoint(url, systemClock.timeout(durationMs(2_000))),
      durationMs(600_000),
    )) ?? null
  );
};
