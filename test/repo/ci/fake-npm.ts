import { spawnSync } from 'node:child_process';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { root } from '../../../adapters/os/installation.ts';
import { tempDirForTest } from '../../support/temp-dir.ts';

export const node = (file: string, args: string[], options = {}) =>
  spawnSync(process.execPath, [join(root, file), ...args], { encoding: 'utf8', ...options });

export const failFor = (args: string): string => `case "$*" in *"${args}") exit 1 ;; esac`;

/** Runs CI with an npm that records its arguments, and then runs `script`. */
export const ci = (args: string[], script = '', cwd = tempDirForTest('ci-'), variables = {}) => {
  writeFileSync(join(cwd, 'calls'), '');
  writeFileSync(join(cwd, 'npm'), `#!/bin/sh\necho "$*" >>calls\n${script}\n`, { mode: 0o755 });
  const { PATH, NODE_COMPILE_CACHE } = process.env;
  const env = { PATH: `${cwd}:${PATH}`, NODE_COMPILE_CACHE, ...variables };
  const { status, stdout, stderr } = node('.ci/main.ts', args, { cwd, env });
  const calls = readFileSync(join(cwd, 'calls'), 'utf8').split('\n').slice(0, -1);
  return { status, stdout, stderr, calls };
};
