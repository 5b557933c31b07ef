import { expect, test } from 'vitest';
import { birch, robin, run } from '../../test/support/core.ts';
import { FakeWorld } from '../../test/support/deps.ts';
import { call } from '../../test/support/failover.ts';
import { assess as contract } from './contract.ts';
import { assess } from './assess.ts';
import { requestApproval } from './request-approval.ts';

const missed = 'The move may miss 1 attestation of each key, no proposal and no sync duty.';

test.each<['switchover' | 'failover', boolean]>([
  ['switchover', true],
  ['failover', false],
])('the plan and the request of a %s name the missed duties: %s', async (kind, isNamed) => {
  const world = new FakeWorld();
  world.silent.clear();
  const base = world.deps();
  const chains = { ...base.chains, describeMissedDuties: async () => missed };
  world.deps = () => ({ ...base, chains });
  const cause = { kind: 'operator', by: robin, reason: 'New disk' } as const;
  const input = { validator: world.config.id, execution: run('one'), kind, to: birch, cause };
  const assessment = contract.output.parse(await call(world, assess, input));
  if (assessment.decision !== 'proceed') throw new Error(assessment.code);
  const { plan, planHash, sentence } = assessment;
  expect(sentence.endsWith(missed)).toBe(isNamed);

  const request = { purpose: 'approval', plan, planHash, seconds: 900, token: 'token' } as const;
  const { approvalId } = await call(world, requestApproval, request);
  expect(world.approvals.get(approvalId)?.sentence.includes(missed)).toBe(isNamed);
});
