import { expect, test } from 'vitest';
import { alex, makeApproval } from '../../test/support/core.ts';
import { wording } from '../../test/support/message-matchers.ts';
import { findDecisionRefusal } from './count-decision.ts';
import { isWithdrawn } from './decision.ts';

const approval = { by: alex, answer: 'approve', atMs: 5 } as const;

test.each(['approval', 'attestation'] as const)(
  'a decision on a withdrawn %s is refused with the reason',
  (purpose) => {
    expect(findDecisionRefusal(makeApproval({ purpose, expiresAtMs: 0 }), approval)).toEqual({
      outcome: 'refused',
      code: 'ApprovalExpired',
      reason: wording(),
    });
  },
);

test.each([
  ['pending', 0, true],
  ['pending', 1, false],
  ['approved', 0, false],
] as const)('a request that is %s with the deadline %i is withdrawn: %s', (state, ms, expected) => {
  expect(isWithdrawn({ state, expiresAtMs: ms })).toBe(expected);
});

test('the requester may approve only as a single operator with a quorum of one', () => {
  const own = makeApproval({ requester: alex });
  expect(findDecisionRefusal(own, approval)?.reason).toEqual(wording());
  expect(findDecisionRefusal(own, approval, true)).toBeNull();
  expect(findDecisionRefusal({ ...own, quorum: 2 }, approval, true)?.reason).toEqual(
    wording('policy.quorum'),
  );
});
