import { join } from 'node:path';
import { expect, test } from 'vitest';
import { loadTemplate } from '../../local/template/index.ts';
import { root } from '../../runtime/installation.ts';
import { lengthFindings } from './first-deploy.ts';

test('every policy and name fits with a stack name of 47 characters, in every partition', () => {
  expect(lengthFindings(loadTemplate(join(root, 'template.yaml')))).toEqual([]);
});
