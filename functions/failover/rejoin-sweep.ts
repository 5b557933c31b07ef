import { logAndReturn } from '../../adapters/os/failure-log.ts';
import { mapConcurrently } from '../../adapters/os/map-concurrently.ts';
import type { NodeConfig, ValidatorConfig } from '../../core/config/config.ts';
import { getActivePause } from '../../core/failover/limits/pause.ts';
import type { Quarantine } from '../../core/failover/fencing/quarantine.ts';
import type { NodeId, ValidatorId } from '../../core/safety/ids.ts';
import { formatList } from '../../core/format.ts';
import { homeVantage } from '../../core/watch/shard.ts';
import type { rejoinSweep as contract } from './contract.ts';
import type { Deps } from '../middleware/deps.ts';
import type { Task } from '../middleware/handler.ts';
import { readFreeze } from '../queries/breaker.ts';
import { followPowerOrder } from './follow-power-order.ts';
import { noteGuardStart } from './guard-start.ts';
import { restorePower } from './power-on.ts';
import {
  rejoinPrincipal,
  startReadmitted,
  tryEndQuarantine,
  type RejoinNeed,
} from './rejoin-node.ts';
import { planResend } from './resend.ts';
import { undoLateFence } from './undo-late-fence.ts';

/**
 * Retries Rejoin for every quarantined node of the fleet, and follows the orders that fences have left
 * under way. A schedule runs it every minute.
 */

const maxConcurrent = 50;
/** Leaves the first attempt to the execution that fenced the node. */
const graceMs = 30_000;
/** Later than this after a readmission, units that are stopped may be so on purpose. */
const readmissionMs = 10 * 60_000;

const needsRejoin = ({ ended }: Quarantine, nowMs: number): boolean =>
  !ended || (ended.by !== rejoinPrincipal && nowMs - ended.atMs < readmissionMs);

interface Sweep {
  readonly deps: Pick<Deps, RejoinNeed>;
  readonly signal: AbortSignal;
  readonly remainingMs: () => number;
}

/** Returns true if the node became a standby. */
const retryNode = async (
  { deps, signal, remainingMs }: Sweep,
  config: ValidatorConfig,
  node: NodeId,
): Promise<boolean> => {
  const { records } = deps;
  const record = await records.readQuarantine(config.id, node, signal);
  // A fenced holder whose key went nowhere has no quarantine to leave, but may need its power.
  const onlyRestorePower = async (): Promise<false> => {
    await restorePower(deps, config, node, signal);
    return false;
  };
  const nowMs = deps.clock.epochMs();
  if (!record || !needsRejoin(record, nowMs)) return onlyRestorePower();
  if (!record.ended && nowMs < record.atMs + config.timing.quarantineMs + graceMs) return false;
  const [lease, pause, frozen, watchRecord, report] = await Promise.all([
    deps.lease.read(config.id, signal),
    records.readPause(config.id, signal),
    readFreeze(deps, signal),
    records.readWatch(config.id, homeVantage, signal),
    records.readReport(config.id, node, signal),
  ]);
  if (lease?.holder === node) return onlyRestorePower();
  if (!lease || lease.term < record.term) return false;
  if (frozen || getActivePause(pause, nowMs)) return false;
  const isValidatorDown =
    lease.phase === 'FENCING' || lease.phase === 'FENCED' || watchRecord?.state === 'failing';
  const sinceMs = (record.ended ?? record).atMs;
  const { period, isLost } = await planResend(deps, { report, sinceMs }, signal);
  // A new guard gets its command at once.
  const id = `sweep/${period}/${report?.writer ?? ''}`;
  const attempt = {
    config,
    lease,
    node,
    id,
    isLost,
    remainingMs,
    record,
    isRetry: true,
    isValidatorDown,
  };
  if (record.ended) return startReadmitted(deps, attempt, signal);
  return (await tryEndQuarantine(deps, attempt, signal)) === null;
};

const followOrders = async (
  { deps, signal, remainingMs }: Sweep,
  config: ValidatorConfig,
  node: NodeConfig,
): Promise<void> => {
  const log = (action: string) => logAndReturn(`${action} ${node.name} of ${config.id}`, undefined);
  await noteGuardStart(deps, config.id, node, signal).catch(log('Noting the guard on'));
  await followPowerOrder(deps, config, node, signal).catch(log('Following the power order to'));
  await undoLateFence(deps, { config, node: node.id, remainingMs }, signal).catch(
    log('Undoing a late fence on'),
  );
};

const retryValidator = async (sweep: Sweep, validator: ValidatorId): Promise<string[]> => {
  const config = (await sweep.deps.records.readConfig(validator, sweep.signal))?.config;
  if (config?.custody !== 'release') return [];
  const rejoined = await Promise.all(
    config.nodes.map(async (node) => {
      await followOrders(sweep, config, node);
      const what = `${node.name} of ${validator}`;
      const isBack = await retryNode(sweep, config, node.id).catch(
        logAndReturn(`Rejoining ${what}`, false),
      );
      return isBack ? [what] : [];
    }),
  );
  return rejoined.flat();
};

export const rejoinSweep: Task<typeof contract, RejoinNeed> = async (
  _,
  deps,
  signal,
  remainingMs,
) => {
  // The next sweep tries again, and other alarms report a table that does not respond.
  const fleet = await deps.records.readFleet(signal).catch(logAndReturn('Reading the fleet', []));
  const rejoined = await mapConcurrently(fleet, maxConcurrent, (validator) =>
    retryValidator({ deps, signal, remainingMs }, validator).catch(
      logAndReturn(`Reading ${validator}`, []),
    ),
  );
  return {
    sentence: `Nodes that became standbys again: ${formatList(rejoined.flat()) || 'none'}.`,
  };
};
