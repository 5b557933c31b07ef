import type { Approvals } from '../../adapters/aws/stores/approvals.ts';
import type { ApprovalRecord } from '../../core/safety/approval.ts';

/** Stores a record and makes it its validator's pending request, replacing any earlier request. */
export const putPendingApproval = async (
  approvals: Approvals,
  record: ApprovalRecord,
): Promise<void> => {
  if (await approvals.store(record)) {
    await approvals.setLatest(record, await approvals.readLatestId(record.validator));
  }
};
