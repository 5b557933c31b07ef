import type { ConditionType } from '../../../core/config/health.ts';
import type { HealthMemory, HealthReading } from '../../../core/health/reading.ts';
import type { Endpoint } from '../../round-cache.ts';
import type { Validator } from '../beacon.ts';
import type { Spec } from './queries.ts';

/** What the checks of one reading share. */
export interface CheckContext {
  readonly endpoint: Endpoint;
  readonly memory: HealthMemory;
  readonly open: ReadonlySet<ConditionType>;
  readonly spec: Spec;
  readonly publicKeys: readonly string[];
  /** The configured keys that the chain knows. */
  readonly keys: readonly Validator[];
  /** Those that have duties. */
  readonly active: readonly Validator[];
  readonly head: number;
  /** The head's epoch. */
  readonly epoch: number;
  readonly justified: number;
  readonly finalized: number;
}

/** One check's part of the reading. Its memory is merged into the previous one. */
export interface CheckResult extends Partial<
  Pick<HealthReading, 'conditions' | 'gauges' | 'duties' | 'memory'>
> {
  /** Phrases for the summary. */
  readonly notes?: readonly string[];
}

export const recallNumber = (memory: HealthMemory, name: string): number | undefined => {
  const value = memory[name];
  return typeof value === 'number' ? value : undefined;
};

export const recallText = (memory: HealthMemory, name: string): string =>
  String(memory[name] ?? '');

export const getEpochMs = ({ slotMs, slotsPerEpoch }: Spec): number => slotMs * slotsPerEpoch;
