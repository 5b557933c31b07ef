import { describe, expect, test } from 'vitest';
import { makeConfig, v, withOneNode } from '../../../test/support/core.ts';
import {
  get,
  ifAbsent,
  ifVersion,
  put,
  stored,
} from '../../../test/support/aws/dynamo-requests.ts';
import { tableWith } from '../../../test/support/aws/dynamo-wire.ts';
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
