import type { ChainConfig } from '../../../../core/config/config.ts';
import type { ConditionType } from '../../../../core/config/health.ts';
import type { HealthSummary } from '../../../../core/health/summary.ts';
import type { SimulatedNetwork } from '../network.ts';

/** How one network or client behaves, and what the watch must report there. */

export interface ProfileCase {
  /** The validator is its `chain` in validators.yaml, or what an operator passes as `--validator`. */
  readonly create: () => Pick<SimulatedNetwork, 'respond'> & {
    readonly validator: ChainConfig | string;
  };
  /** The watch runs from `fromMs` (default 0) until `untilMs`, in the network's time. */
  readonly fromMs?: number;
  readonly untilMs: number;
  /** At the end. `conditions` lists all that fire, in any order. */
  readonly expected: Pick<HealthSummary, 'level' | 'verdict' | 'status'> & {
    readonly conditions: readonly ConditionType[];
  };
}

export interface NetworkProfile {
  readonly name: string;
  /** `chain.kind` */
  readonly kind: string;
  /** For the manual: how it differs from others of its kind. */
  readonly behaviour: string;
  /** For the manual: what that means for the watch. */
  readonly effect: string;
  /** The URLs of the source files in which the behaviour was read. */
  readonly sources: readonly string[];
  /** `penalized` is jailed, slashed or removed from the set. Further cases may have any name. */
  readonly cases: Readonly<
    Record<'healthy' | 'failing' | 'penalized', ProfileCase> & Record<string, ProfileCase>
  >;
}
