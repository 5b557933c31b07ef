import { DynamoDBClient, PutItemCommand } from '@aws-sdk/client-dynamodb';
import { unmarshall } from '@aws-sdk/util-dynamodb';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { release } from '../../../core/safety/lease.ts';
import type { NodeReport } from '../../../core/safety/report.ts';
import { localCredentials, startDynamo, type LocalDynamo } from '../../../local/dynamo.ts';
import {
  alex,
  amber,
  birch,
  fencing,
  makeApproval,
  makeReport,
  run,
  t,
  v,
} from '../../../test/support/core.ts';
import { Approvals } from './approvals.ts';
import { itemKeys, readItem, toItem, type Table } from './items.ts';
import { LeaseStore } from './lease.ts';
import { createRecords, type Records } from './records.ts';
import { RelayLog } from './relay-log.ts';
import { SlackThreads } from './slack-threads.ts';

/**
 * A table that a newer build has also written to. Fields that this build does not know are
 * preserved.
 */

let dynamo: LocalDynamo;
let table: Table;
beforeAll(async () => {
  dynamo = await startDynamo();
  table = {
    client: new DynamoDBClient({ ...localCredentials, endpoint: dynamo.endpoint }),
    table: 'baton',
  };
});
afterAll(async () => {
  table.client.destroy();
  await dynamo.close();
});

const newer = { colour: 'red', needs: [] };
const put = async (pk: string, item: object): Promise<void> => {
  await table.client.send(
    new PutItemCommand({ TableName: 'baton', Item: toItem({ ...newer, ...item, pk }) }),
  );
};
const stored = async (pk: string): Promise<Record<string, unknown>> =>
  unmarshall((await readItem(table, pk)) ?? {});

const writer = 'a'.repeat(32);
const clear = { through: 1, by: alex, reason: 'Looked.', atMs: 1 };
const suspicion = {
  number: 1,
  kind: 'slashed',
  validator: v,
  what: 'It was slashed.',
  by: 'Watch',
  atMs: 1,
};
const ended = { by: alex, reason: 'Looked.', atMs: 2 };
const planned = {
  execution: run('one'),
  to: birch,
  notBeforeMs: 1,
  notAfterMs: 2,
  by: alex,
  reason: 'Kernel.',
};

describe('fields of a newer build are preserved when this build', () => {
  test.each<[string, string, object, (records: Records) => Promise<unknown>, object]>([
    [
      'leaves word in a report',
      itemKeys.node(v, amber),
      makeReport({
        writer,
        sequence: 3,
        relinquished: { term: t(1), watermark: null, size: 1 } as NodeReport['relinquished'],
      }),
      async (records) =>
        records.markRival((await records.readReport(v, amber)) as NodeReport, 'b'.repeat(32)),
      { rival: 'b'.repeat(32), relinquished: { term: 1, watermark: null, size: 1 } },
    ],
    [
      'adds a validator',
      itemKeys.fleet(),
      { validators: [v] },
      (records) => records.writeFleet([v, 'hub-2' as typeof v]),
      { validators: [v, 'hub-2'] },
    ],
    [
      'notes a failover',
      itemKeys.history(v),
      { failovers: [{ execution: 'one', atMs: 1, size: 1 }] },
      (records) => records.addHistory(v, { execution: 'two', atMs: 2 }),
      {
        failovers: [
          { execution: 'two', atMs: 2 },
          { execution: 'one', atMs: 1, size: 1 },
        ],
      },
    ],
    [
      'suspects',
      itemKeys.breaker('suspicions'),
      { last: 1, found: [{ ...suspicion, size: 1 }] },
      (records) =>
        records.suspect({
          kind: 'two-signers',
          validator: v,
          what: 'Two sign.',
          by: 'Watch',
          atMs: 2,
        }),
      {
        last: 2,
        found: [
          { ...suspicion, size: 1 },
          { number: 2, kind: 'two-signers', validator: v, what: 'Two sign.', by: 'Watch', atMs: 2 },
        ],
      },
    ],
    [
      'clears the breaker',
      itemKeys.breaker('clearance'),
      { through: 1, history: [{ ...clear, size: 1 }] },
      async (records) =>
        records.clearBreaker(await records.readBreaker(), { ...clear, through: 2 }),
      {
        through: 2,
        history: [
          { ...clear, size: 1 },
          { ...clear, through: 2 },
        ],
      },
    ],
    [
      'ends a quarantine',
      itemKeys.quarantine(v, amber),
      { term: 2, kind: 'stopped', atMs: 1 },
      async (records) => {
        const found = await records.readQuarantine(v, amber);
        return found && records.writeQuarantine(v, amber, { ...found, ended });
      },
      { ended },
    ],
    [
      'calls a planned move off',
      itemKeys.planned(v),
      planned,
      async (records) => {
        const found = await records.readPlanned(v);
        return found && records.writePlanned(v, { ...found, cancelledBy: alex }, found.execution);
      },
      { cancelledBy: alex },
    ],
  ])('%s', async (_, pk, item, change, changed) => {
    await put(pk, item);
    await change(createRecords(table));
    expect(await stored(pk)).toEqual({ pk, ...newer, ...item, ...changed });
  });

  test('records a decision', async () => {
    const record = makeApproval({
      quorum: 3,
      decisions: [{ by: `${alex}1`, answer: 'approve', atMs: 1, size: 1 } as never],
    });
    await put(itemKeys.approval(record.id), record);
    const given = { by: alex, answer: 'approve', atMs: 2 } as const;
    await new Approvals(table).decide(record.id, given);
    expect(await stored(itemKeys.approval(record.id))).toMatchObject({
      ...newer,
      version: 2,
      decisions: [...record.decisions, given],
    });
  });

  test('records Slack messages and alert deliveries', async () => {
    await put(itemKeys.slack('one'), { messages: [], said: [], version: 1, attempt: 'x' });
    await new SlackThreads({ table, randomHex: (bytes) => 'c'.repeat(2 * bytes) }).claim(
      'one',
      'begun',
    );
    expect(await stored(itemKeys.slack('one'))).toMatchObject({ ...newer, said: ['begun'] });
    await put(itemKeys.relay(), { version: 1, messages: [{ id: 'm', taken: ['a'], size: 1 }] });
    await new RelayLog(table).note({ id: 'm' }, ['b']);
    expect(await stored(itemKeys.relay())).toMatchObject({
      ...newer,
      messages: [{ id: 'm', taken: ['a', 'b'], size: 1 }],
    });
  });
});

test('a new record inherits nothing from the one that it replaces', async () => {
  await put(itemKeys.planned(v), planned);
  const records = createRecords(table);
  await records.writePlanned(
    v,
    { ...(planned as never as Parameters<Records['writePlanned']>[1]), execution: run('two') },
    run('one'),
  );
  expect(await stored(itemKeys.planned(v))).not.toHaveProperty('colour');
});

test('a guard keeps running on a lease with an unknown field, and no report field leaks into the lease', async () => {
  await put(itemKeys.lease(v), fencing({ phase: 'FENCED' }));
  const leases = new LeaseStore(table);
  const before = await leases.read(v);
  expect(JSON.parse(JSON.stringify(before))).toEqual(fencing({ phase: 'FENCED' }));
  await put(
    itemKeys.node(v, amber),
    makeReport({
      relinquished: { term: t(2), watermark: { kind: 'slot', slot: 5, size: 1 } as never },
    }),
  );
  const relinquished = (await createRecords(table).readReport(v, amber))?.relinquished;
  const watermark = relinquished?.watermark ?? undefined;
  const claim = { validator: v, term: t(2), claim: run('one') };
  await leases.mustWrite(
    release(claim, {
      candidate: birch,
      attempt: 'one/Release' as never,
      ...(watermark ? { watermark } : {}),
    }),
  );
  expect(await stored(itemKeys.lease(v))).toMatchObject({
    ...newer,
    phase: 'RELEASED',
    watermark: { kind: 'slot', slot: 5 },
  });
  expect((await stored(itemKeys.lease(v)))['watermark']).toEqual({ kind: 'slot', slot: 5 });
});
