import { hashJson } from '../../core/canonical.ts';
import { BatonError } from '../../core/errors.ts';
import type { Batch } from '../../core/failover/requests/batch.ts';
import type { WaitingRecord } from '../../core/safety/approval.ts';
import { formatUtc } from '../../core/safety/time.ts';
import { formatMoveGroup, groupMoves } from '../../core/view/batch.ts';
import type { Context } from './context.ts';

/**
 * The list of moves that a request is for, or undefined if it is for a single move.
 * @throws BatonError ApprovalInvalid if the stored list is not the one that the request names.
 */
export const readPendingBatch = async (
  { approvals, records }: Pick<Context, 'approvals' | 'records'>,
  record: WaitingRecord,
): Promise<Batch | undefined> => {
  const ref = await approvals.readBatchRef(record.id);
  if (!ref) return undefined;
  const batch = await records.batches.read(ref.id);
  if (batch && hashJson(batch) === ref.hash) return batch;
  throw new BatonError(
    'ApprovalInvalid',
    `the request is for the list of moves ${ref.id}, which is missing, was changed, or comes from a newer version of Baton`,
    { fix: `Upgrade this command, or end the request: baton deny ${record.validator}` },
  );
};

/** Every move of the list, however long it is. */
export const formatWholeBatch = (batch: Batch): string[] => [
  `The whole list (${batch.id}):`,
  ...groupMoves(batch).map((group) => `  ${formatMoveGroup(group)}`),
  `No move begins after ${formatUtc(batch.expiresAtMs)}.`,
];
