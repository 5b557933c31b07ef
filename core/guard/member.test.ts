import { expect, test } from 'vitest';
import { amber, birch, t, v } from '../../test/support/core.ts';
import { wording } from '../../test/support/message-matchers.ts';
import { kmsKeyArn } from '../config/kms-key.ts';
import { hasSigningKey, member, nextVersion, type Member } from './member.ts';

const sealed = { node: amber, term: t(1), box: 'Ym94', dataKey: 'a2V5', grantToken: 'g' };
const kmsKey = kmsKeyArn.parse(
  'arn:aws:kms:eu-central-1:123456789012:key/0a1b2c3d-0000-4000-8000-0123456789ab',
);
const sealedMember: Member = {
  validator: v,
  node: amber,
  version: 2,
  sealed,
  by: 'role/custodian',
  atMs: 1,
};

test("a member's key must be sealed for its own node and for term 1, or absent", () => {
  const problem = (overrides: object) =>
    member.safeParse({ ...sealedMember, ...overrides }).error?.issues[0]?.message ?? null;
  expect(problem({})).toBe(null);
  expect(problem({ sealed: null })).toBe(null);
  expect(problem({ sealed: null, kmsKey })).toBe(null);
  expect(problem({ kmsKey })).toEqual(wording());
  expect(problem({ sealed: null, kmsKey: 'alias/x' })).toEqual(wording());
  expect(problem({ version: 3 })).toBe(null);
  expect(problem({ sealed: { ...sealed, term: 2 } })).toEqual(wording());
  expect(problem({ node: birch })).toEqual(wording());
  for (const wrong of [
    { version: 0 },
    { node: 'amber' },
    { by: '' },
    { by: 'x'.repeat(301) },
    { atMs: -1 },
    { other: 1 },
    { sealed: undefined },
  ]) {
    expect(member.safeParse({ ...sealedMember, ...wrong }).success).toBe(false);
  }
});
test('a member may sign with a key of either kind, but not without one', () => {
  expect(hasSigningKey(sealedMember)).toBe(true);
  expect(hasSigningKey({ ...sealedMember, sealed: null, kmsKey })).toBe(true);
  expect(hasSigningKey({ ...sealedMember, sealed: null })).toBe(false);
  expect(hasSigningKey(undefined)).toBe(false);
});
test('every change has the next version', () => {
  expect(nextVersion(undefined)).toBe(1);
  expect(nextVersion(sealedMember)).toBe(3);
});
