import { AsyncLocalStorage } from 'node:async_hooks';
import childProcess from 'node:child_process';
import crypto from 'node:crypto';
import { mkdtempSync, rmSync } from 'node:fs';
import { syncBuiltinESMExports } from 'node:module';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { CommandResult } from '../../../../adapters/os/commands.ts';
import type { Prng } from '../prng.ts';

/**
 * Commands and drivers use files, random bytes and child processes directly. For one run they get a
 * temporary folder, seeded bytes and the programs of a simulated machine. No real program starts.
 */

/** Replies with null if the program was killed at its timeout. */
export type Exec = (
  argv: readonly string[],
  timeoutMs: number,
  reply: (result: CommandResult | null) => void,
  readInput: () => string,
) => void;

/** The programs of the machine on which the calling code runs. */
export const currentMachine = new AsyncLocalStorage<Exec>();

const execFile = (
  program: string,
  args: readonly string[],
  options: { readonly timeout: number },
  callback: (error: { code: number | null } | null, stdout: string, stderr: string) => void,
): { stdin: object } => {
  const exec = currentMachine.getStore();
  if (!exec) throw new TypeError(`${program} was started outside a simulated machine`);
  let input = '';
  exec(
    [program, ...args],
    options.timeout,
    (result) => {
      const code = result?.exitCode ?? null;
      callback(code === 0 ? null : { code }, result?.stdout ?? '', '');
    },
    () => input,
  );
  return { stdin: { on: () => undefined, end: (data: Buffer | string) => (input = String(data)) } };
};

let isActive = false;

export const inSandbox = async <T>(
  random: Prng,
  run: (folder: string) => Promise<T>,
  parent = tmpdir(),
): Promise<T> => {
  if (isActive) throw new Error('operator runs replace modules of Node, so they cannot overlap');
  const folder = mkdtempSync(join(parent, 'baton-sim-'));
  const real = { execFile: childProcess.execFile, randomBytes: crypto.randomBytes };
  isActive = true;
  Object.assign(childProcess, { execFile });
  Object.assign(crypto, { randomBytes: (size: number) => Buffer.from(random.hex(size), 'hex') });
  syncBuiltinESMExports();
  try {
    return await run(folder);
  } finally {
    Object.assign(childProcess, { execFile: real.execFile });
    Object.assign(crypto, { randomBytes: real.randomBytes });
    syncBuiltinESMExports();
    isActive = false;
    rmSync(folder, { recursive: true, force: true });
  }
};
