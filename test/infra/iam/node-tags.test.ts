import { expect, test } from 'vitest';
import { evaluateAccess } from './ask.ts';
import { attributes, stacks, table } from './denied/names.ts';

/** The statements for a node's additional validators rely on a missing tag matching no key. */

const mayReport = async (tags: Record<string, string>, key: string): Promise<boolean> => {
  const { allowed } = await evaluateAccess(stacks.home, {
    who: { policy: 'NodePolicy', name: 'baton-node-amber', tags },
    action: 'dynamodb:PutItem',
    resource: table,
    context: attributes(key, 'sequence'),
  });
  return allowed;
};

test.each([2, 3, 4])('a report for validator %i needs both tags', async (slot) => {
  const validator = { [`baton-validator-${slot}`]: 'hub-1' };
  const node = { 'baton-node': 'i-1' };
  expect(await mayReport({ ...validator, ...node }, 'node#hub-1#i-1')).toBe(true);
  for (const key of ['node#hub-1#i-1', 'node##i-1', 'node#hub-1#', 'node##']) {
    expect([await mayReport(validator, key), await mayReport(node, key)]).toEqual([false, false]);
  }
});
