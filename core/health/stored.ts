import * as z from 'zod';
import { hashJson } from '../canonical.ts';
import type { MonitoredConfig } from '../config/config.ts';
import type { ConditionType } from '../config/health.ts';
import type { VerdictState } from '../watch/verdict.ts';
import type { ValidatorStatus } from './reading.ts';
import { applyConditions, healthRecord, type HealthRecord } from './record.ts';

/** A health record as the stack stores it, and what the table's readers conclude from it. */

export const storedHealth = z.object({
  record: healthRecord,
  savedMs: z.number(),
  /** From `hashChain`. */
  chain: z.string(),
  /** The verdict of a validator with nodes is `inactive`, which its own item cannot hold. */
  inactive: z.literal(true).optional(),
});
export type StoredHealth = z.infer<typeof storedHealth>;

/** Watch saves a record every minute. */
export const maxHealthAgeMs = 5 * 60_000;

export const hashChain = ({ chain }: MonitoredConfig): string => hashJson(chain).slice(0, 8);

export const clearConditions = (
  record: HealthRecord,
  types: readonly ConditionType[],
  nowMs: number,
): HealthRecord =>
  applyConditions(record, Object.fromEntries(types.map((type) => [type, null])), nowMs);

export const listConditionTypes = ({ conditions }: HealthRecord): ConditionType[] =>
  conditions.map(({ type }) => type);

/**
 * After a change of `chain`, the stored heights and counters describe something else. A condition
 * that still holds returns with the next reading, and continues its alert.
 */
export const restoreRecord = (
  { record, chain }: StoredHealth,
  config: MonitoredConfig,
  nowMs: number,
): HealthRecord => {
  if (chain === hashChain(config)) return record;
  const { conditions } = clearConditions(record, listConditionTypes(record), nowMs);
  return { conditions, recent: '', duties: {} };
};

/** A set of keys can be `slashed` while most of them still have duties. */
const statusesWithoutDuties: readonly ValidatorStatus[] = [
  'pending',
  'inactive',
  'jailed',
  'tombstoned',
  'exited',
];

/**
 * The verdict of a validator with nodes.
 * @param stored the verdict in Watch's item, which exists only while something is wrong.
 */
export const deriveVerdict = (
  stored: VerdictState | undefined,
  health: StoredHealth | undefined,
  nowMs: number,
): VerdictState => {
  const verdict = stored ?? 'healthy';
  const isCurrent = health !== undefined && nowMs - health.savedMs < maxHealthAgeMs;
  if (verdict === 'healthy' && isCurrent && health.inactive) return 'inactive';
  const reading = health?.record.reading;
  const isOutOfSet =
    reading !== undefined &&
    !reading.statusUnknown &&
    nowMs - reading.atMs < maxHealthAgeMs &&
    statusesWithoutDuties.includes(reading.status);
  return isOutOfSet && (verdict === 'healthy' || verdict === 'unobservable') ? 'inactive' : verdict;
};

export const missedDutyTypes: readonly ConditionType[] = [
  'NotSigning',
  'MissingDuties',
  'MissedProposal',
  'MissingSyncDuties',
  'Delinquent',
  'VoteLag',
  'LowRewards',
  'HighSkipRate',
];

/** What the failover's own page already reports, for each verdict. */
const coveredTypes: Partial<Record<VerdictState, readonly ConditionType[]>> = {
  failing: missedDutyTypes,
  halted: [...missedDutyTypes, 'ChainDegraded'],
  unobservable: ['HealthUnknown'],
};

/** A pause announces missed duties, but not a penalty. */
export const isHeldByPause = (type: ConditionType): boolean =>
  [...missedDutyTypes, 'ChainHalted', 'Unobservable', 'VantageDown', 'HealthUnknown'].includes(
    type,
  );

/** @param verdict of a validator with nodes. */
export const isHeldByVerdict = (type: ConditionType, verdict: VerdictState): boolean =>
  coveredTypes[verdict]?.includes(type) ?? false;
