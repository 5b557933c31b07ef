import { execFile } from 'node:child_process';
import { mkdirSync, mkdtempSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { delimiter, join } from 'node:path';
import { root } from '../../../adapters/os/installation.ts';

/**
 * A user's shell outside the checkout: one Node, no AWS, and nothing of the npm that runs the
 * tests.
 */

export const home = mkdtempSync(join(tmpdir(), 'user-'));

export interface Typed {
  readonly code: number;
  readonly said: string;
}
export interface Shell {
  readonly cwd: string;
  readonly env: NodeJS.ProcessEnv;
  readonly type: (line: string) => Promise<Typed>;
  /** @throws Error with all that it said, unless it ends well. */
  readonly must: (line: string) => Promise<string>;
}

/** `npm install -g` installs into the shell's own folder. */
export const shellWith = (name: string, node = process.execPath): Shell => {
  const cwd = join(home, name);
  mkdirSync(join(cwd, 'bin'), { recursive: true });
  symlinkSync(node, join(cwd, 'bin', 'node'));
  writeFileSync(join(cwd, 'package.json'), '{}');
  const isForeign = (variable: string): boolean =>
    /^(AWS_|BATON_|NODE_ENV|npm_(?!config_(registry|cafile|userconfig|globalconfig|cache)))/.test(
      variable,
    );
  const path = (process.env['PATH'] ?? '')
    .split(delimiter)
    .filter((folder) => !folder.startsWith(root));
  const env = {
    ...Object.fromEntries(Object.entries(process.env).filter(([variable]) => !isForeign(variable))),
    PATH: [join(cwd, 'bin'), ...path].join(delimiter),
    npm_config_prefix: cwd,
    BATON_LOCAL_DIR: join(cwd, 'local'),
    AWS_EC2_METADATA_DISABLED: 'true',
    AWS_CONFIG_FILE: '/dev/null',
    AWS_SHARED_CREDENTIALS_FILE: '/dev/null',
  };
  const type = (line: string): Promise<Typed> =>
    new Promise((resolve) => {
      execFile(
        'bash',
        ['--norc', '-c', `exec 2>&1\n${line}`],
        { cwd, env, timeout: 600_000, maxBuffer: 64_000_000 },
        (error, said) => resolve({ code: error ? Number(error.code ?? -1) : 0, said }),
      ).stdin?.end();
    });
  const must = async (line: string): Promise<string> => {
    const { code, said } = await type(line);
    if (code !== 0) throw new Error(`${line} ended with ${code}:\n${said.slice(-4_000)}`);
    return said;
  };
  return { cwd, env, type, must };
};

/** A Node of this major version, from the registry. */
export const nodeOf = async (major: number): Promise<string> => {
  const { cwd, must } = shellWith(`node-${major}`);
  const name = `node-${process.platform}-${process.arch}`;
  await must(`npm install ${name}@${major}`);
  return join(cwd, 'node_modules', name, 'bin', 'node');
};
