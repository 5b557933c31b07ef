import { commandsFor } from '../approvals/answer.ts';
import { personOf, type WaitingRecord } from '../safety/approval.ts';
import { deadlineOf } from './standing.ts';
import { asSentence, type Named, withNames } from './words.ts';

/** What waits for people, with its deadline and the commands that answer it. */
export interface OpenQuestion {
  readonly purpose: WaitingRecord['purpose'];
  readonly execution: string;
  readonly sentence: string;
  readonly expiresAtMs: number;
  readonly deadline: string;
  readonly command: string;
  readonly deny: string;
}

export const questionOf = (of: Named, record: WaitingRecord, nowMs: number): OpenQuestion => {
  const { purpose, execution, expiresAtMs, decisions, quorum } = record;
  const { yes, no } = commandsFor(record);
  const parts = [
    // Whoever attests must find the machine, so its id stays.
    asSentence(
      purpose === 'approval' ? `Approve? ${withNames(of, record.sentence)}` : record.sentence,
    ),
    `Asked by ${personOf(record.requester)}.`,
    ...(quorum > 1 ? [`${decisions.length} of ${quorum} have agreed.`] : []),
  ];
  return {
    purpose,
    execution,
    sentence: parts.join(' '),
    expiresAtMs,
    deadline: deadlineOf(expiresAtMs, nowMs),
    command: yes,
    deny: no,
  };
};
