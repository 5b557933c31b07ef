import { expect, test } from 'vitest';
import { birch, robin, run } from '../../test/support/core.ts';
import { FakeWorld } from '../../test/support/deps.ts';
import { call } from '../../test/support/failover.ts';
import { assess } from './assess.ts';
import { requestApproval } from './request-approval.ts';

const missed = 'The move may miss 1 attestation of each key, no proposal and no sync duty.';

test.each([
  ['switchover', true],
  ['failover', false],
])('the plan and the request of a %s name the missed duties: %s', async (kind, isNamed) => {
  const world = new FakeWorld();
  world.silent.clear();
  const base = world.deps();
  const chains = { ...base.chains, describeMissedDuties: async () => missed };
  world.deps = () => ({ ...base, chains });
  const cause = { kind: 'operator', by: robin, reason: 'New disk' };
  const input = { validator: world.config.id, execution: run('one'), kind, to: birch, cause };
  const { plan, planHash, sentence } = await call(world, assess, input);
  expect(sentence.endsWith(`Reason: New disk. ${missed}`)).toBe(isNamed);

  const request = { purpose: 'approval', plan, planHash, seconds: 900, token: 'token' };
  const { approvalId } = await call(world, requestApproval, request);
  expect(world.approvals.get(approvalId).sentence.includes(missed)).toBe(isNamed);
});
