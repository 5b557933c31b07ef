import { describe, expect, test } from 'vitest';
import { hashJson } from '../../../core/canonical.ts';
import { v } from '../../../test/support/core.ts';
import { get, stored } from '../../../test/support/aws/dynamo-requests.ts';
import { tableWith } from '../../../test/support/aws/dynamo-wire.ts';
import { Refusal, type FakeResponse } from '../../../test/support/chains/wire.ts';
import { wording } from '../../../test/support/message-matchers.ts';
import { toItem } from './items.ts';
import { KeyClaims } from './key-claims.ts';

const setUp = (...responses: FakeResponse[]) => {
  const { sent, table } = tableWith(
    (_, index) => responses[index] ?? new Error('no response left'),
  );
  return { sent, records: new KeyClaims(table) };
};

describe('a claim', () => {
  const pk = `config##key#${hashJson('key')}`;
  const claim = { validator: v, attempt: 'new' };

  test.each([claim, { ...claim, validator: null }, { ...claim, dropped: true }])(
    'is found by the hash of its key: %j',
    async (found) => {
      const { sent, records } = setUp(stored(pk, found));
      expect(await records.read('key')).toEqual(found);
      expect(sent).toEqual([get(pk)]);
    },
  );
});

describe('listing the validators', () => {
  const page = (...names: string[]) => ({
    Items: names.map((name) => toItem({ pk: `config#${name}` })),
  });

  test('scans only item names, and continues past an empty page', async () => {
    const first = toItem({ pk: 'fleet' });
    const second = toItem({ pk: 'bell' });
    const { sent, records } = setUp(
      { ...page(v), LastEvaluatedKey: first },
      { ...page(), LastEvaluatedKey: second },
      page('hub-2'),
    );
    expect(await records.listValidators()).toEqual([v, 'hub-2']);
    expect(sent).toEqual(
      [undefined, first, second].map((start) => ({
        action: 'Scan',
        input: {
          TableName: 'baton',
          ConsistentRead: true,
          Select: 'SPECIFIC_ATTRIBUTES',
          ProjectionExpression: '#pk',
          FilterExpression: 'begins_with(#pk, :prefix)',
          ExpressionAttributeNames: { '#pk': 'pk' },
          ExpressionAttributeValues: { ':prefix': { S: 'config#' } },
          ExclusiveStartKey: start,
        },
      })),
    );
  });
  test.each([
    ['other items with the prefix', page('hub-1#before', '#drains')],
    ['throwaway validators', page('baton-self-test-1-ab')],
    ['a response without items', {}],
  ])('skips %s', async (_, response) => {
    expect(await setUp(response).records.listValidators()).toEqual([]);
  });
  test.each([
    ['AccessDeniedException', 'AccessDenied', ['dynamodb:Scan']],
    ['ThrottlingException', undefined, []],
  ])('explains %s', async (name, reason, data) => {
    await expect(setUp(new Refusal(name)).records.listValidators()).rejects.toMatchObject({
      code: 'LeaseUnreachable',
      reason,
      message: wording(...data),
      fix: wording(),
      cause: { name },
    });
  });
});
