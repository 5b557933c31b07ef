import { expect, test } from 'vitest';
import { amber, robin } from '../../test/support/core.ts';
import { node } from './config.ts';
import { fillPlaceholders, hasId, hasPrincipal, isDraft } from './draft.ts';

const added = { name: 'amber', id: amber, principal: robin };

test.each([{ name: 'birch' }, { id: amber }, { principal: robin }])(
  'one node with only %j makes a draft',
  (incomplete) => {
    expect(isDraft({ nodes: [added, incomplete] })).toBe(true);
  },
);

test.each([{ nodes: [added] }, { nodes: ['amber'] }, { nodes: 'amber' }, {}, null])(
  '%j is no draft, and is left as it is',
  (validator) => {
    expect(isDraft(validator)).toBe(false);
    expect(fillPlaceholders(validator)).toBe(validator);
  },
);

test('placeholders are valid, distinct and recognisable, and replace nothing', () => {
  const nodes = [added, { name: 'birch' }, { name: 'cedar' }];
  const filled = fillPlaceholders({ id: 'hub-1', nodes }) as { nodes: unknown[] };
  expect(filled).toMatchObject({ id: 'hub-1', nodes });
  const parsed = filled.nodes.map((entry) => node.parse(entry));
  expect(parsed.map(hasId)).toEqual([true, false, false]);
  expect(parsed.map(hasPrincipal)).toEqual([true, false, false]);
  expect(new Set(parsed.flatMap(({ id, principal }) => [id, principal])).size).toBe(6);
});
