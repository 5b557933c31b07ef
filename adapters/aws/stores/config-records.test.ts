import { expect, test } from 'vitest';
import { makeConfig, v } from '../../../test/support/core.ts';
import { getPuts, tableWith } from '../../../test/support/aws/dynamo-wire.ts';
import type { FakeResponse } from '../../../test/support/chains/wire.ts';
import { configRecords } from './config-records.ts';
import { toItem } from './items.ts';

const configsWith = (...responses: FakeResponse[]) => {
  const { sent, table } = tableWith(
    (_, index) => responses[index] ?? new Error('no response is left'),
  );
  return { sent, records: configRecords(table) };
};
const buildFleet = (...validators: string[]) => ({ Item: toItem({ pk: 'fleet', validators }) });

test('a retired validator has no configuration', async () => {
  const Item = toItem({ pk: 'config#hub-1', retired: { config: makeConfig(), atMs: 1 } });
  expect(await configsWith({ Item }).records.readConfig(v)).toBeUndefined();
});

test.each([
  ['missing', {}],
  ['empty', buildFleet()],
])('a list that was %s is written only if it still has no validator', async (_, stored) => {
  const { sent, records } = configsWith(stored, {});
  await records.writeFleet([v]);
  expect(getPuts(sent)).toMatchObject([
    { ...buildFleet(v), ConditionExpression: 'attribute_not_exists(#validators[0])' },
  ]);
});

test('dropping a validator keeps the others', async () => {
  const { sent, records } = configsWith(buildFleet('hub-0', v, 'hub-2'), {});
  await records.dropFromFleet(v);
  expect(getPuts(sent)).toMatchObject([
    {
      ...buildFleet('hub-0', 'hub-2'),
      ConditionExpression: 'size(#validators) = :seen AND #validators[2] = :last',
      ExpressionAttributeValues: toItem({ ':seen': 3, ':last': 'hub-2' }),
    },
  ]);
});

test('dropping an unlisted validator writes nothing', async () => {
  const { sent, records } = configsWith(buildFleet('hub-2'));
  await records.dropFromFleet(v);
  expect(getPuts(sent)).toEqual([]);
});
