import { expect, test } from 'vitest';
import { amber, birch, robin, v } from '../../../test/support/core.ts';
import { get, put, stored } from '../../../test/support/aws/dynamo-requests.ts';
import { tableWith } from '../../../test/support/aws/dynamo-wire.ts';
import { someSignal, type FakeResponse } from '../../../test/support/chains/wire.ts';
import { wording } from '../../../test/support/message-matchers.ts';
import { MemberStore } from './members.ts';

const setUp = (...responses: FakeResponse[]) => {
  const { sent, table } = tableWith(
    (_, index) => responses[index] ?? new Error('no response left'),
  );
  return { sent, records: new MemberStore(table), signal: someSignal() };
};
const containing = (text: string): unknown => expect.stringContaining(text);

const pk = `member#hub-1#${amber}`;
const member = { validator: v, node: amber, version: 3, sealed: null, by: robin, atMs: 5 };

test.each([
  ['is read consistently', stored(pk, member), member],
  ['may be missing', {}, undefined],
])('a member %s', async (_, response, expected) => {
  const { sent, records, signal } = setUp(response);
  expect(await records.read(v, amber, signal)).toEqual(expected);
  expect(sent).toEqual([get(pk, signal)]);
});

test.each([
  ['validator', 'hub-2'],
  ['node', birch],
])('a member that was copied from another %s is refused', async (field, value) => {
  const { records } = setUp(stored(pk, { ...member, [field]: value }));
  await expect(records.read(v, amber)).rejects.toMatchObject({
    code: 'LeaseInvalid',
    message: wording(pk, field),
  });
});

test('a malformed member never reaches the table', async () => {
  const { sent, records } = setUp();
  await expect(records.write({ ...member, version: 0 }, null)).rejects.toMatchObject({
    code: 'LeaseInvalid',
    reason: 'OutputInvalid',
    field: 'version',
    message: containing('member: version'),
    fix: wording(),
  });
  expect(sent).toEqual([]);
});

test('an admission has its own item', async () => {
  const admission = { table: 'table-1' };
  const { sent, records, signal } = setUp({}, stored(`${pk}#table`, admission));
  await records.writeAdmission(v, amber, admission);
  expect(await records.readAdmission(v, amber, signal)).toEqual(admission);
  expect(sent).toEqual([put(`${pk}#table`, admission), get(`${pk}#table`, signal)]);
});
