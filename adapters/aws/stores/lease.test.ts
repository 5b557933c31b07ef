import { ConditionalCheckFailedException, type DynamoDBClient } from '@aws-sdk/client-dynamodb';
import { describe, expect, test } from 'vitest';
import {
  enrol,
  reinstate,
  release,
  settle,
  takeTerm,
  type Lease,
  type LeaseWrite,
  type Phase,
} from '../../../core/safety/lease.ts';
import {
  amber,
  attempt,
  birch,
  fencing,
  makeLease,
  proof,
  run,
  t,
  v,
} from '../../../test/support/core.ts';
import { expectRejection } from '../../../test/support/aws/failure.ts';
import { Refusal, someSignal, type FakeResponse } from '../../../test/support/chains/wire.ts';
import { tableWith } from '../../../test/support/aws/dynamo-wire.ts';
import { captureFailures } from '../../../test/support/failure-log.ts';
import { Approvals } from './approvals.ts';
import { toItem } from './items.ts';
import { compileWrite, LeaseStore } from './lease.ts';
import { createRecords } from './records.ts';

const takeFrom = (phase: Phase): LeaseWrite =>
  takeTerm(makeLease({ phase }), { claim: run('one'), candidate: birch, attempt: attempt('a') });

describe('one transition', () => {
  test('is one UpdateItem with its whole condition, its attempt and the version', () => {
    const write = release(
      { validator: v, term: t(2), claim: run('one') },
      { candidate: birch, attempt: attempt('one/Release/2') },
    );
    expect(compileWrite(write, 'baton')).toEqual({
      TableName: 'baton',
      Key: { pk: { S: 'lease#hub-1' } },
      UpdateExpression:
        'SET #phase = :phase, #holder = :holder, #releasedTerm = :releasedTerm, #validator = :validator, #attempt = :attempt ADD #version :one',
      ConditionExpression: '#term = :seenTerm AND #phase IN (:phase0) AND #claim = :ours',
      ExpressionAttributeNames: {
        '#phase': 'phase',
        '#holder': 'holder',
        '#releasedTerm': 'releasedTerm',
        '#validator': 'validator',
        '#attempt': 'attempt',
        '#version': 'version',
        '#term': 'term',
        '#claim': 'claim',
      },
      ExpressionAttributeValues: {
        ':phase': { S: 'RELEASED' },
        ':holder': { S: birch },
        ':releasedTerm': { N: '2' },
        ':validator': { S: 'hub-1' },
        ':attempt': { S: 'one/Release/2' },
        ':seenTerm': { N: '2' },
        ':phase0': { S: 'FENCED' },
        ':ours': { S: 'one' },
        ':one': { N: '1' },
      },
      ReturnValues: 'ALL_NEW',
      ReturnValuesOnConditionCheckFailure: 'ALL_OLD',
    });
  });
  test('that enrols requires a missing item', () => {
    const write = enrol({
      validator: v,
      holder: amber,
      evidence: proof({ kind: 'attested', term: t(1) }),
      attempt: attempt('e'),
    });
    expect(compileWrite(write, 'baton')).toMatchObject({
      ConditionExpression: 'attribute_not_exists(#pk)',
      ExpressionAttributeNames: { '#pk': 'pk', '#term': 'term', '#evidence': 'evidence' },
    });
  });
  test('that takes a term requires no claim, and removes the old proof and key', () => {
    const compiled = compileWrite(
      takeTerm(makeLease(), { claim: run('one'), candidate: birch, attempt: attempt('a') }),
      'baton',
    );
    expect(compiled).toMatchObject({
      ConditionExpression: '#term = :seenTerm AND #phase IN (:phase0)',
      UpdateExpression: expect.stringMatching(
        / REMOVE #evidence, #sealed ADD #version :one$/,
      ) as string,
      ExpressionAttributeNames: { '#evidence': 'evidence', '#sealed': 'sealed', '#claim': 'claim' },
    });
    expect(compiled.ExpressionAttributeValues).not.toHaveProperty(':ours');
    const { ExpressionAttributeNames: names } = compileWrite(
      { ...takeFrom('HELD'), set: {} },
      'baton',
    );
    expect(names).not.toHaveProperty('#claim');
  });
  test('may start from several phases, and writes no undefined field', () => {
    const write = reinstate(
      { validator: v, term: t(2), claim: run('one') },
      { holder: amber, attempt: attempt('i') },
    );
    const compiled = compileWrite({ ...write, set: { ...write.set, sealed: undefined } }, 'baton');
    expect(compiled).toMatchObject({
      ConditionExpression: '#term = :seenTerm AND #phase IN (:phase0, :phase1) AND #claim = :ours',
      ExpressionAttributeValues: {
        ':phase0': { S: 'FENCING' },
        ':phase1': { S: 'FENCED' },
        ':ours': { S: 'one' },
      },
    });
    expect(compiled.UpdateExpression).not.toContain('#sealed');
  });
  test('is sent once, and a response without an item is unknown', async () => {
    const { table, sent } = tableWith({});
    const write = takeTerm(makeLease(), {
      claim: run('one'),
      candidate: birch,
      attempt: attempt('a'),
    });
    expect((await new LeaseStore(table).write(write)).outcome).toBe('unknown');
    expect(sent.map(({ action }) => action)).toEqual(['UpdateItem']);
  });
});

describe('the outcome of a write', () => {
  const settling = settle(
    { validator: v, term: t(2), claim: run('one') },
    { attempt: attempt('one/Settle/2') },
  );
  const stored = (options: Partial<Lease> = {}) =>
    toItem({ pk: 'lease#hub-1', ...fencing(options) });
  const storeWith = (answer: FakeResponse) => {
    const { sent, table } = tableWith(answer);
    return { sent, store: new LeaseStore(table) };
  };
  const refusal = (options?: Partial<Lease>): FakeResponse =>
    new Refusal('ConditionalCheckFailedException', options ? { Item: stored(options) } : {});

  test('is done when the table returns the new item, and the request is abortable', async () => {
    const { sent, store } = storeWith({ Attributes: stored({ phase: 'HELD' }) });
    const signal = someSignal();
    expect(await store.write(settling, signal)).toEqual({
      outcome: 'done',
      lease: fencing({ phase: 'HELD' }),
      earlier: false,
    });
    expect(await store.mustWrite(settling, signal)).toEqual(fencing({ phase: 'HELD' }));
    expect(sent.map(({ action, signal: passed }) => [action, passed])).toEqual([
      ['UpdateItem', signal],
      ['UpdateItem', signal],
    ]);
  });
  test("is done earlier when the item has this attempt's id", async () => {
    const { store } = storeWith(refusal({ phase: 'HELD', attempt: settling.attempt }));
    expect(await store.write(settling)).toEqual({
      outcome: 'done',
      lease: fencing({ phase: 'HELD', attempt: settling.attempt }),
      earlier: true,
    });
  });
  test('is refused, with the stored item, when that has another attempt or is missing', async () => {
    const other = storeWith(refusal({ term: t(3), claim: run('two') })).store;
    expect(await other.write(settling)).toEqual({
      outcome: 'refused',
      found: fencing({ term: t(3), claim: run('two') }),
    });
    await expectRejection(other.mustWrite(settling), {
      code: 'StaleTerm',
      fix: 'baton status hub-1',
    });
    const none = storeWith(refusal()).store;
    expect(await none.write(settling)).toEqual({ outcome: 'refused', found: undefined });
    await expectRejection(none.mustWrite(settling), { code: 'StaleTerm' });
  });
  test.each<[string, FakeResponse, object]>([
    ['no item', {}, { name: 'Error' }],
    ['a throttle', new Refusal('ThrottlingException'), { name: 'ThrottlingException' }],
    [
      'a conflict of Regions',
      new Refusal('ReplicatedWriteConflictException'),
      { name: 'ReplicatedWriteConflictException' },
    ],
    ['silence', new Error('socket hang up'), { message: 'socket hang up' }],
  ])('%s is unknown, never a refusal', async (_, answer, cause) => {
    const { store } = storeWith(answer);
    expect(await store.write(settling)).toMatchObject({ outcome: 'unknown', cause });
    await expectRejection(store.mustWrite(settling), { code: 'LeaseUnreachable', cause });
  });
  test.each<[string, FakeResponse]>([
    ['the lease of another validator', { Attributes: { ...stored(), validator: { S: 'hub-2' } } }],
    [
      'a refusal by the lease of another validator',
      new Refusal('ConditionalCheckFailedException', {
        Item: { ...stored(), validator: { S: 'hub-2' } },
      }),
    ],
  ])('%s is not trusted', async (_, answer) => {
    const { store } = storeWith(answer);
    const cause = { code: 'LeaseInvalid' };
    expect(await store.write(settling)).toMatchObject({ outcome: 'unknown', cause });
    await expectRejection(store.mustWrite(settling), cause);
  });
  test('a read is checked against its key, and is abortable', async () => {
    const { sent, store } = storeWith({ Item: stored() });
    const signal = someSignal();
    expect(await store.read(v, signal)).toEqual(fencing());
    expect(sent[0]?.signal).toBe(signal);
    await expect(
      storeWith({ Item: { ...stored(), validator: { S: 'hub-2' } } }).store.read(v),
    ).rejects.toMatchObject({ code: 'LeaseInvalid' });
  });
});

test('a peek is eventually consistent, and is still checked against its key', async () => {
  const { table, sent } = tableWith({});
  expect(await new LeaseStore(table).peek(v)).toBeUndefined();
  expect(sent).toEqual([
    {
      action: 'GetItem',
      input: { TableName: 'baton', Key: { pk: { S: 'lease#hub-1' } }, ConsistentRead: false },
    },
  ]);
  const item = { ...toItem({ ...fencing() }), pk: { S: 'lease#hub-1' } };
  const other = tableWith({ Item: { ...item, validator: { S: 'hub-2' } } }).table;
  await expect(new LeaseStore(other).peek(v)).rejects.toMatchObject({
    code: 'LeaseInvalid',
  });
});

test('every read is a consistent GetItem of one key', async () => {
  const { table, sent } = tableWith({});
  const [records, approvals] = [createRecords(table), new Approvals(table)];
  const reads = [
    new LeaseStore(table).read(v),
    records.readReport(v, amber),
    records.readConfig(v),
    records.readFleet(),
    records.readPause(v),
    records.readVault(v),
    records.readFenceIntent(v, t(2)),
    records.readWatch(v, 'home'),
    records.readWatcher('home'),
    records.readHistory(v),
    approvals.read('a'.repeat(32)),
    approvals.findOpen(v),
  ];
  await Promise.all(reads);
  expect(sent.map(({ action }) => action)).toEqual(reads.map(() => 'GetItem'));
  expect(sent.map(({ input }) => input['ConsistentRead'])).toEqual(reads.map(() => true));
});

describe('a wake-up signal to the guards', () => {
  test('sets a single field of an existing lease', async () => {
    const { table, sent } = tableWith({});
    expect(await new LeaseStore(table).sendWakeSignal(v, 'ab')).toBe(true);
    expect(sent.map(({ input }) => input)).toEqual([
      {
        TableName: 'baton',
        Key: { pk: { S: 'lease#hub-1' } },
        UpdateExpression: 'SET #call = :call',
        ConditionExpression: 'attribute_exists(#pk)',
        ExpressionAttributeNames: { '#call': 'call', '#pk': 'pk' },
        ExpressionAttributeValues: { ':call': { S: 'ab' } },
      },
    ]);
  });
  test('that fails returns false, and logs the cause unless there is no lease', async () => {
    const outage = new Error('down');
    const noLease = new ConditionalCheckFailedException({ message: 'absent', $metadata: {} });
    const failures = captureFailures();
    for (const error of [outage, noLease]) {
      const client = { send: () => Promise.reject(error) } as unknown as DynamoDBClient;
      expect(await new LeaseStore({ client, table: 'baton' }).sendWakeSignal(v, 'ab')).toBe(false);
    }
    expect(failures).toMatchObject([{ error: 'Error: down' }]);
    expect(failures[0]?.action).toContain(v);
  });
});
