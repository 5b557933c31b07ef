import type { Approvals } from '../../adapters/aws/stores/approvals.ts';
import { BatonError } from '../../core/errors.ts';
import { countDecision } from '../../core/approvals/count-decision.ts';
import { withdrawnDeadlineMs } from '../../core/approvals/decision.ts';
import type { ApprovalRecord } from '../../core/safety/approval.ts';
import type { Baselines } from '../../core/watch/still-signing.ts';

/**
 * An in-memory approval store for handlers. Decisions are counted by core's `countDecision`.
 * @param mustBeUp throws if the test has taken the table down.
 */
export const createFakeApprovals = (
  records: Map<string, ApprovalRecord>,
  mustBeUp: (service: string) => void,
  baselines = new Map<string, Baselines>(),
): Approvals => {
  const newest = async (id: string): Promise<ApprovalRecord | undefined> => {
    mustBeUp('approvals');
    return [...records.values()].findLast(({ validator }) => validator === id);
  };
  const approvals: Partial<Approvals> = {
    readBaselines: async (id) => baselines.get(id),
    saveBaselines: async (id, compared) => {
      baselines.set(id, compared);
    },
    read: async (id) => records.get(id),
    readBatchRef: async (id) => records.get(id)?.batch,
    findOpen: newest,
    waiting: newest,
    readLatestId: async (validator) => (await newest(validator))?.id,
    store: async (record) => {
      if (!records.has(record.id)) records.set(record.id, record);
      return records.get(record.id)?.state === 'pending';
    },
    // Races for the pointer are run in the simulator: test/safety/sim/tests/on-call.slow.test.ts.
    setLatest: async () => true,
    close: async (record) => {
      if (records.get(record.id)?.version !== record.version) return false;
      records.set(record.id, { ...record, state: 'expired', version: record.version + 1 });
      return true;
    },
    withdraw: async (id) => {
      mustBeUp('approvals');
      const record = records.get(id);
      if (record?.state !== 'pending') return;
      records.set(id, { ...record, expiresAtMs: withdrawnDeadlineMs, version: record.version + 1 });
    },
    readForDisplay: async (id) => {
      mustBeUp('approvals');
      const record = records.get(id);
      if (record === undefined) return undefined;
      const { token: _token, ...shown } = record;
      return shown;
    },
    decide: async (id, given, _signal, singleOperator) => {
      const counted = countDecision(records.get(id) as ApprovalRecord, given, singleOperator);
      if (counted.outcome === 'refused') {
        throw new BatonError(counted.code, counted.reason, { fix: 'x' });
      }
      records.set(id, counted.record);
      return counted.record;
    },
  };
  return approvals as Approvals;
};

/** Stores a record and makes it its validator's pending request, replacing any earlier request. */
export const putPendingApproval = async (
  approvals: Approvals,
  record: ApprovalRecord,
): Promise<void> => {
  if (await approvals.store(record)) {
    await approvals.setLatest(record, await approvals.readLatestId(record.validator));
  }
};
