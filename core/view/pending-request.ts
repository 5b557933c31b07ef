import { getDecisionCommands } from '../approvals/decision.ts';
import { getPrincipalName, type WaitingRecord } from '../safety/approval.ts';
import { formatDeadline } from './signing-status.ts';
import { endWithPeriod, replaceIdsWithNames } from '../format.ts';
import type { Named } from './format.ts';

/** A request that waits for operators, with its deadline and the commands that decide it. */
export interface PendingRequest {
  readonly purpose: WaitingRecord['purpose'];
  readonly execution: string;
  readonly sentence: string;
  readonly expiresAtMs: number;
  readonly deadline: string;
  readonly command: string;
  readonly deny: string;
}

export const describePendingRequest = (
  named: Named,
  record: WaitingRecord,
  nowMs: number,
): PendingRequest => {
  const { purpose, execution, expiresAtMs, decisions, quorum } = record;
  const { yes, no } = getDecisionCommands(record);
  const parts = [
    // An attester must find the machine, so its id is kept.
    endWithPeriod(
      purpose === 'approval'
        ? `Approve? ${replaceIdsWithNames(named, record.sentence)}`
        : record.sentence,
    ),
    `Asked by ${getPrincipalName(record.requester)}.`,
    ...(quorum > 1 ? [`${decisions.length} of ${quorum} have agreed.`] : []),
  ];
  return {
    purpose,
    execution,
    sentence: parts.join(' '),
    expiresAtMs,
    deadline: formatDeadline(expiresAtMs, nowMs),
    command: yes,
    deny: no,
  };
};
