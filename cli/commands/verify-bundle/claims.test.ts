import { expect, test } from 'vitest';
import { hashJson } from '../../../core/canonical.ts';
import type { Plan } from '../../../core/failover/plan.ts';
import { approvalsBy, makeBatch, makeBatchApproval } from '../../../test/support/batch.ts';
import { alex, cedar, robin } from '../../../test/support/core.ts';
import { FakeWorld } from '../../../test/support/deps.ts';
import { makePlan } from '../../../test/support/failover.ts';
import { checkClaims } from './claims.ts';

test.each<[string, Partial<Plan>, string, string]>([
  ['a listed move', {}, alex, 'holds'],
  ['a move to another node', { candidate: cedar }, alex, 'broken'],
  ['a list that its requester approved', {}, robin.replace('requester', 'approver'), 'broken'],
])("the approval of another execution's list: %s", (_, change, approver, state) => {
  const batch = makeBatch();
  const { token: _token, ...record } = makeBatchApproval(batch, {
    state: 'approved',
    decisions: approvalsBy(approver),
  });
  const plan = makePlan(new FakeWorld(), {
    kind: 'switchover',
    cause: { kind: 'operator', by: robin, reason: 'Kernel update.' },
    batch: { id: batch.id, hash: hashJson(batch) },
    ...change,
  });
  const claims = checkClaims([
    { kind: 'plan', content: { plan, planHash: hashJson(plan) } },
    { kind: 'list', content: { batch, record } },
    {
      kind: 'event',
      content: {
        id: 1,
        type: 'TaskStateExited',
        atMs: 1,
        before: 0,
        name: 'ReleaseKey',
        output: { holder: plan.candidate },
      },
    },
  ]);
  expect(claims.find(({ claim }) => claim === 'approval')).toMatchObject({ state });
});
