import { expect, test } from 'vitest';
import { checkApprovers, type Principals } from './approvers.ts';

const principals: Principals = {
  partition: 'aws',
  account: '123456789012',
  users: ['arn:aws:iam::123456789012:user/kim', 'arn:aws:iam::123456789012:user/ops/jo'],
  roles: ['admin', 'baton-approver', 'AWSReservedSSO_on-call_0123456789abcdef'],
  unstaffedRoles: ['baton-approver'],
};

test.each([
  [['user/kim', 'user/ops/jo'], 2, true],
  [['user/kim', 'user/left'], 2, false],
  [['role/admin'], 2, true],
  [['arn:aws:iam::123456789012:role/path/admin'], 1, true],
  [['role/deleted'], 1, false],
  [['admin/kim@example.com'], 1, true],
  [['arn:aws:sts::123456789012:assumed-role/admin/kim'], 1, true],
  [['deleted/kim'], 1, false],
  [['role/baton-approver', 'permission-set/on-call'], 1, true],
  [['role/baton-approver', 'permission-set/unassigned'], 1, false],
  [['slack/T0A/U0A/robin'], 1, true],
  [['arn:aws:iam::210987654321:user/guest'], 1, true],
  [['arn:aws:iam::123456789012:root'], 1, true],
  [[], 1, false],
])('%j can make a quorum of %i: %s', (approvers, quorum, isEnough) => {
  const { sightings } = checkApprovers({ approvers, quorum }, principals, true);
  expect(sightings).toHaveLength(isEnough ? 0 : 1);
});

test('an empty group is an obstacle only after it has had a member', () => {
  const policy = { approvers: ['role/baton-approver'], quorum: 1 };
  expect(checkApprovers(policy, principals, false)).toEqual({ sightings: [], hadQuorum: false });
  const { hadQuorum } = checkApprovers(policy, { ...principals, unstaffedRoles: [] }, false);
  const emptied = checkApprovers(policy, principals, hadQuorum);
  expect(emptied).toMatchObject({ sightings: [{}], hadQuorum: true });
});
