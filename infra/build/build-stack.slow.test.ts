import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { builtStack } from '../../test/support/built-stack.ts';
import { templateFile } from './built.ts';

const listComments = (file: string): string[] =>
  readFileSync(file, 'utf8').match(/^ *# .*/gm) ?? [];

test('the ejected template keeps every comment but the one that forbids edits', () => {
  const [header, ...headings] = listComments(templateFile);
  expect(header).toContain('infra/stack');
  expect(headings.length).toBeGreaterThan(0);
  expect(listComments(join(builtStack, 'template.yaml'))).toEqual(headings);
});
