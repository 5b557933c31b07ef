import { expect, test } from 'vitest';
import { hashJson } from '../../../core/canonical.ts';
import { v } from '../../../test/support/core.ts';
import { getPuts, tableWith } from '../../../test/support/aws/dynamo-wire.ts';
import { toItem } from './items.ts';
import { Vaults } from './vault.ts';

const key = { box: 'box', dataKey: 'key' };

test.each([{ raw: true as const }, { voter: 'voter' }, { imported: { network: 'hub' } }])(
  "%j is written before the key, under the key's hash",
  async (details) => {
    const { sent, table } = tableWith({});
    await new Vaults(table).write(v, { ...key, ...details });
    expect(getPuts(sent)).toEqual([
      {
        TableName: 'baton',
        Item: toItem({ pk: `vault#hub-1#details#${hashJson(key)}`, ...details }),
      },
      { TableName: 'baton', Item: toItem({ pk: 'vault#hub-1', ...key }) },
    ]);
  },
);

test('an empty vault has nothing to read or promote', async () => {
  const { sent, table } = tableWith({});
  const vaults = new Vaults(table);
  expect(await vaults.read(v)).toBeUndefined();
  expect(await vaults.readStaged(v)).toBeUndefined();
  expect(await vaults.promote(v, key)).toBe(false);
  expect(getPuts(sent)).toEqual([]);
});
