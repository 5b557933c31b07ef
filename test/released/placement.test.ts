import { execFileSync } from 'node:child_process';
import { expect, test } from 'vitest';
import { itemKeys, toStoredItem } from '../../adapters/aws/stores/items.ts';
import { hashJson } from '../../core/canonical.ts';
import { makePlaced } from '../support/placement.ts';
import { releasedTree } from './tree.ts';

/** The first release refuses every field that it does not know. No guard reads this item. */
test('the previous release can read a configuration with priority, labels and capacity', () => {
  const config = makePlaced('hub-1', {
    amber: { priority: 10, labels: { site: 'fra' } },
    birch: { capacity: 1 },
  });
  const hash = hashJson(config);
  const item = toStoredItem({ config, hash }, itemKeys.config(config.id));
  const script = `
    import { Records } from './aws/records.ts';
    const client = { send: async () => ({ Item: ${JSON.stringify(item)} }) };
    const { config, hash } = await new Records({ client, table: 'baton' }).readConfig('hub-1');
    console.log(hash, config.nodes.map(({ name }) => name).join());`;
  const output = execFileSync(process.execPath, ['--input-type=module', '--eval', script], {
    cwd: releasedTree('0f1f427'),
    encoding: 'utf8',
  });
  expect(output.trim()).toBe(`${hash} amber,birch`);
});
