import * as z from 'zod';
import { batch } from '../../../core/failover/requests/batch.ts';
import { displayRecord } from '../../../core/safety/approval.ts';
import type { BatchId } from '../../../core/safety/ids.ts';
import type { Context } from '../context.ts';

/**
 * The record `list`: the list of moves that a plan names, and its approval, which usually belongs
 * to another execution.
 */
export const listContent = z.object({ batch, record: displayRecord.optional() });
export type ListContent = z.infer<typeof listContent>;

export const readListContent = async (
  { records, approvals }: Pick<Context, 'records' | 'approvals'>,
  id: BatchId,
): Promise<ListContent | undefined> => {
  const [stored, approvalId] = await Promise.all([
    records.batches.read(id),
    records.batches.readApprovalId(id),
  ]);
  if (!stored || approvalId === undefined) return stored && { batch: stored };
  const [record, ref] = await Promise.all([
    approvals.readForOperators(approvalId),
    approvals.readBatchRef(approvalId),
  ]);
  return { batch: stored, record: record && { ...record, batch: ref } };
};
