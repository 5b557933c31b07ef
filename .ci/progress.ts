import { spawnSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import { existsSync, mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { JobResult } from './job.ts';

/** Remembers which jobs have passed on exactly these files, for `--resume`. */

export interface Progress {
  find(command: string): JobResult | undefined;
  record(command: string, result: JobResult): void;
}

const listChanges = `git rev-parse 'HEAD^{tree}' && git diff --binary HEAD &&
  git ls-files -z --others --exclude-standard | xargs -0 -r sha256sum`;

/** Null outside a git checkout. */
const hashFiles = (): string | null => {
  const { status, stdout } = spawnSync(
    'bash',
    ['-o', 'pipefail', '-c', `(${listChanges}) | sha256sum`],
    { encoding: 'utf8' },
  );
  return status === 0 ? stdout : null;
};

export const openProgress = (folder: string, { resumes }: { resumes: boolean }): Progress => {
  mkdirSync(folder, { recursive: true });
  const filesHash = hashFiles();
  const toFile = (command: string): string =>
    join(folder, createHash('sha256').update(`${filesHash}${command}`).digest('hex'));
  return {
    find: (command) => {
      const file = toFile(command);
      const passed = resumes && existsSync(file) ? Number(readFileSync(file, 'utf8')) : 0;
      const output = 'It has passed in an earlier run on the same files.';
      return passed > 0 ? { passed, failed: 0, errors: [], output } : undefined;
    },
    record: (command, { passed, failed }) => {
      if (failed > 0) rmSync(toFile(command), { force: true });
      // A file may have been edited during the run.
      else if (filesHash !== null && hashFiles() === filesHash)
        writeFileSync(toFile(command), String(passed));
    },
  };
};
