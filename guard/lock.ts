import { spawnSync } from 'node:child_process';
import {
  closeSync,
  existsSync,
  fchmodSync,
  fstatSync,
  mkdirSync,
  openSync,
  realpathSync,
} from 'node:fs';
import { join } from 'node:path';
import { BatonError } from '../core/errors.ts';
import type { ValidatorId } from '../core/safety/ids.ts';

/**
 * One guard of a validator on one machine: a kernel lock on its state folder, which no other user
 * can open. Node has no flock, so the program `flock` locks a descriptor that this process keeps.
 * The lock ends with the process.
 */

const taken = 75;

const lockFolder = (folder: string, validator: ValidatorId): void => {
  const fd = openSync(folder, 'r');
  if ((fstatSync(fd).mode & 0o077) !== 0) fchmodSync(fd, 0o700);
  const { status, error } = spawnSync(
    'flock',
    ['--exclusive', '--nonblock', '-E', String(taken), '3'],
    { stdio: ['ignore', 'ignore', 'ignore', fd] },
  );
  if (status === 0) return;
  closeSync(fd);
  if (status === taken) {
    throw new BatonError('GuardRefused', `another guard of ${validator} runs on this machine`, {
      fix: 'systemctl list-units "*guard*", and end the one that is not baton-guard@VALIDATOR.service',
    });
  }
  throw new BatonError(
    'GuardRefused',
    `flock cannot lock ${folder}: ${error?.message ?? `exit code ${status}`}`,
    { cause: error, fix: 'Install util-linux.' },
  );
};

/**
 * Also locks the installer's folder, so that a guard started by hand with another folder is refused
 * too.
 * @param of.root where the machine's files lie; not the whole of the machine in a drill.
 * @throws BatonError GuardRefused when another process has it.
 */
export const lockGuard = (of: { validator: ValidatorId; stateDir: string; root: string }): void => {
  mkdirSync(of.stateDir, { recursive: true, mode: 0o700 });
  const folders = [join(of.root, 'var', 'lib', 'baton', of.validator), of.stateDir].filter(
    existsSync,
  );
  for (const folder of new Set(folders.map((one) => realpathSync(one)))) {
    lockFolder(folder, of.validator);
  }
};
