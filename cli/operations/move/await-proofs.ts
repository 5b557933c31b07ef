import { poll } from '../../../adapters/aws/poll.ts';
import { logAndReturn } from '../../../adapters/os/failure-log.ts';
import type { NodeConfig, ValidatorConfig } from '../../../core/config/config.ts';
import { findAwaitedProof, type Observed } from '../../../core/failover/readiness/observations.ts';
import { durationMs } from '../../../core/safety/time.ts';
import { readGuardFacts } from '../../../functions/queries/guard-facts.ts';
import { readReports } from '../../../functions/queries/reports.ts';
import type { Context } from '../context.ts';

const readMs = durationMs(10_000);
const everyMs = durationMs(1_000);
/** An Ethereum key has one duty in an epoch of 6.4 minutes. */
const maxWaitMs = { ethereum: 480_000, other: 60_000 };

/**
 * Waits until the guard of each of these nodes has seen that it works, or has seen that it does not.
 * That needs a duty after each restart. The check that follows refuses whatever is still unproven.
 */
export const awaitProofs = async (
  context: Pick<Context, 'records' | 'clock' | 'output'>,
  config: ValidatorConfig,
  { nodes, lease }: { readonly nodes: readonly NodeConfig[]; readonly lease: Observed['lease'] },
): Promise<void> => {
  const ids = nodes.map(({ id }) => id);
  let printed: string | undefined;
  const findWait = async (): Promise<string | undefined> => {
    const signal = context.clock.timeout(readMs);
    const reports = await readReports(context, config.id, ids, signal);
    const guardFacts = await readGuardFacts(context, reports, signal);
    const [wait] = nodes.flatMap(({ id, name }) => {
      const reason = findAwaitedProof({ lease, guardFacts }, id);
      const isWell = reports[id]?.synced && reports[id].distress === null;
      return reason !== null && isWell ? `Waiting for ${name}: ${reason}.` : [];
    });
    if (wait !== undefined && wait !== printed) context.output.progress(wait);
    printed = wait;
    return wait;
  };
  const limitMs = maxWaitMs[config.chain.kind === 'ethereum' ? 'ethereum' : 'other'];
  await poll(
    { clock: context.clock, limitMs, everyMs },
    findWait,
    (wait) => wait === undefined,
  ).catch(logAndReturn("Reading the guards' facts", undefined));
};
