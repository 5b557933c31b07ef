import { describe, expect, test } from 'vitest';
import { evaluateAccess } from './ask.ts';
import { denied, tables } from './denied/index.ts';
import { toAccessRequest, stacks } from './denied/names.ts';

/** Calls that must be denied, each with the context that a real caller would send. */

describe.each(Object.entries(tables))('%s', (_, table) => {
  test.each(table)('$why', async (denied) => {
    expect(
      (await evaluateAccess(stacks[denied.in ?? 'home'], toAccessRequest(denied))).allowed,
    ).toBe(false);
  });
});

test('every denied call has a distinct description', () => {
  const reasons = denied.map(({ why, in: place = 'home' }) => `${why} ${place}`);
  expect(reasons.filter((reason, index) => reasons.indexOf(reason) !== index)).toEqual([]);
  expect(denied.length).toBeGreaterThan(200);
});

describe('the simulator rejects a meaningless request', () => {
  const who = { role: 'AssessRole' };
  const table = stacks.home.resolved.attribute('LeaseTable', 'Arn');
  test.each([
    ['an unknown action', { who, action: 'dynamodb:GetItems', resource: table }, 'invalid.action'],
    [
      'a context key that the action does not support',
      { who, action: 'dynamodb:Scan', resource: table, context: { 'dynamodb:LeadingKeys': ['a'] } },
      'means nothing',
    ],
    [
      'a resource of another kind',
      { who, action: 'dynamodb:GetItem', resource: 'arn:aws:sns:us-east-1:123456789012:a' },
      'no.resource.types',
    ],
    [
      'an encryption context where there is none',
      {
        who,
        action: 'sns:Publish',
        resource: 'arn:aws:sns:us-east-1:123456789012:a',
        context: { 'kms:EncryptionContext:validator': 'a' },
      },
      'takes no encryption context',
    ],
    [
      'an unknown role',
      { who: { role: 'NoRole' }, action: 'dynamodb:GetItem', resource: table },
      'there is no role NoRole',
    ],
    [
      'an unknown policy',
      { who: { policy: 'NoPolicy', name: 'a' }, action: 'dynamodb:GetItem', resource: table },
      'there is no policy NoPolicy',
    ],
  ])('%s', async (_, request, reason) => {
    await expect(evaluateAccess(stacks.home, request)).rejects.toThrow(reason);
  });
});
