import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, onTestFinished } from 'vitest';

const makeTempDir = (prefix: string, onEnd: (cleanUp: () => void) => void): string => {
  const dir = mkdtempSync(join(tmpdir(), prefix));
  onEnd(() => rmSync(dir, { recursive: true, force: true }));
  return dir;
};

/** Call it in a test or in `beforeEach`. The folder is removed after the `afterEach` hooks. */
export const tempDirForTest = (prefix: string): string => makeTempDir(prefix, onTestFinished);

/** Call it at the top of a file. The folder is removed after the `afterAll` hooks below it. */
export const tempDirForFile = (prefix: string): string => makeTempDir(prefix, afterAll);
