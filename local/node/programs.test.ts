import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { tempDirForTest } from '../../test/support/temp-dir.ts';
import { requireSandboxPrograms } from './programs.ts';

test('each missing program is named', () => {
  const folder = tempDirForTest('programs-');
  expect(() => requireSandboxPrograms(folder)).toThrow(/flock.*timeout/);
  writeFileSync(join(folder, 'timeout'), '');
  expect(() => requireSandboxPrograms(folder)).toThrow(/flock(?!.*timeout)/);
  writeFileSync(join(folder, 'flock'), '');
  expect(() => requireSandboxPrograms(folder)).not.toThrow();
});
