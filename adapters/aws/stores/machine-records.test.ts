import { describe, expect, test } from 'vitest';
import { amber, makeConfig, run, t, v, withOneNode } from '../../../test/support/core.ts';
import {
  get,
  ifAbsent,
  ifVersion,
  onlyIf,
  put,
  stored,
} from '../../../test/support/aws/dynamo-requests.ts';
import { conditionFailed, tableWith } from '../../../test/support/aws/dynamo-wire.ts';
import { someSignal, type FakeResponse } from '../../../test/support/chains/wire.ts';
import { MachineRecords } from './machine-records.ts';

const setUp = (...responses: FakeResponse[]) => {
  const { sent, table } = tableWith(
    (_, index) => responses[index] ?? new Error('no response left'),
  );
  return { sent, records: new MachineRecords(table), signal: someSignal() };
};

describe('neighbours', () => {
  const pk = 'config#hub-1#neighbours';
  /** Adds two validators that share amber. Responds by key, because they run in parallel. */
  const addPair = async (first: FakeResponse) => {
    const other = 'config#hub-2#neighbours';
    const responses = [first, {}];
    const otherResponses = [stored(other, { version: 1, validators: [v] })];
    const isOther = (request: object) => JSON.stringify(request).includes(other);
    const { sent, table } = tableWith(
      (request) =>
        (isOther(request) ? otherResponses : responses).shift() ?? new Error('no response left'),
    );
    const signal = someSignal();
    await new MachineRecords(table).addNeighbours(
      [makeConfig(withOneNode), makeConfig({ id: 'hub-2' })],
      signal,
    );
    expect(sent.filter(isOther)).toEqual([get(other, signal)]);
    return { sent: sent.filter((request) => !isOther(request)), signal };
  };

  test.each([
    [[], {}],
    [['hub-2'], stored(pk, { version: 1, validators: ['hub-2'] })],
  ])('are read as %j', async (expected, response) => {
    const { sent, records, signal } = setUp(response);
    expect(await records.readNeighbours(v, signal)).toEqual(expected);
    expect(sent).toEqual([get(pk, signal)]);
  });
  test('cost no request if no machine is shared', async () => {
    const { sent, records } = setUp();
    await records.addNeighbours([makeConfig()]);
    expect(sent).toEqual([]);
  });
  test('do not include the validator itself', async () => {
    const { sent, signal } = await addPair({});
    expect(sent).toEqual([
      get(pk, signal),
      put(pk, { version: 1, validators: ['hub-2'] }, ifAbsent, signal),
    ]);
  });
  test('are added to the earlier ones', async () => {
    const { sent, signal } = await addPair(stored(pk, { version: 4, validators: ['hub-9'] }));
    expect(sent).toEqual([
      get(pk, signal),
      put(pk, { version: 5, validators: ['hub-9', 'hub-2'] }, ifVersion(4), signal),
    ]);
  });
  test('are not written again once known', async () => {
    const { sent, signal } = await addPair(stored(pk, { version: 4, validators: ['hub-2'] }));
    expect(sent).toEqual([get(pk, signal)]);
  });
});

test('the progress of a fence is kept for its term', async () => {
  const pk = 'fence#hub-1#2#progress';
  const progress = { claim: run('one'), heartbeats: {}, dueMs: 5 };
  const { sent, records, signal } = setUp({}, stored(pk, progress));
  await records.writeProgress(v, t(2), progress, signal);
  expect(await records.readProgress(v, t(2), signal)).toEqual(progress);
  expect(sent).toEqual([put(pk, progress, {}, signal), get(pk, signal)]);
});

test.each([
  [1, ifAbsent],
  [3, ifVersion(2)],
])('version %i of a shared power switch must follow the stored one', async (version, condition) => {
  const pk = 'fence##cut#rack';
  const record = { version, sender: run('one'), atMs: 5, isAccepted: true, terms: [] };
  const { sent, records, signal } = setUp(
    {},
    stored(pk, record),
    conditionFailed({ pk, ...record }),
  );
  expect(await records.writeSharedPower('rack', record, signal)).toBe(true);
  expect(await records.readSharedPower('rack', signal)).toEqual(record);
  expect(sent).toEqual([put(pk, record, condition, signal), get(pk, signal)]);
  expect(await records.writeSharedPower('rack', { ...record, sender: run('two') })).toBe(false);
});

test('a power cut does not replace that of a later term', async () => {
  const pk = `fence#hub-1#cut#${amber}`;
  const cut = { term: t(2), atMs: 5, failures: 0, isClosed: false };
  const later = { ...cut, term: t(3) };
  const { sent, records, signal } = setUp(conditionFailed({ pk, ...later }), stored(pk, later));
  await records.writeCut(v, amber, cut, signal);
  expect(await records.readCut(v, amber, signal)).toEqual(later);
  const condition = onlyIf('attribute_not_exists(#pk) OR #term <= :term', ['pk', 'term'], {
    ':term': 2,
  });
  expect(sent).toEqual([put(pk, cut, condition, signal), get(pk, signal)]);
});
