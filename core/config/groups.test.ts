import { expect, test } from 'vitest';
import { makeConfig } from '../../test/support/core.ts';
import { expandGroups } from './groups.ts';

const withApprovers = (...approvers: string[]) => makeConfig({ policy: { approvers, quorum: 2 } });
const users = (length: number): string[] => Array.from({ length }, (_, index) => `user/u${index}`);
const refusal = (message: string, fix: string) =>
  expect.objectContaining({
    code: 'ConfigInvalid',
    field: 'hub-1.policy.approvers',
    message,
    fix,
  }) as Error;

test('a group is replaced with its members, and each is listed once', () => {
  const groups = { ops: ['user/kim', 'user/lee'] };
  expect(expandGroups(withApprovers('role/a', 'group/ops', 'user/kim'), groups)).toEqual(
    withApprovers('role/a', 'user/kim', 'user/lee'),
  );
});

test('a validator that names no group is unchanged', () => {
  const config = withApprovers('user/kim', 'user/kim');
  expect(expandGroups(config)).toBe(config);
});

test.each(['group/other', 'group/constructor'])('%s is refused if the file lacks it', (name) => {
  expect(() => expandGroups(withApprovers(name), { ops: ['user/kim'] })).toThrow(
    refusal(
      `hub-1: "${name}" matches nobody: the file has no such group`,
      'List its members under groups, at the top of the file. Baton cannot see IAM groups.',
    ),
  );
});

test('a member with an invisible character is refused under its group', () => {
  expect(() => expandGroups(withApprovers('group/ops'), { ops: ['user/kim '] })).toThrow(
    /^groups\.ops holds an invisible character/,
  );
});

test('the limit of 50 approvers includes the members of groups', () => {
  const config = withApprovers('role/a', 'group/ops');
  expect(expandGroups(config, { ops: users(49) }).policy.approvers).toHaveLength(50);
  expect(() => expandGroups(config, { ops: users(50) })).toThrow(
    refusal(
      'hub-1: its groups hold 51 approvers: expected at most 50',
      'Name a role or a permission set instead of individuals.',
    ),
  );
});
