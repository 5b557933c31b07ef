import { expect, test } from 'vitest';
import { makeConfig } from '../../test/support/core.ts';
import { errorNamed, wording } from '../../test/support/message-matchers.ts';
import { expandGroups } from './groups.ts';

const withApprovers = (...approvers: string[]) => makeConfig({ policy: { approvers, quorum: 2 } });
const users = (length: number): string[] => Array.from({ length }, (_, index) => `user/u${index}`);
const refusal = (message: string) =>
  expect.objectContaining({
    code: 'ConfigInvalid',
    field: 'hub-1.policy.approvers',
    message,
    fix: wording(),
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
    refusal(wording('hub-1', name)),
  );
});

test('a member with an invisible character is refused under its group', () => {
  expect(() => expandGroups(withApprovers('group/ops'), { ops: ['user/kim '] })).toThrow(
    errorNamed('ConfigInvalid', 'groups.ops'),
  );
});

test('the limit of 50 approvers includes the members of groups', () => {
  const config = withApprovers('role/a', 'group/ops');
  expect(expandGroups(config, { ops: users(49) }).policy.approvers).toHaveLength(50);
  expect(() => expandGroups(config, { ops: users(50) })).toThrow(
    refusal(wording('hub-1', '51', '50')),
  );
});
