import type { NodeConfig } from '../../core/config/config.ts';
import { getPowerConfig, isProviderPower } from '../../core/config/power.ts';
import type { ValidatorId } from '../../core/safety/ids.ts';
import type { NodeReport } from '../../core/safety/report.ts';
import type { Deps } from '../middleware/deps.ts';

/**
 * A provider's state may be minutes old, so its "off" may be that of the power cycle after which the
 * present guard started. A report has no start time, so Baton notes when it first sees each guard.
 */

type StartDeps = Pick<Deps, 'records' | 'clock'>;

/** A lower bound on the time since this report's guard started. */
export const readGuardAgeMs = async (
  { records, clock }: StartDeps,
  { validator, node, writer = '' }: NodeReport,
  signal: AbortSignal,
): Promise<number> => {
  const nowMs = clock.epochMs();
  const noted = await records.servers.readGuardStart(validator, node, signal);
  if (noted?.writer === writer) return nowMs - noted.sinceMs;
  await records.servers.writeGuardStart(validator, node, { writer, sinceMs: nowMs }, signal);
  return 0;
};

/** Called every minute, so that the fence of a guard that has run for long need not wait. */
export const noteGuardStart = async (
  deps: StartDeps,
  validator: ValidatorId,
  node: NodeConfig,
  signal: AbortSignal,
): Promise<void> => {
  if (!isProviderPower(getPowerConfig(node))) return;
  const report = await deps.records.readReport(validator, node.id, signal);
  if (report) await readGuardAgeMs(deps, report, signal);
};
