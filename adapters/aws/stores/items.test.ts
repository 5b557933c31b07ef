import type { AttributeValue } from '@aws-sdk/client-dynamodb';
import { describe, expect, test } from 'vitest';
import * as z from 'zod';
import { BatonError } from '../../../core/errors.ts';
import { Refusal, someSignal, type FakeResponse } from '../../../test/support/chains/wire.ts';
import { tableWith } from '../../../test/support/aws/dynamo-wire.ts';
import { wording } from '../../../test/support/message-matchers.ts';
import {
  fromItem,
  invalid,
  itemKeys,
  putItem,
  readItem,
  readParsed,
  toItem,
  unreachable,
} from './items.ts';

const schema = z.strictObject({ validator: z.string(), term: z.number() });
const stored = { pk: { S: 'x#1' }, validator: { S: 'hub-1' }, term: { N: '2' } };
const malformedItemFix = wording('docs/runbooks/TableUnsafe.md');
const checkTable = wording();
const failures: [string, FakeResponse, string][] = [
  ['a refusal', new Refusal('AccessDeniedException'), 'AccessDeniedException'],
  ['a throttle', new Refusal('ThrottlingException'), 'ThrottlingException'],
  ['silence', new Error('socket hang up'), 'Error'],
];

test('each item has its own key, prefixed with its kind', () => {
  expect({
    lease: itemKeys.lease('hub-1'),
    node: itemKeys.node('hub-1', 'i-1'),
    rest: itemKeys.rest('hub-1', 'i-1'),
    client: itemKeys.client('hub-1', 'i-1'),
    config: itemKeys.config('hub-1'),
    fleet: itemKeys.fleet(),
    pause: itemKeys.pause('hub-1'),
    vault: itemKeys.vault('hub-1'),
    approval: itemKeys.approval('id'),
    approvals: itemKeys.approvals('hub-1'),
    fence: itemKeys.fence('hub-1', 2),
    watch: itemKeys.watch('hub-1', 'home'),
    watcher: itemKeys.watcher('home'),
    history: itemKeys.history('hub-1'),
    suspicions: itemKeys.breaker('suspicions'),
    quarantine: itemKeys.quarantine('hub-1', 'i-1'),
    clearance: itemKeys.breaker('clearance'),
    alertTest: itemKeys.alertTest(),
  }).toEqual({
    lease: 'lease#hub-1',
    node: 'node#hub-1#i-1',
    rest: 'node#hub-1#i-1#table',
    client: 'node#hub-1#i-1#client',
    config: 'config#hub-1',
    fleet: 'fleet',
    pause: 'pause#hub-1',
    vault: 'vault#hub-1',
    approval: 'approval#id',
    approvals: 'approvals#hub-1',
    fence: 'fence#hub-1#2',
    watch: 'watch#hub-1#home',
    watcher: 'watcher#home',
    history: 'history#hub-1',
    suspicions: 'breaker#suspicions',
    quarantine: 'quarantine#hub-1#i-1',
    clearance: 'breaker#clearance',
    alertTest: 'alert-test',
  });
});

test('an undefined field is omitted from the item', () => {
  expect(toItem({ a: 1, b: undefined })).toEqual({ a: { N: '1' } });
});

test('unreachable and invalid are distinct errors, each with a cause and a fix', () => {
  const cause = new Error('why');
  expect(invalid('lease#hub-1', 'no term', cause)).toMatchObject({
    code: 'LeaseInvalid',
    message: 'lease#hub-1: no term',
    fix: malformedItemFix,
    cause,
  });
  expect(unreachable('read fleet', cause)).toMatchObject({
    code: 'LeaseUnreachable',
    message: wording(),
    fix: checkTable,
    cause,
  });
});

describe('an item', () => {
  test('is parsed without its key', () => {
    expect(fromItem(stored, schema, 'x#1', { validator: 'hub-1', term: 2 })).toEqual({
      validator: 'hub-1',
      term: 2,
    });
  });
  test.each<
    [string, Record<string, AttributeValue>, Record<string, unknown>, string[], string | undefined]
  >([
    ['speaks for another', stored, { term: 2, validator: 'hub-2' }, ['x#1', 'hub-2'], undefined],
    [
      'speaks for nobody',
      { term: { N: '2' } },
      { validator: 'hub-1' },
      ['x#1', 'hub-1'],
      undefined,
    ],
    ['does not fit', { ...stored, term: { S: 'two' } }, {}, ['x#1'], 'term'],
    [
      'holds a number that cannot be read',
      { ...stored, term: { N: '9007199254740993.5' } },
      {},
      ['x#1'],
      undefined,
    ],
  ])('that %s is not trusted', (_, item, own, data, field) => {
    const read = (): unknown => fromItem(item, schema, 'x#1', own);
    expect(read).toThrow(BatonError);
    expect(read).toThrow(
      expect.objectContaining({
        code: 'LeaseInvalid',
        message: wording(...data),
        fix: malformedItemFix,
        field,
      }) as Error,
    );
  });
});

describe('a read', () => {
  test('is consistent, of one key, and abortable', async () => {
    const { sent, table } = tableWith({ Item: stored });
    const signal = someSignal();
    expect(await readItem(table, 'x#1', signal)).toEqual(stored);
    expect(sent).toEqual([
      {
        action: 'GetItem',
        input: { TableName: 'baton', Key: { pk: { S: 'x#1' } }, ConsistentRead: true },
        signal,
      },
    ]);
  });
  test('of a missing item returns undefined', async () => {
    expect(await readItem(tableWith({}).table, 'x#1')).toBeUndefined();
    expect(await readParsed(tableWith({}).table, 'x#1', schema)).toBeUndefined();
  });
  test.each(failures)('%s is not mistaken for a missing item', async (_, answer, name) => {
    await expect(readItem(tableWith(answer).table, 'x#1')).rejects.toMatchObject({
      code: 'LeaseUnreachable',
      message: wording('x#1'),
      cause: { name },
    });
  });
  test('is parsed, checked against its key, and abortable', async () => {
    const { sent, table } = tableWith({ Item: stored });
    const signal = someSignal();
    expect(await readParsed(table, 'x#1', schema, signal, { validator: 'hub-1' })).toEqual({
      validator: 'hub-1',
      term: 2,
    });
    expect(sent[0]?.signal).toBe(signal);
    await expect(
      readParsed(table, 'x#1', schema, signal, { validator: 'hub-2' }),
    ).rejects.toMatchObject({ code: 'LeaseInvalid' });
  });
});

describe('a write', () => {
  const value = { validator: 'hub-1', term: 2 };
  const condition = { text: 'attribute_not_exists(#pk) OR #term < :term', values: { ':term': 2 } };
  const refusedWith = (Item?: Record<string, AttributeValue>) =>
    tableWith(new Refusal('ConditionalCheckFailedException', Item ? { Item } : {})).table;
  test('with a condition without values sends none, because DynamoDB rejects an empty map', async () => {
    const { sent, table } = tableWith({});
    await putItem(table, 'x#1', value, { text: 'attribute_not_exists(#pk)', values: {} });
    expect(sent[0]?.input).not.toHaveProperty('ExpressionAttributeValues');
  });
  test('that is refused returns the stored item', async () => {
    const found = { pk: 'x#1', validator: 'hub-1', term: 3 };
    expect(
      await putItem(refusedWith({ ...stored, term: { N: '3' } }), 'x#1', value, condition),
    ).toEqual({ outcome: 'refused', found });
    expect(await putItem(refusedWith(), 'x#1', value, condition)).toEqual({
      outcome: 'refused',
      found: undefined,
    });
  });
  test('that is refused because it happened earlier is done', async () => {
    expect(
      await putItem(refusedWith(stored), 'x#1', { ...value, more: undefined }, condition),
    ).toEqual({ outcome: 'done' });
  });
  test('that is refused by a malformed item is neither done nor refused', async () => {
    const unreadable = { ...stored, term: { N: '9007199254740993.5' } };
    await expect(putItem(refusedWith(unreadable), 'x#1', value, condition)).rejects.toMatchObject({
      code: 'LeaseInvalid',
      message: wording('x#1'),
    });
  });
  test.each(failures)('%s is neither done nor refused', async (_, answer, name) => {
    await expect(putItem(tableWith(answer).table, 'x#1', value, condition)).rejects.toMatchObject({
      code: 'LeaseUnreachable',
      message: wording('x#1'),
      cause: { name },
    });
  });
});
