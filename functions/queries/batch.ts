import type { Approvals } from '../../adapters/aws/stores/approvals.ts';
import { hashJson } from '../../core/canonical.ts';
import type { BatchState } from '../../core/failover/assess/assess-listed.ts';
import type { BatchId } from '../../core/safety/ids.ts';
import type { Sources } from './sources.ts';

/** Reads a list of moves, whether it has ended, and its approval. Undefined if it is not stored. */
export const readBatchState = async (
  {
    records: { batches },
    approvals,
  }: Pick<Sources, 'records'> & { readonly approvals: Pick<Approvals, 'readForDisplay'> },
  id: BatchId,
  signal: AbortSignal,
): Promise<BatchState | undefined> => {
  const [batch, end, record] = await Promise.all([
    batches.read(id, signal),
    batches.readEnd(id, signal),
    batches
      .readApprovalId(id, signal)
      .then((approval) =>
        approval === undefined ? undefined : approvals.readForDisplay(approval, signal),
      ),
  ]);
  return batch && { batch, hash: hashJson(batch), hasEnded: end !== undefined, record };
};
