import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';

/** This tree is the next release to be sampled, so load.mjs must follow each move. */

const { locate } = (await import(join(import.meta.dirname, 'load.mjs'))) as {
  locate: (paths: readonly string[]) => string | undefined;
};
const scripts = readdirSync(import.meta.dirname).filter(
  (name) => name.endsWith('.mjs') && name !== 'load.mjs',
);

test.each(scripts)('this tree has every module that %s loads', (script) => {
  const text = readFileSync(join(import.meta.dirname, script), 'utf8');
  const unconditional = text.replaceAll(/^if \(existsSync.*$/gm, '');
  // The paths of one call are alternatives.
  const modules = [...unconditional.matchAll(/ load\(\s*'[^)]+\)|'[\w/-]+\.ts'/g)].map(
    ([call]): string[] => call.match(/[\w/-]+\.ts/g) ?? [],
  );
  expect(modules).not.toEqual([]);
  expect(modules.filter((paths) => locate(paths) === undefined)).toEqual([]);
});
