import { globSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { root } from '../../../adapters/os/installation.ts';

test("no other module uses the name of a jsonFile in the guard's state folder", () => {
  const sources = globSync('{chains,guard}/**/*.ts', { cwd: root })
    .filter((file) => !file.endsWith('.test.ts'))
    .map((file) => readFileSync(join(root, file), 'utf8'));
  const names = sources.flatMap((source) =>
    Array.from(source.matchAll(/jsonFile\(\s*('[^']+')/g), ([, name = '']) => name),
  );
  const isShared = (name: string): boolean =>
    sources.filter((source) => source.includes(name)).length > 1;
  expect(names).not.toEqual([]);
  expect(names.filter(isShared)).toEqual([]);
});
