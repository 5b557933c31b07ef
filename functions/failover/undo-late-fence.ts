import { assumeCommand, decideLateCommand } from '../../core/failover/fencing/late-command.ts';
import { getActivePause } from '../../core/failover/limits/pause.ts';
import { isEnded } from '../../core/safety/lease.ts';
import { isMidMove } from '../../core/safety/resumption.ts';
import type { Deps } from '../middleware/deps.ts';
import { readFreeze } from '../queries/breaker.ts';
import { readVerdict } from '../queries/reading.ts';
import { startUnits, type RejoinAttempt, type RejoinNeed } from './rejoin-node.ts';
import { planResend } from './resend.ts';

/**
 * Starts the units of a holder that does not sign, if a fence command may be why. That gives it no
 * right to sign: its guard reads the lease first.
 */
export const undoLateFence = async (
  deps: Pick<Deps, RejoinNeed>,
  attempt: Omit<RejoinAttempt, 'lease' | 'id'>,
  signal: AbortSignal,
): Promise<void> => {
  const { records, clock } = deps;
  const { config, node } = attempt;
  const key = { validator: config.id, node };
  const command = await records.orders.readCommand(key, signal);
  if (command === undefined || command?.isClosed) return;
  const lease = await deps.lease.read(config.id, signal);
  if (!lease) return;
  if (command === null) {
    return records.orders.addCommand(key, assumeCommand(lease.term, clock.epochMs()), signal);
  }
  if (lease.holder !== node || isMidMove(lease) || isEnded(lease)) return;
  const [report, verdict, pause, frozen] = await Promise.all([
    records.readReport(config.id, node, signal),
    readVerdict(deps, config.id, signal),
    records.readPause(config.id, signal),
    readFreeze(deps, signal),
  ]);
  const nowMs = clock.epochMs();
  const decision = decideLateCommand({ command, report, verdict, nowMs });
  if (decision.action === 'record')
    await records.orders.updateCommand(key, decision.command, signal);
  if (decision.action !== 'start-units' || frozen || getActivePause(pause, nowMs)) return;
  const sinceMs = command.dueMs ?? 0;
  const { period, isLost } = await planResend(deps, { report, sinceMs }, signal);
  await startUnits(deps, { ...attempt, lease, id: `late/${period}`, isLost }, signal);
};
