import { expect, test } from 'vitest';
import { amber, birch, t, v } from '../../../test/support/core.ts';
import { Refusal, someSignal, type FakeResponse } from '../../../test/support/chains/wire.ts';
import { tableWith } from '../../../test/support/aws/dynamo-wire.ts';
import { toItem } from './items.ts';
import { PowerSightings } from './power-sightings.ts';

const target = { validator: v, node: amber, term: t(2) };
const pk = 'fence#hub-1#2#power';
const sightingsWith = (answer: FakeResponse) => {
  const { sent, table } = tableWith(answer);
  return { sent, sightings: new PowerSightings(table) };
};

test("a machine seen powered on is recorded next to its term's fence", async () => {
  const { sent, sightings } = sightingsWith({});
  await sightings.record(target, someSignal());
  expect(sent).toMatchObject([{ action: 'PutItem', input: { Item: toItem({ pk, node: amber }) } }]);
});

test('its chassis is recorded separately', async () => {
  const { sent, sightings } = sightingsWith({});
  await sightings.record({ ...target, part: 'chassis' }, someSignal());
  expect(sent).toMatchObject([{ input: { Item: toItem({ pk: `${pk}#chassis`, node: amber }) } }]);
});

test('the record is found again, for exactly this node', async () => {
  const { sent, sightings } = sightingsWith({ Item: toItem({ pk, node: amber }) });
  expect([
    await sightings.has(target, someSignal()),
    await sightings.has({ ...target, node: birch }, someSignal()),
  ]).toEqual([true, false]);
  expect(sent[0]).toMatchObject({
    action: 'GetItem',
    input: { Key: { pk: { S: pk } }, ConsistentRead: true },
  });
  expect(await sightingsWith({}).sightings.has(target, someSignal())).toBe(false);
});

test('an unreachable table never reports a sighting', async () => {
  await expect(
    sightingsWith(new Refusal('InternalServerError')).sightings.has(target, someSignal()),
  ).rejects.toMatchObject({ code: 'LeaseUnreachable' });
});
