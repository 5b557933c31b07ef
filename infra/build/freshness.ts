import { createHash } from 'node:crypto';
import { existsSync, mkdirSync, readdirSync, readFileSync, statSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';

/** Whether dist/package was built from the working tree as it is now. */

export const sourceFolders = [
  'core',
  'adapters',
  'chains',
  'functions',
  'guard',
  'local',
  'infra',
  'cli',
  'statemachines',
];
const sourceFiles = ['template.yaml', 'package.json', 'package-lock.json'];
const recordFile = join('dist', 'built-from.txt');

const listFiles = (folder: string): string[] =>
  existsSync(folder)
    ? readdirSync(folder, { recursive: true, withFileTypes: true })
        .filter((entry) => entry.isFile())
        .map((entry) => join(entry.parentPath, entry.name))
    : [];

/** Changes whenever a file that the programs are built from is added, removed or written. */
export const fingerprintSource = (root: string): string => {
  const files = [
    ...sourceFiles.map((file) => join(root, file)),
    ...sourceFolders.flatMap((folder) => listFiles(join(root, folder))),
  ];
  const hash = createHash('sha256');
  for (const file of files.sort()) {
    const stats = statSync(file, { throwIfNoEntry: false });
    hash.update(`${file} ${stats?.size} ${stats?.mtimeMs}\n`);
  }
  return hash.digest('hex');
};

/** @param fingerprint taken before the build began, or null while there is no complete build. */
export const recordBuild = (root: string, fingerprint: string | null): void => {
  const file = join(root, recordFile);
  mkdirSync(dirname(file), { recursive: true });
  writeFileSync(file, fingerprint ?? '');
};

export const isBuildFresh = (root: string): boolean =>
  [recordFile, join('dist', 'package')].every((path) => existsSync(join(root, path))) &&
  readFileSync(join(root, recordFile), 'utf8') === fingerprintSource(root);
