import { describe, expect, test } from 'vitest';
import { hashJson } from '../../../core/canonical.ts';
import type { ValidatorId } from '../../../core/safety/ids.ts';
import { makeConfig, v } from '../../../test/support/core.ts';
import { get, onlyIf, put, stored } from '../../../test/support/aws/dynamo-requests.ts';
import { conditionFailed, tableWith } from '../../../test/support/aws/dynamo-wire.ts';
import { someSignal, type FakeResponse } from '../../../test/support/chains/wire.ts';
import { wording } from '../../../test/support/message-matchers.ts';
import { MonitoredRecords } from './monitored-records.ts';

const setUp = (...responses: FakeResponse[]) => {
  const { sent, table } = tableWith(
    (_, index) => responses[index] ?? new Error('no response left'),
  );
  return { sent, records: new MonitoredRecords(table), signal: someSignal() };
};

const pk = 'config#hub-1#monitored';
const listKey = 'config##monitored';
const makeItems = () => {
  const whole = makeConfig();
  const { custody, holder, nodes, ...config } = whole;
  return {
    whole,
    monitored: { config, hash: hashJson(config), atMs: 5 },
    prepared: { config, prepared: { custody, holder, nodes }, hash: hashJson(whole), atMs: 5 },
  };
};

describe('reading a validator', () => {
  test('parses an unchanged item only once', async () => {
    const { monitored } = makeItems();
    const { sent, records, signal } = setUp(stored(pk, monitored), stored(pk, monitored));
    const first = await records.read(v, signal);
    expect(first).toEqual(monitored);
    expect(await records.read(v)).toBe(first);
    expect(sent).toEqual([get(pk, signal), get(pk)]);
  });
  test('joins the two parts of a prepared one', async () => {
    const { whole, prepared } = makeItems();
    const { sent, records, signal } = setUp(stored(pk, prepared));
    expect(await records.readPrepared(v, signal)).toEqual(whole);
    expect(sent).toEqual([get(pk, signal)]);
  });
  test('finds nothing prepared if it is missing or has no nodes', async () => {
    const { records } = setUp({}, stored(pk, makeItems().monitored));
    expect(await records.readPrepared(v)).toBeUndefined();
    expect(await records.readPrepared(v)).toBeUndefined();
  });
  test('returns a removed one only on request', async () => {
    const removed = { ...makeItems().monitored, removed: true };
    const { records } = setUp(stored(pk, removed), stored(pk, removed));
    expect(await records.read(v)).toBeUndefined();
    expect(await records.readLast(v)).toEqual(removed);
  });
  test('refuses an item that was copied from another', async () => {
    const copy = 'config#hub-2#monitored';
    const { records } = setUp(stored(copy, makeItems().monitored));
    await expect(records.read('hub-2' as ValidatorId)).rejects.toMatchObject({
      code: 'LeaseInvalid',
      message: wording(copy, 'hub-1'),
    });
  });
});

describe('writing a validator', () => {
  test('creates it only if it is missing or removed', async () => {
    const { monitored, prepared } = makeItems();
    const { sent, records } = setUp({}, conditionFailed({ pk, ...prepared }));
    expect(await records.write(monitored.config, { over: null, atMs: 5 })).toBe(true);
    const condition = onlyIf('attribute_not_exists(#pk) OR attribute_exists(#removed)', [
      'pk',
      'removed',
    ]);
    expect(sent).toEqual([put(pk, monitored, condition)]);
    expect(await records.write(monitored.config, { over: null, atMs: 5 })).toBe(false);
  });
  test('keeps its nodes apart, and replaces only the expected configuration', async () => {
    const { whole, monitored, prepared } = makeItems();
    const { sent, records } = setUp({});
    expect(await records.write(whole, { over: monitored.hash, atMs: 5 })).toBe(true);
    const condition = onlyIf(
      '#hash = :over AND attribute_not_exists(#removed)',
      ['hash', 'removed'],
      { ':over': monitored.hash },
    );
    expect(sent).toEqual([put(pk, prepared, condition)]);
  });
});

test('a seal note exists once it is written', async () => {
  const note = 'config#hub-1#sealed';
  const { sent, records } = setUp({}, {}, stored(note, { atMs: 5 }));
  expect(await records.hasSealNote(v)).toBe(false);
  await records.writeSealNote(v, 5);
  expect(await records.hasSealNote(v)).toBe(true);
  expect(sent).toEqual([get(note), put(note, { atMs: 5 }), get(note)]);
});

describe('the list', () => {
  const list = stored(listKey, { validators: [v, 'hub-2'] });
  const ifUnchanged = onlyIf(
    'size(#validators) = :seen AND #validators[1] = :last',
    ['validators'],
    { ':seen': 2, ':last': 'hub-2' },
  );
  const rewrite = (...validators: string[]) => [
    get(listKey),
    put(listKey, { validators }, ifUnchanged),
  ];
  test('gains only new validators', async () => {
    const { sent, records } = setUp(list, {});
    await records.addToList([v, 'hub-3' as ValidatorId]);
    expect(sent).toEqual(rewrite(v, 'hub-2', 'hub-3'));
  });
  test('loses a validator after its item is marked as removed', async () => {
    const { monitored } = makeItems();
    const { sent, records } = setUp(stored(pk, monitored), {}, list, {});
    await records.remove(v);
    expect(sent).toEqual([get(pk), put(pk, { ...monitored, removed: true }), ...rewrite('hub-2')]);
  });
  test('loses a validator whose removal was interrupted', async () => {
    const { sent, records } = setUp(
      stored(pk, { ...makeItems().monitored, removed: true }),
      list,
      {},
    );
    await records.remove(v);
    expect(sent).toEqual([get(pk), ...rewrite('hub-2')]);
  });
});
