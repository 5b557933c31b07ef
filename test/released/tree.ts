import { execFileSync } from 'node:child_process';
import { existsSync, mkdirSync, mkdtempSync, renameSync, rmSync, symlinkSync } from 'node:fs';
import { dirname, join } from 'node:path';

/**
 * Checks out a release from this clone's history, so that it can be run. It uses the current
 * node_modules.
 */

const root = join(import.meta.dirname, '..', '..');

/**
 * The released commits, oldest first. Whatever one of them stored, and whatever uses one of them,
 * must keep working.
 */
export const releases = [
  '37763fa',
  '0f1f427',
  'd2b13393',
  '32ff8cbb',
  'dbbcb42a',
  '9e564ec3',
] as const;
export type Release = (typeof releases)[number];

/** The first release, and the others. */
export const [released, ...laterReleases] = releases;

/**
 * @returns the release's folder.
 * @throws Error if the history does not include the commit.
 */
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
  // Create the folder atomically, because other tests may request it concurrently.
  const staging = mkdtempSync(`${folder}.`);
  execFileSync('tar', ['-x', '-C', staging], { input: archive });
  symlinkSync(join(root, 'node_modules'), join(staging, 'node_modules'));
  try {
    renameSync(staging, folder);
  } catch {
    rmSync(staging, { recursive: true, force: true });
  }
  return folder;
};
