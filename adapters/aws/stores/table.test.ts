import { DynamoDBClient } from '@aws-sdk/client-dynamodb';
import { describe, expect, test } from 'vitest';
import { adoption } from '../../../core/safety/table-identity.ts';
import { durationMs, monotonicMs } from '../../../core/safety/time.ts';
import { conditionFailed, getPuts, tableWith } from '../../../test/support/aws/dynamo-wire.ts';
import { captureFailures } from '../../../test/support/failure-log.ts';
import { VirtualClock } from '../../../test/support/virtual-clock.ts';
import {
  Refusal,
  someSignal,
  createWire,
  type FakeResponse,
} from '../../../test/support/chains/wire.ts';
import { wording } from '../../../test/support/message-matchers.ts';
import { toItem } from './items.ts';
import { TableCheck, describeRestore } from './table.ts';

const checkWith = (answer: FakeResponse) => {
  const { sent, options } = createWire(() => answer);
  return { sent, check: new TableCheck({ client: new DynamoDBClient(options), table: 'baton' }) };
};
const described = (options: Record<string, unknown> = {}): FakeResponse => ({
  Table: { TableName: 'baton', ...options },
});
const replicas = { Replicas: [{ RegionName: 'eu-west-1' }, { RegionName: 'us-west-2' }] };

test('the table itself is described, and the request is abortable', async () => {
  const { sent, check } = checkWith(described());
  const signal = someSignal();
  expect(await check.safety(signal)).toEqual({
    state: 'safe',
    sentence: wording(),
  });
  expect(sent).toEqual([{ action: 'DescribeTable', input: { TableName: 'baton' }, signal }]);
});

test.each<[string, Record<string, unknown>]>([
  ['no replicas', { Replicas: [] }],
  ['no replicas, of the present version', { GlobalTableVersion: '2019.11.21' }],
  ['no replicas, not strongly consistent', { MultiRegionConsistency: 'EVENTUAL' }],
])('with %s it is safe', async (_, options) => {
  expect(await checkWith(described(options)).check.safety()).toEqual({
    state: 'safe',
    sentence: wording(),
  });
});

test.each<[string, Record<string, unknown>]>([
  ['replicas', replicas],
  [
    'one replica and a witness',
    {
      Replicas: [{ RegionName: 'eu-west-1' }],
      GlobalTableWitnesses: [{ RegionName: 'us-west-2' }],
    },
  ],
])('strongly consistent over %s it is safe', async (_, options) => {
  expect(
    await checkWith(described({ ...options, MultiRegionConsistency: 'STRONG' })).check.safety(),
  ).toEqual({
    state: 'safe',
    sentence: wording(),
  });
});

test.each<[string, Record<string, unknown>, string[]]>([
  ['replicas', replicas, ['eu-west-1', 'us-west-2']],
  [
    'replicas where the last writer wins',
    { ...replicas, MultiRegionConsistency: 'EVENTUAL' },
    ['eu-west-1', 'us-west-2'],
  ],
  [
    'replicas of a consistency that is not known yet',
    { ...replicas, MultiRegionConsistency: 'NEW' },
    ['eu-west-1', 'us-west-2'],
  ],
  ['a replica without a name', { Replicas: [{}] }, []],
  ['replicas of the legacy kind, which are not shown', { GlobalTableVersion: '2017.11.29' }, []],
])('with %s it is not a safe lock', async (_, options, data) => {
  expect(await checkWith(described(options)).check.safety()).toEqual({
    state: 'unsafe',
    sentence: wording(...data),
  });
});

test.each<[string, FakeResponse, string]>([
  ['refused', new Refusal('AccessDeniedException'), 'AccessDeniedException'],
  ['lost', new Error('socket hang up'), 'Error'],
  ['empty', {}, 'ZodError'],
  ['of no table', { Table: {} }, 'ZodError'],
])('a response that is %s gives an unknown state', async (_, answer, name) => {
  expect(await checkWith(answer).check.safety()).toEqual({
    state: 'unknown',
    sentence: wording('DescribeTable', name),
  });
});

describe("the table's identity", () => {
  const restore = {
    RestoreSummary: {
      SourceTableArn: 'arn:aws:dynamodb:us-east-1:1:table/old',
      RestoreDateTime: 1,
      RestoreInProgress: false,
    },
  };
  const facts = { id: 'id-1', restored: null };
  test('is its id and its restore source', async () => {
    expect(await checkWith(described({ TableId: 'id-1' })).check.identity()).toEqual(facts);
    expect(await checkWith(described({ TableId: 'id-2', ...restore })).check.identity()).toEqual({
      id: 'id-2',
      restored: { from: 'arn:aws:dynamodb:us-east-1:1:table/old', atMs: 1_000 },
    });
  });
  test.each<[string, FakeResponse]>([
    ['refused', new Refusal('AccessDeniedException')],
    ['lost', new Error('socket hang up')],
    ['without an id', described()],
  ])('is unknown after a response that is %s', async (_, answer) => {
    expect(await checkWith(answer).check.identity()).toBe(null);
  });
  test('is cached for 30 s, and for two minutes while DynamoDB does not respond', async () => {
    const clock = new VirtualClock();
    let answer = described({ TableId: 'id-1' });
    const { sent, options } = createWire(() => answer);
    const check = new TableCheck({ client: new DynamoDBClient(options), table: 'baton' }, clock);
    const after = async (lengthMs: number): Promise<string | undefined> => {
      await clock.run(clock.sleep(durationMs(lengthMs)));
      return (await check.identity())?.id;
    };
    expect([await after(0), await after(29_000), sent.length]).toEqual(['id-1', 'id-1', 1]);
    answer = new Refusal('ThrottlingException');
    expect([await after(1_000), await after(89_000), await after(2_000)]).toEqual([
      'id-1',
      'id-1',
      undefined,
    ]);
    answer = described({ TableId: 'id-2' });
    expect(await after(0)).toBe('id-2');
  });
  test('a restored table is unsafe until exactly this table has been adopted', async () => {
    const safety = async (item: Record<string, unknown> | undefined) => {
      const table = described({ TableId: 'id-2', ...restore });
      const { options } = createWire(({ action }) =>
        action === 'DescribeTable' ? table : item ? { Item: toItem({ pk: 'table', ...item }) } : {},
      );
      return new TableCheck({ client: new DynamoDBClient(options), table: 'baton' }).safety();
    };
    const adopted = { table: 'id-2', validators: ['hub-1'], without: [], by: 'me', atMs: 1 };
    const unsafe = {
      state: 'unsafe',
      sentence: wording('old', '1970-01-01 00:00:01'),
      next: 'baton adopt-table validators.yaml',
    };
    expect(await safety(undefined)).toEqual(unsafe);
    expect(await safety({ ...adopted, table: 'id-1' })).toEqual(unsafe);
    expect(await safety(adopted)).toEqual({
      state: 'safe',
      sentence: wording(),
    });
  });
});

test.each([
  [['us-east-1'], 'safe'],
  [['us-east-1', 'eu-west-1'], 'unsafe'],
  [['eu-west-1'], 'unsafe'],
])('a table in us-east-1 that lists the replicas %j is %s', async (regions, state) => {
  const TableArn = 'arn:aws:dynamodb:us-east-1:123456789012:table/baton';
  const Replicas = regions.map((RegionName) => ({ RegionName }));
  expect(await checkWith(described({ TableArn, Replicas })).check.safety()).toMatchObject({
    state,
  });
});

test('the facts of a table include when it was created', async () => {
  const { check } = checkWith(described({ TableId: 'id', CreationDateTime: 1_700_000_000 }));
  expect(await check.identity()).toMatchObject({ createdMs: 1_700_000_000_000 });
});

test('a restore may name neither its source nor its time', async () => {
  const { check } = checkWith(described({ TableId: 'id', RestoreSummary: {} }));
  const restored = { from: null, atMs: 0 };
  expect(await check.identity()).toEqual({ id: 'id', restored });
  expect(describeRestore(restored)).toEqual(wording());
});

test('a source that is not an ARN is shown whole', () => {
  expect(describeRestore({ from: 'old', atMs: 0 })).toEqual(wording(' old '));
});

test('adoption is not offered for a restored table that cannot serve as a lock', async () => {
  const RestoreSummary = { RestoreDateTime: 1, RestoreInProgress: false };
  const { check } = checkWith(described({ TableId: 'id', RestoreSummary, ...replicas }));
  expect(await check.safety()).toEqual({
    state: 'unsafe',
    sentence: wording(),
  });
});

test.each(['safety', 'identity'] as const)('a failed query of its %s is logged', async (query) => {
  const failures = captureFailures();
  await checkWith(new Error('socket hang up')).check[query]();
  expect(failures).toEqual([{ action: wording(), error: 'Error: socket hang up' }]);
});

test.each([
  [29_999, 1, 'id'],
  [30_000, 2, 'id'],
  [119_999, 2, 'id'],
  [120_000, 2, undefined],
])(
  '%i ms into an outage, there have been %i queries and the id is %s',
  async (ageMs, queries, id) => {
    const { sent, table } = tableWith((_, index) =>
      index === 0 ? described({ TableId: 'id' }) : new Error('socket hang up'),
    );
    let nowMs = 5;
    const check = new TableCheck(table, { monotonicMs: () => monotonicMs(nowMs) });
    await check.identity();
    nowMs += ageMs;
    expect([(await check.identity())?.id, sent.length]).toEqual([id, queries]);
  },
);

describe('an adoption', () => {
  const buildAdoption = (by: string, atMs: number) =>
    adoption.parse({ table: 'id', validators: ['hub-1'], without: [], by, atMs });
  test('requires that there is none, or the one that was read', async () => {
    const { sent, check } = checkWith({});
    const first = buildAdoption('alex', 1);
    const second = buildAdoption('sam', 2);
    expect(await check.adopt(first, undefined)).toBe(true);
    expect(await check.adopt(second, first)).toBe(true);
    expect(getPuts(sent)).toMatchObject([
      { Item: toItem({ pk: 'table', ...first }), ConditionExpression: 'attribute_not_exists(#pk)' },
      {
        Item: toItem({ pk: 'table', ...second }),
        ConditionExpression: '#atMs = :before AND #by = :by',
        ExpressionAttributeValues: toItem({ ':before': 1, ':by': 'alex' }),
      },
    ]);
  });
  test('fails if another came first', async () => {
    const { check } = checkWith(conditionFailed({ pk: 'table', ...buildAdoption('alex', 1) }));
    expect(await check.adopt(buildAdoption('sam', 2), undefined)).toBe(false);
  });
});
