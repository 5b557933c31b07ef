import { type Decision, type ApprovalRecord, personOf, isApprover } from '../safety/approval.ts';
import { sameWords, wrongStatement } from './statement.ts';

/**
 * Counts one person's answer. TakeTerm and Fence judge the stored record again, by core/safety/.
 */

export type DecideOutcome =
  | { readonly outcome: 'counted'; readonly record: ApprovalRecord }
  | {
      readonly outcome: 'refused';
      readonly code: 'ApprovalInvalid' | 'ApprovalExpired' | 'ApproverNotAllowed';
      readonly reason: string;
    };

/**
 * What the node of an attestation is called: its name, then its id. The question names it as
 * `nodeLabel` does, in records of every version. Empty for an approval.
 */
export const nodeNamesOf = ({
  node,
  sentence,
}: Pick<ApprovalRecord, 'node' | 'sentence'>): readonly string[] => {
  if (node === undefined) return [];
  const name = /[a-z0-9-]+$/.exec(
    sentence.slice(0, Math.max(0, sentence.indexOf(` (${node})`))),
  )?.[0];
  return name === undefined ? [node] : [name, node];
};

type AnswerRefusal = Extract<DecideOutcome, { outcome: 'refused' }>;
const refused = (code: AnswerRefusal['code'], reason: string): AnswerRefusal => ({
  outcome: 'refused',
  code,
  reason,
});

/** Why this person's answer cannot count now, whatever they say; null when it can. */
export const refusalOf = (
  record: ApprovalRecord,
  given: Omit<Decision, 'statement'>,
): AnswerRefusal | null => {
  if (record.state !== 'pending') {
    return refused('ApprovalInvalid', `it is ${record.state} already`);
  }
  if (given.atMs >= record.expiresAtMs) {
    return refused('ApprovalExpired', 'the time to answer has passed');
  }
  if (!isApprover(record.approvers, given.by)) {
    return refused('ApproverNotAllowed', `${given.by} is not among the approvers`);
  }
  if (given.answer === 'approve' && personOf(given.by) === personOf(record.requester)) {
    return refused('ApproverNotAllowed', 'the requester may not approve their own request');
  }
  if (record.decisions.some(({ by }) => personOf(by) === personOf(given.by))) {
    return refused('ApprovalInvalid', `${personOf(given.by)} has answered already`);
  }
  return null;
};

/** What is wrong with the words of somebody who attests, or null. */
const wrongWords = (record: ApprovalRecord, { statement }: Decision): string | null => {
  if (statement === undefined) return 'an attestation needs a statement of what was done';
  const wrong = wrongStatement(statement, nodeNamesOf(record));
  if (wrong !== null) return wrong;
  const other = record.decisions.find(
    (one) => one.statement !== undefined && sameWords(one.statement, statement),
  );
  return other === undefined
    ? null
    : `${personOf(other.by)} has stated the same words: say what you did or saw yourself`;
};

/**
 * Counts one person's answer. One denial denies; `quorum` different people, none of them the
 * requester, approve. An attestation needs each person's own words about the node; a denial needs
 * none. The caller makes it one conditional write on the record's version.
 */
export const decide = (record: ApprovalRecord, given: Decision): DecideOutcome => {
  const refusal = refusalOf(record, given);
  if (refusal) return refusal;
  const wrong =
    record.purpose === 'attestation' && given.answer === 'approve'
      ? wrongWords(record, given)
      : null;
  if (wrong !== null) return refused('ApprovalInvalid', wrong);
  const decisions = [...record.decisions, given];
  const yes = decisions.filter(({ answer }) => answer === 'approve').length;
  const byQuorum = yes >= record.quorum ? 'approved' : 'pending';
  const state = given.answer === 'deny' ? 'denied' : byQuorum;
  return {
    outcome: 'counted',
    record: { ...record, decisions, state, version: record.version + 1 },
  };
};
