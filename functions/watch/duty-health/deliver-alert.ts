import { logAndReturn } from '../../../adapters/os/failure-log.ts';
import { mapConcurrently } from '../../../adapters/os/map-concurrently.ts';
import type { PlannedAlert } from '../../../core/alerts/health-alerts.ts';
import { resolveAfterMs, type TrackedCondition } from '../../../core/health/record.ts';
import type { ValidatorId } from '../../../core/safety/ids.ts';
import { sendAlert, type Membership, type SenderDeps } from '../../alerts/send-alert.ts';

const maxConcurrentReads = 20;

/** Sends an alert of duty health, whose other validators the stored records describe. */
export const deliverAlert = (
  deps: SenderDeps,
  { type, page, notice, news, validators }: PlannedAlert,
  signal: AbortSignal,
): Promise<boolean> => {
  const { records, clock } = deps;
  const readNotified = async (ids: readonly ValidatorId[]): Promise<TrackedCondition[]> => {
    const stored = await mapConcurrently(ids, maxConcurrentReads, (id) =>
      records.health.read(id, signal).catch(logAndReturn(`Reading the health of ${id}`, undefined)),
    );
    return stored
      .flatMap((health) => health?.record.conditions ?? [])
      .filter((condition) => condition.type === type && condition.notified !== undefined);
  };
  const members: Membership = {
    validators,
    isNotified: async (ids) => (await readNotified(ids)).length > 0,
    isFiring: async (ids) => {
      const conditions = await readNotified(ids);
      const nowMs = clock.epochMs();
      return conditions.some(({ clearedMs = nowMs }) => nowMs - clearedMs < resolveAfterMs);
    },
  };
  return sendAlert(deps, { key: page, notice, news, members }, signal);
};
