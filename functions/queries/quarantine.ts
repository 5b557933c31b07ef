import { logAndReturn } from '../../adapters/os/failure-log.ts';
import { BatonError } from '../../core/errors.ts';
import { isQuarantined } from '../../core/failover/fencing/quarantine.ts';
import type { NodeId, ValidatorId } from '../../core/safety/ids.ts';
import type { Sources } from './sources.ts';

/**
 * The nodes that were fenced and have not rejoined. A malformed record counts as quarantined.
 * @throws BatonError LeaseUnreachable.
 */
export const findQuarantined = async (
  { records }: Pick<Sources, 'records'>,
  validator: ValidatorId,
  nodes: readonly NodeId[],
  signal: AbortSignal,
): Promise<readonly NodeId[]> => {
  const flags = await Promise.all(
    nodes.map(async (node) => {
      try {
        return isQuarantined(await records.readQuarantine(validator, node, signal));
      } catch (error) {
        if (error instanceof BatonError && error.code === 'LeaseInvalid') return true;
        throw error;
      }
    }),
  );
  return nodes.filter((_, index) => flags[index]);
};

/** Why Rejoin last left each of these nodes in quarantine. For display, so it never fails. */
export const readRejoinObstacles = async (
  { records }: Pick<Sources, 'records'>,
  validator: ValidatorId,
  nodes: readonly NodeId[],
  signal: AbortSignal,
): Promise<Record<string, string | undefined>> =>
  Object.fromEntries(
    await Promise.all(
      nodes.map(async (node) => {
        const notes = await records
          .readQuarantineNotes(validator, node, signal)
          .catch(logAndReturn(`Reading why ${node} is in quarantine`, undefined));
        return [node, notes?.rejoin?.obstacle] as const;
      }),
    ),
  );
