import { hashJson } from '../../core/canonical.ts';
import type { ValidatorConfig } from '../../core/config/config.ts';
import type { BatchState } from '../../core/failover/assess/assess-listed.ts';
import {
  createBatch,
  listApprovers,
  type Batch,
  type ProposedMove,
} from '../../core/failover/requests/batch.ts';
import type { ApprovalRecord, Decision } from '../../core/safety/approval.ts';
import type { BatchId } from '../../core/safety/ids.ts';
import { amber, birch, makeApproval, makeConfig, robin, t } from './core.ts';

/** Fixtures for lists of moves. */

export const drainId = '0123456789ab' as BatchId;

/** From amber to birch in the first term. */
export const proposeMove = (
  config: ValidatorConfig,
  options: Partial<ProposedMove> = {},
): ProposedMove => ({
  config,
  configHash: hashJson(config),
  from: amber,
  to: birch,
  term: t(1),
  approvalAlways: false,
  ...options,
});

/** By default robin drains amber of hub-1 and hub-2. */
export const makeBatch = (options: Partial<Parameters<typeof createBatch>[0]> = {}): Batch =>
  createBatch({
    id: drainId,
    kind: 'drain',
    machines: [amber],
    requester: robin,
    reason: 'Kernel update.',
    nowMs: 0,
    moves: options.moves ?? [proposeMove(makeConfig()), proposeMove(makeConfig({ id: 'hub-2' }))],
    ...options,
  });

export const approvalsBy = (...approvers: string[]): Decision[] =>
  approvers.map((by) => ({ by, answer: 'approve', atMs: 1 }));

/** The pending request for the whole list. */
export const makeBatchApproval = (
  batch: Batch,
  options: Partial<ApprovalRecord> = {},
): ApprovalRecord =>
  makeApproval({
    requester: batch.requester,
    approvers: listApprovers(batch.policies),
    quorum: Math.max(1, ...batch.policies.map(({ quorum }) => quorum)),
    batch: {
      id: batch.id,
      hash: hashJson(batch),
      moves: batch.moves.length,
      policies: batch.policies,
    },
    ...options,
  });

export const makeBatchState = (batch: Batch, record?: ApprovalRecord): BatchState => ({
  batch,
  hash: hashJson(batch),
  hasEnded: false,
  record,
});
