import { readFileSync } from 'node:fs';
import { satisfies } from 'semver';
import { expect, test } from 'vitest';
import { oldestNode } from './libraries.ts';
import { lockFile, removeMetEngines, type LockFile } from './lock.ts';

test(`npm ci has no reason to warn on Node ${oldestNode}; if this fails, run npm run lock`, () => {
  const { packages } = JSON.parse(readFileSync(lockFile, 'utf8')) as LockFile;
  const warned = Object.entries(packages).filter(
    ([, { engines, optional }]) => !optional && !satisfies(oldestNode, engines?.node ?? '*'),
  );
  expect(warned.map(([path]) => path)).toEqual([]);
});

test('only a requirement that would cause a false warning is removed', () => {
  const { packages } = removeMetEngines({
    packages: {
      'node_modules/node': { version: '24.21.0' },
      tool: { dev: true, engines: { node: '>=22' } },
      tooNew: { dev: true, engines: { node: '>=26' } },
      runsAnywhere: { dev: true, engines: { node: '>=18' } },
      shipped: { engines: { node: '>=22' } },
    },
  });
  const kept = Object.keys(packages).filter((name) => packages[name]?.engines);
  expect(kept).toEqual(['tooNew', 'runsAnywhere', 'shipped']);
});
