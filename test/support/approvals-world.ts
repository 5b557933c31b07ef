import type { Approvals } from '../../adapters/aws/approvals.ts';
import { BatonError } from '../../core/errors.ts';
import { countDecision } from '../../core/approvals/count-answer.ts';
import type { ApprovalRecord } from '../../core/safety/approval.ts';
import type { Baselines } from '../../core/watch/still-signing.ts';

/**
 * What waits, for handlers: judged by core's own `decide`.
 * @param mustBeUp throws where the test lets the table give no answer.
 */
export const approvalsIn = (
  records: Map<string, ApprovalRecord>,
  mustBeUp: (service: string) => void,
  looks = new Map<string, Baselines>(),
): Approvals => {
  const newest = async (id: string): Promise<ApprovalRecord | undefined> => {
    mustBeUp('approvals');
    return [...records.values()].findLast(({ validator }) => validator === id);
  };
  const approvals: Partial<Approvals> = {
    looks: async (id) => looks.get(id),
    keepLooks: async (id, compared) => {
      looks.set(id, compared);
    },
    read: async (id) => records.get(id),
    findOpen: newest,
    waiting: newest,
    readLatestId: async (validator) => (await newest(validator))?.id,
    store: async (record) => {
      if (!records.has(record.id)) records.set(record.id, record);
      return records.get(record.id)?.state === 'pending';
    },
    // Races for the pointer are run in the simulator: test/safety/sim/on-call.slow.test.ts.
    setLatest: async () => true,
    close: async (record) => {
      if (records.get(record.id)?.version !== record.version) return false;
      records.set(record.id, { ...record, state: 'expired', version: record.version + 1 });
      return true;
    },
    readForDisplay: async (id) => {
      mustBeUp('approvals');
      const record = records.get(id);
      if (record === undefined) return undefined;
      const { token: _token, ...shown } = record;
      return shown;
    },
    decide: async (id, given) => {
      const judged = countDecision(records.get(id) as ApprovalRecord, given);
      if (judged.outcome === 'refused') {
        throw new BatonError(judged.code, judged.reason, { fix: 'x' });
      }
      records.set(id, judged.record);
      return judged.record;
    },
  };
  return approvals as Approvals;
};

/** Stores a record and makes it its validator's question, whatever was asked before. */
export const putQuestion = async (approvals: Approvals, record: ApprovalRecord): Promise<void> => {
  if (await approvals.store(record)) {
    await approvals.setLatest(record, await approvals.readLatestId(record.validator));
  }
};
