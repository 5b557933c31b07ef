import { globSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { targets } from './targets.ts';

const root = join(import.meta.dirname, '..', '..', '..');

/** `a{b,c}` gives `ab` and `ac`, so that one existing file cannot hide a missing one. */
const expandBraces = (glob: string): string[] => {
  const [braces, choices = ''] = /\{([^{}]*)\}/.exec(glob) ?? [];
  if (braces === undefined) return [glob];
  return choices.split(',').flatMap((choice) => expandBraces(glob.replace(braces, choice)));
};

// Stryker only warns about such a pattern, so a renamed file would silently change its target.
test.each(targets)('every pattern of the target $name matches a file', ({ mutate, tests }) => {
  const globs = [...mutate.filter((glob) => !glob.startsWith('!')), ...tests].flatMap(expandBraces);
  expect(globs.filter((glob) => globSync(glob, { cwd: root }).length === 0)).toEqual([]);
});
