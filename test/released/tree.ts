import { execFileSync } from 'node:child_process';
import { existsSync, mkdirSync, mkdtempSync, renameSync, rmSync, symlinkSync } from 'node:fs';
import { dirname, join } from 'node:path';

/**
 * The tree of a release, out of the history of this clone, to be run as it was. It takes the
 * packages of this tree.
 */

const root = join(import.meta.dirname, '..', '..');

/**
 * The released commits, oldest first. Everything that was stored with one, and that uses one, goes
 * on working.
 */
export const releases = ['37763fa', '0f1f427'] as const;
export type Release = (typeof releases)[number];

/** The first release. */
export const [released] = releases;

/** @returns its folder. @throws Error when the history does not reach that far. */
export const releasedTree = (commit: Release = released): string => {
  const folder = join(root, '.cache', 'released', commit);
  if (existsSync(folder)) return folder;
  const git = (...args: string[]): Buffer =>
    execFileSync('git', args, {
      cwd: root,
      maxBuffer: 256 * 1024 * 1024,
      stdio: ['ignore', 'pipe', 'ignore'],
    });
  let archive: Buffer;
  try {
    archive = git('archive', '--format=tar', commit);
  } catch (cause) {
    throw new Error(
      `commit ${commit} is not in the history of this clone, so the release cannot be run: git fetch --unshallow`,
      { cause },
    );
  }
  mkdirSync(dirname(folder), { recursive: true });
  // Whole or not at all: others may ask for it at the same time.
  const half = mkdtempSync(`${folder}.`);
  execFileSync('tar', ['-x', '-C', half], { input: archive });
  symlinkSync(join(root, 'node_modules'), join(half, 'node_modules'));
  try {
    renameSync(half, folder);
  } catch {
    rmSync(half, { recursive: true, force: true });
  }
  return folder;
};
