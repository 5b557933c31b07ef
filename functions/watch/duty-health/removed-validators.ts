import { logAndReturn } from '../../../adapters/os/failure-log.ts';
import type { Notice } from '../../../core/approvals/notice.ts';
import { resolveAfterMs } from '../../../core/health/record.ts';
import { clearConditions, listConditionTypes } from '../../../core/health/stored.ts';
import { conditionTitles } from '../../../core/health/summary.ts';
import type { ValidatorId } from '../../../core/safety/ids.ts';
import { planAlerts, type PlannedAlert } from '../../../core/alerts/health-alerts.ts';
import { readDutyHealth } from '../../queries/reading.ts';
import type { SenderDeps } from '../../alerts/send-alert.ts';
import { deliverAlert } from './deliver-alert.ts';

/** Resolves the open health alerts of validators that were removed or retired. */

const describeRemoval = (id: ValidatorId, { notice, type }: PlannedAlert): Notice | null =>
  notice && {
    ...notice,
    message: `Baton no longer watches ${id}, and closes its alert: ${conditionTitles[type]}.`,
  };

/**
 * Another shard may save the record once more, so the validator stays on the roster until a later
 * call finds none.
 * @returns whether it stays on the roster.
 */
const cleanUp = async (
  deps: SenderDeps,
  id: ValidatorId,
  signal: AbortSignal,
): Promise<boolean> => {
  const { records, clock } = deps;
  const stored = await readDutyHealth(deps, id, signal);
  if (!stored) return false;
  // The lists are read at different times, so one that is gaining nodes can be missing from both.
  const monitored = await records.monitored.readLast(id, signal);
  if ((monitored && !monitored.removed) || (await records.readConfig(id, signal))) return true;
  const config = ((await records.past.retirement(id)) ?? monitored)?.config;
  const nowMs = clock.epochMs();
  const record = clearConditions(stored.record, listConditionTypes(stored.record), nowMs);
  for (const alert of planAlerts(config ? [{ config, record }] : [], nowMs + resolveAfterMs)) {
    const notice = describeRemoval(id, alert);
    if (!(await deliverAlert(deps, { ...alert, notice }, signal))) return true;
  }
  await records.health.delete(id, signal);
  return true;
};

/** @param current every validator of the stack, with nodes or without. */
export const cleanUpRemoved = async (
  deps: SenderDeps,
  current: readonly ValidatorId[],
  signal: AbortSignal,
): Promise<void> => {
  const roster = new Set(await deps.records.health.readRoster(signal));
  const next = new Set(current);
  for (const id of roster) {
    if (next.has(id)) continue;
    const stays = await cleanUp(deps, id, signal).catch(
      logAndReturn(`Resolving the alerts of ${id}`, true),
    );
    if (stays) next.add(id);
  }
  const isSame = next.size === roster.size && [...next].every((id) => roster.has(id));
  if (!isSame) await deps.records.health.writeRoster([...next], signal);
};
