import { getActivePause } from '../../core/failover/limits/pause.ts';
import { isEnded } from '../../core/safety/lease.ts';
import { isMidMove } from '../../core/safety/resumption.ts';
import type { Deps } from '../middleware/deps.ts';
import { readFreeze } from '../queries/breaker.ts';
import { readVerdict } from '../queries/reading.ts';
import { startUnits, type RejoinAttempt, type RejoinNeed } from './rejoin-node.ts';

/**
 * An SSM agent can run a command that it has accepted at any later time. If a fence of an earlier
 * term runs before the guard has stored its new term, it stops the holder and masks its units.
 */

/** By then a command that had already begun has ended, and Watch has seen what it did. */
const effectMs = 120_000;

/**
 * Starts the units of a holder that does not sign, if a fence command may be why. That gives it no
 * right to sign: its guard reads the lease first.
 */
export const undoLateFence = async (
  deps: Pick<Deps, RejoinNeed>,
  attempt: Omit<RejoinAttempt, 'lease'>,
  signal: AbortSignal,
): Promise<void> => {
  const { records, clock } = deps;
  const { config, node } = attempt;
  const key = { validator: config.id, node };
  const command = await records.orders.readCommand(key, signal);
  if (!command || command.isClosed) return;
  const lease = await deps.lease.read(config.id, signal);
  if (lease?.holder !== node || isMidMove(lease) || isEnded(lease)) return;
  const [report, verdict, pause, frozen] = await Promise.all([
    records.readReport(config.id, node, signal),
    readVerdict(deps, config.id, signal),
    records.readPause(config.id, signal),
    readFreeze(deps, signal),
  ]);
  const nowMs = clock.epochMs();
  if (report?.signing && verdict !== 'failing' && verdict !== 'halted') {
    if ((report.armedTerm ?? 0) <= command.term) return;
    const { supersededMs = nowMs } = command;
    const isClosed = nowMs - supersededMs >= effectMs;
    await records.orders.updateCommand(key, { ...command, supersededMs, isClosed }, signal);
    return;
  }
  if (frozen || getActivePause(pause, nowMs)) return;
  await startUnits(deps, { ...attempt, lease }, signal);
};
