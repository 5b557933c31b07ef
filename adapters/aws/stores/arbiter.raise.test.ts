import { describe, expect, test } from 'vitest';
import { at, attempt, v } from '../../../test/support/core.ts';
import { expectUnknown } from '../../../test/support/aws/failure.ts';
import { conditionFailed, tableWith } from '../../../test/support/aws/dynamo-wire.ts';
import { someSignal, type FakeResponse } from '../../../test/support/chains/wire.ts';
import { ArbiterStore, compileClosing } from './arbiter.ts';
import { toItem } from './items.ts';

const pk = 'arbiter#hub-1#0xabvote';
const raising = {
  validator: v,
  lane: '0xabvote',
  attempt: attempt('raise'),
  version: 2,
  watermark: at(20, 0, 3),
};
const item = { ...raising, phase: 'open', claimed: null, version: 3 };

const storeWith = (response: FakeResponse) => {
  const { sent, table } = tableWith(response);
  return { sent, signal: someSignal(), store: new ArbiterStore(table) };
};

describe('raising the watermark', () => {
  test('clears the claim of an open arbiter at the version that was read', async () => {
    const { sent, signal, store } = storeWith({ Attributes: toItem({ pk, ...item }) });
    expect(await store.raise(raising, signal)).toEqual({ outcome: 'done', item, earlier: false });
    const input = {
      TableName: 'baton',
      Key: toItem({ pk }),
      UpdateExpression:
        'SET #watermark = :watermark, #claimed = :claimed, #attempt = :attempt ADD #version :one',
      ConditionExpression: '#phase = :open AND #version = :seen',
      ExpressionAttributeNames: {
        '#watermark': 'watermark',
        '#claimed': 'claimed',
        '#attempt': 'attempt',
        '#version': 'version',
        '#phase': 'phase',
      },
      ExpressionAttributeValues: toItem({
        ':watermark': at(20, 0, 3),
        ':claimed': null,
        ':attempt': 'raise',
        ':one': 1,
        ':open': 'open',
        ':seen': 2,
      }),
      ReturnValues: 'ALL_NEW',
      ReturnValuesOnConditionCheckFailure: 'ALL_OLD',
    };
    expect(sent).toEqual([{ action: 'UpdateItem', input, signal }]);
  });
  test('is refused after another write, which it returns', async () => {
    const found = { ...item, attempt: 'other' };
    const { store } = storeWith(conditionFailed({ pk, ...found }));
    expect(await store.raise(raising)).toEqual({ outcome: 'refused', found });
  });
  test('has an unknown outcome without a response', async () => {
    const cause = new Error('socket hang up');
    expect(await storeWith(cause).store.raise(raising)).toEqual({ outcome: 'unknown', cause });
  });
  test('sends no watermark that could not be read back', async () => {
    const { sent, store } = storeWith({});
    await expectUnknown(store.raise({ ...raising, watermark: at(20, -1, 3) }), {
      code: 'LeaseInvalid',
    });
    expect(sent).toEqual([]);
  });
});

test('closing is one write without unused attribute names, which DynamoDB rejects', async () => {
  const { sent, signal, store } = storeWith(conditionFailed());
  const closing = { validator: v, attempt: attempt('close') };
  await store.close(closing, signal);
  const input = {
    ...compileClosing(closing, 'baton'),
    ExpressionAttributeNames: { '#phase': 'phase', '#attempt': 'attempt', '#version': 'version' },
  };
  expect(sent).toEqual([{ action: 'UpdateItem', input, signal }]);
});
