import type { VerdictState } from '../watch/verdict.ts';
import { conditionsByCheck } from './checks.ts';
import type { Condition, Conditions, ValidatorStatus } from './reading.ts';
import { getKnownStatus, isActive, type HealthRecord } from './record.ts';

/**
 * The verdict `inactive` starts no failover and ends the alerts of an outage, because duty health
 * is expected to name the cause. Where it cannot, the verdict itself raises `NotInSet`.
 */

const unexplainedAbsence: Condition = {
  severity: 'critical',
  message: 'It is not in the active set, and no vantage shows why. It may be jailed.',
  action:
    'Check its status in a block explorer. Then check that a vantage allows the queries of duty health: see docs/guides/watch.md.',
};

/** A vantage may lag, and a new validator may be waiting for its first seat. */
const doubtMs = 5 * 60_000;

const verdictsWithDuties: readonly (VerdictState | undefined)[] = ['healthy', 'suspect', 'failing'];

/** If not, an open `NotInSet` comes from the verdict. */
export const hasReadAbsence = ({ reading }: HealthRecord): boolean =>
  reading !== undefined && reading.status !== 'active';

/**
 * @param record as it was before this attempt to read duty health.
 * @param status null if the attempt could not tell.
 */
export const checkSeat = (
  record: HealthRecord,
  verdict: VerdictState | undefined,
  status: ValidatorStatus | null,
): Conditions => {
  if (status === null && verdictsWithDuties.includes(verdict)) return { NotInSet: null };
  if (verdict !== 'inactive') return {};
  const tracked = record.conditions.filter(({ type }) =>
    conditionsByCheck.status.some((known) => known === type),
  );
  if (status === null) {
    if (tracked.length > 0) return {};
    const hadSeat = record.recent !== '' || getKnownStatus(record) === 'active';
    return { NotInSet: { ...unexplainedAbsence, forMs: hadSeat ? 0 : doubtMs } };
  }
  // Duty health may see a new seat before the probes do.
  const isJoining = hasReadAbsence(record) || !tracked.every(isActive);
  return status === 'active' && !isJoining
    ? { NotInSet: { ...unexplainedAbsence, forMs: doubtMs } }
    : {};
};
