import { explainCommand } from '../../adapters/aws/fencing/ssm-command.ts';
import type { z } from 'zod';
import type { ValidatorConfig } from '../../core/config/config.ts';
import { getNodeName } from '../../core/config/node-names.ts';
import type { ExecutionName } from '../../core/safety/ids.ts';
import type { Lease } from '../../core/safety/lease.ts';
import { durationMs } from '../../core/safety/time.ts';
import type { rejoin as contract } from './contract.ts';
import type { Deps } from '../middleware/deps.ts';
import { readReports, waitForNewReports } from '../queries/reports.ts';
import { startUnits, type RejoinNeed } from './rejoin-node.ts';

/** Watch cannot try again meanwhile, and the machine may simply be dead. */
const commandLimitMs = 15_000;
/** A new guard may first have to wait until its predecessor has been silent for long enough. */
const reportLimitMs = durationMs(60_000);

/**
 * Starts the guard of an unfinished term's holder, which a fence command may have masked. A proof
 * stays true: the key was wiped, and the guard opens only for a lease that releases it again.
 */
export const restartHolder = async (
  deps: Pick<Deps, RejoinNeed>,
  request: {
    readonly config: ValidatorConfig;
    readonly lease: Lease;
    readonly execution: ExecutionName;
  },
  signal: AbortSignal,
): Promise<z.input<typeof contract.output>> => {
  const { config, lease, execution } = request;
  const name = getNodeName({ config }, lease.holder);
  const notStarted = (reason: string): z.input<typeof contract.output> => ({
    state: 'quarantined',
    sentence: `The guard of ${name} was not started: ${reason}.`,
  });
  if (lease.phase === 'HELD') {
    return notStarted(`no move is in progress in term ${lease.term}`);
  }
  const nodes = [lease.holder];
  const before = await readReports(deps, config.id, nodes, signal);
  const result = await startUnits(
    deps,
    { config, lease, node: lease.holder, id: execution, remainingMs: () => commandLimitMs },
    signal,
  );
  if (result.outcome !== 'done') return notStarted(explainCommand(result));
  // The next fence would stop the guard again before it has reported.
  const { silent } = await waitForNewReports(
    deps,
    { validator: config.id, nodes, watched: nodes, before, withinMs: reportLimitMs },
    signal,
  );
  return silent.length === 0
    ? { state: 'rejoined', sentence: `The guard of ${name} runs again, without a key.` }
    : { state: 'quarantined', sentence: `The guard of ${name} was started, but does not report.` };
};
