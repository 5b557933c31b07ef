import { describe, expect, test } from 'vitest';
import type { Incident } from '../../../core/failover/fencing/incident.ts';
import { amber, birch, t, v } from '../../../test/support/core.ts';
import { get, ifAbsent, ifEqual, put, stored } from '../../../test/support/aws/dynamo-requests.ts';
import { conditionFailed, tableWith } from '../../../test/support/aws/dynamo-wire.ts';
import { someSignal, type FakeResponse } from '../../../test/support/chains/wire.ts';
import { wording } from '../../../test/support/message-matchers.ts';
import { Incidents } from './incidents.ts';

const incidentsWith = (...responses: FakeResponse[]) => {
  const { sent, table } = tableWith(
    (_, index) => responses[index] ?? new Error('no response left'),
  );
  return { sent, incidents: new Incidents(table), signal: someSignal() };
};

const id = 'a1'.repeat(16);
const entry = { machine: amber, id, openedMs: 5 };
const other = { machine: birch, id: 'b2'.repeat(16), openedMs: 3 };
const record: Incident = {
  ...entry,
  version: 1,
  page: id,
  name: 'amber',
  members: [{ validator: v, node: amber, term: t(1), sequence: 7, chain: 'hub', mode: 'auto' }],
  isPaged: false,
};
const recordKey = `watch##machine#${amber}#home`;

describe("a machine's incident", () => {
  test('is rejected if it names another machine', async () => {
    const read = incidentsWith(stored(recordKey, { ...record, machine: birch })).incidents.read(
      amber,
    );
    await expect(read).rejects.toMatchObject({ code: 'LeaseInvalid' });
    await expect(read).rejects.toThrow(wording('LeaseInvalid', amber));
  });
  test.each([
    [1, ifAbsent],
    [4, ifEqual('version', 3)],
  ])('at version %i must directly follow what is stored', async (version, condition) => {
    const { sent, incidents, signal } = incidentsWith({}, conditionFailed({ version: 9 }));
    expect(await incidents.write({ ...record, version }, signal)).toBe(true);
    expect(sent).toEqual([put(recordKey, { ...record, version }, condition, signal)]);
    expect(await incidents.write({ ...record, version })).toBe(false);
  });
});

describe('the list of open incidents', () => {
  const pk = 'watch##machines#home';
  const listing = (...open: object[]) => stored(pk, { version: 3, open });
  test.each([
    ['created', {}, { version: 1, open: [entry] }, ifAbsent],
    ['extended', listing(other), { version: 4, open: [other, entry] }, ifEqual('version', 3)],
  ])('is %s before the incident is written', async (_, response, next, condition) => {
    const { sent, incidents, signal } = incidentsWith(response, {}, {});
    expect(await incidents.open(record, signal)).toBe(true);
    expect(sent).toEqual([
      get(pk, signal),
      put(pk, next, condition, signal),
      put(recordKey, record, ifAbsent, signal),
    ]);
  });
  test('is left alone if another watcher opened the incident first', async () => {
    const { sent, incidents, signal } = incidentsWith(
      listing(other, entry),
      conditionFailed({ pk: recordKey, ...record, writer: 'other' }),
    );
    expect(await incidents.open(record, signal)).toBe(false);
    expect(sent).toEqual([get(pk, signal), put(recordKey, record, ifAbsent, signal)]);
  });
  test('is tried thirty times, after which no incident is opened', async () => {
    const races = Array.from({ length: 30 }, () => [listing(), conditionFailed({ version: 4 })]);
    const { sent, incidents } = incidentsWith(...races.flat());
    await expect(incidents.open(record)).rejects.toMatchObject({
      code: 'LeaseUnreachable',
      reason: 'WriteContention',
    });
    expect(sent).toHaveLength(60);
  });
  test('loses only the entry that is unlisted', async () => {
    const { sent, incidents, signal } = incidentsWith(listing(entry, other), {});
    await incidents.unlist(id, signal);
    expect(sent).toEqual([
      get(pk, signal),
      put(pk, { version: 4, open: [other] }, ifEqual('version', 3), signal),
    ]);
  });
  test.each([
    ['does not exist', {}],
    ['lacks the entry', listing(other)],
  ])('is not written by unlisting if it %s', async (_, response) => {
    const { sent, incidents, signal } = incidentsWith(response);
    await incidents.unlist(id, signal);
    expect(sent).toEqual([get(pk, signal)]);
  });
});

describe("the id of an incident's approval request", () => {
  const pk = `approvals##incident#${id}`;
  const request = 'c3'.repeat(16);
  test.each([
    ['missing at first', {}, undefined],
    ['read once it is set', stored(pk, { open: request }), request],
  ])('is %s', async (_, response, expected) => {
    const { sent, incidents, signal } = incidentsWith(response);
    expect(await incidents.readRequestId(id, signal)).toBe(expected);
    expect(sent).toEqual([get(pk, signal)]);
  });
  test.each([`x${request}`, `${request}x`, 'c', 'x'.repeat(32)])('may not be %s', async (open) => {
    await expect(
      incidentsWith(stored(pk, { open })).incidents.readRequestId(id),
    ).rejects.toMatchObject({ code: 'LeaseInvalid' });
  });
});
