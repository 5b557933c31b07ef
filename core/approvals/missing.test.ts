import { expect, test } from 'vitest';
import { makeBatch, makeBatchApproval, proposeMove } from '../../test/support/batch.ts';
import { makeConfig } from '../../test/support/core.ts';
import { wording } from '../../test/support/message-matchers.ts';
import type { ApprovalRecord } from '../safety/approval.ts';
import { countDecision } from './count-decision.ts';
import { describeMissingApprovals } from './missing.ts';

/** robin's list needs one approver for hub-1, and two people of security for hub-2. */
const answer = (sessions: readonly string[], singleOperator = false): string | string[] => {
  const policy = { approvers: ['role/security', 'user/spare'], quorum: 2 };
  const configs = [makeConfig(), makeConfig({ id: 'hub-2', policy })];
  const batch = makeBatch({ moves: configs.map((config) => proposeMove(config)) });
  let record: ApprovalRecord = makeBatchApproval(batch);
  for (const session of sessions) {
    const by = `arn:aws:sts::123456789012:assumed-role/${session}`;
    const counted = countDecision(record, { by, answer: 'approve', atMs: 0 }, singleOperator);
    if (counted.outcome === 'refused') return counted.code;
    record = counted.record;
  }
  const progress = `${record.decisions.length} of ${record.quorum}`;
  return record.state === 'pending'
    ? [`${progress}, pending`, describeMissingApprovals(record, batch.policies) ?? '']
    : `${progress}, ${record.state}`;
};

test.each<[string[], string | string[]]>([
  [['approver/alex'], ['1 of 3, pending', wording(2, 'role/security, user/spare')]],
  [
    ['approver/alex', 'approver/sam'],
    ['2 of 4, pending', wording(2, 'role/security, user/spare')],
  ],
  [
    ['security/kim', 'security/lee'],
    ['2 of 3, pending', wording(1, 'role/approver')],
  ],
  [['security/kim', 'security/lee', 'approver/alex'], '3 of 3, approved'],
  [['security/kim', 'security/alex', 'approver/alex'], '3 of 3, approved'],
  [['security/kim', 'security/kim'], 'ApprovalInvalid'],
  [['approver/robin'], 'ApproverNotAllowed'],
  [['other/lee'], 'ApproverNotAllowed'],
])('a list is approved when every policy is met: %j', (sessions, outcome) => {
  expect(answer(sessions)).toEqual(outcome);
});

test('a single operator counts only towards a quorum of one', () => {
  expect(answer(['security/robin'], true)).toBe('ApproverNotAllowed');
  expect(answer(['approver/robin', 'security/kim', 'security/lee'], true)).toBe('3 of 3, approved');
});

test('the approval of a single operator is not shown as missing', () => {
  expect(answer(['approver/robin'], true)).toEqual([
    '1 of 3, pending',
    wording(2, 'role/security, user/spare'),
  ]);
});
