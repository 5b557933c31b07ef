import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { codeRemoved, control } from '../../system/rig/control.ts';
import { quickScopes, scopes } from '../model/scopes.ts';
import { applyEdit, applyEdits } from './bug.ts';
import { bugs } from './catalog.ts';
import { findSyntaxError } from './syntax.ts';

/** Checks that the planted bugs still fit the code. `npm run planted` runs their catchers. */

const root = join(import.meta.dirname, '..', '..', '..');
const catchers = bugs.flatMap((bug) => bug.catchers);

test.each(bugs)('$name changes product code, which still parses', ({ edits }) => {
  const patches = applyEdits(edits, root);
  expect(patches.length).toBeGreaterThan(0);
  for (const { file, before, after } of patches) {
    expect(after).not.toBe(before);
    expect(file).not.toMatch(/\.test\.ts$|^test\//);
    expect(findSyntaxError(file, after)).toBe(null);
  }
});

test('every bug has a unique kebab-case name and a catcher', () => {
  expect(new Set(bugs.map(({ name }) => name)).size).toBe(bugs.length);
  expect(bugs.filter(({ name }) => !/^[a-z0-9]+(-[a-z0-9]+)*$/.test(name))).toEqual([]);
  expect(bugs.filter((bug) => bug.catchers.length === 0)).toEqual([]);
});

test('every explorer scope that a bug names exists', () => {
  for (const { quick, scope } of catchers.filter((catcher) => catcher.kind === 'explore')) {
    expect((quick ? quickScopes : scopes).map(({ name }) => name)).toContain(scope);
  }
});

test("the patches of the rig's controls still apply", () => {
  for (const edits of Object.values(codeRemoved)) {
    for (const { file, after } of applyEdits(edits, root))
      expect(findSyntaxError(file, after)).toBe(null);
  }
  const fence = readFileSync(join(root, 'infra/documents/fence.yaml'), 'utf8');
  expect(control.stop(fence)).not.toBe(fence);
  expect(control.search(fence)).not.toBe(fence);
});

describe('an edit', () => {
  const edit = { file: 'x.ts', find: 'b', replace: 'c' };
  test('replaces the only occurrence, or the one that nth selects', () => {
    expect(applyEdit('abd', edit)).toBe('acd');
    expect(applyEdit('abab', { ...edit, nth: [2, 2] })).toBe('abac');
  });
  test('finds code that the formatter has broken into lines, but no other code and no YAML', () => {
    const call = { ...edit, find: 'f(a, b)' };
    expect(applyEdit('x = f(\n  a,\n  b,\n);', call)).toBe('x = c;');
    expect(() => applyEdit('f(a, b, d)', call)).toThrow('occurs 0 times');
    expect(() => applyEdit('f(a,\n b)', { ...call, file: 'x.yaml' })).toThrow('occurs 0 times');
  });
  test('is refused if its text occurs more or less often than expected', () => {
    expect(() => applyEdit('ad', edit)).toThrow('x.ts: "b" occurs 0 times, not 1');
    expect(() => applyEdit('abab', edit)).toThrow('occurs 2 times, not 1');
  });
});
