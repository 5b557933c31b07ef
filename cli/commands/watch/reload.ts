import { canonicalJson } from '../../../core/canonical.ts';
import type { MonitoredConfig } from '../../../core/config/config.ts';
import { BatonError } from '../../../core/errors.ts';
import { endWithPeriod, formatList } from '../../../core/format.ts';
import type { HealthRecord } from '../../../core/health/record.ts';
import type { ValidatorHealth } from '../../../core/health/summary.ts';
import type { ValidatorId } from '../../../core/safety/ids.ts';

/** What a reload changes, and what it keeps. */

export interface FleetChanges {
  readonly added: ValidatorId[];
  readonly changed: ValidatorId[];
  readonly removed: ValidatorId[];
}

/** New vantages or thresholds may change duty health, so it is read at once. */
export const withReadingDue = (record: HealthRecord): HealthRecord =>
  record.reading ? { ...record, reading: { ...record.reading, nextMs: 0 } } : record;

const isSame = (left: unknown, right: unknown): boolean =>
  canonicalJson(left) === canonicalJson(right);

/** A validator keeps its record while it has the same id, network and keys. */
export const planReload = (
  before: readonly ValidatorHealth[],
  fleet: readonly MonitoredConfig[],
): { changes: FleetChanges; records: Map<string, HealthRecord> } => {
  const unmatched = new Map(before.map((health) => [health.config.id, health]));
  const records = new Map<string, HealthRecord>();
  const added: ValidatorId[] = [];
  const changed: ValidatorId[] = [];
  for (const config of fleet) {
    const old = unmatched.get(config.id);
    unmatched.delete(config.id);
    if (!old) {
      added.push(config.id);
    } else if (isSame(old.config, config)) {
      records.set(config.id, old.record);
    } else {
      changed.push(config.id);
      if (isSame(old.config.chain, config.chain))
        records.set(config.id, withReadingDue(old.record));
    }
  }
  return { changes: { added, changed, removed: [...unmatched.keys()] }, records };
};

export const describeReload = (changes: FleetChanges): string => {
  const parts = (['added', 'changed', 'removed'] as const)
    .filter((kind) => changes[kind].length > 0)
    .map((kind) => `${kind} ${formatList(changes[kind])}`);
  return `Reloaded: ${parts.join('; ') || 'the validators are unchanged'}.`;
};

export const describeReloadFailure = (error: unknown): string => {
  const next = error instanceof BatonError ? ` Next: ${error.fix}` : '';
  return `Not reloaded, so the watch keeps its previous configuration: ${endWithPeriod((error as Error).message)}${next}`;
};
