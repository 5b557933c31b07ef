import { expect, test } from 'vitest';
import { definition } from '../../infra/asl/harness.ts';
import { read } from '../docs/extract-commands.ts';
import { renderDiagrams } from './diagrams.ts';
import { listTaskEdges, usualPath } from './workflow.ts';

test('the diagrams in docs/img are what `npm run pictures -- --diagrams` writes', async () => {
  for (const [name, svg] of Object.entries(await renderDiagrams())) {
    expect(read(`docs/img/${name}`) === svg, name).toBe(true);
  }
});

test('the highlighted path exists in the state machine, without an error', () => {
  const steps = usualPath
    .slice(1)
    .map((to, index) => ({ from: usualPath[index], to, isError: false }));
  expect(listTaskEdges(definition)).toEqual(expect.arrayContaining(steps));
});
