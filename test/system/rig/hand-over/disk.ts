import { createHash } from 'node:crypto';
import { lstatSync, readdirSync, readFileSync, readlinkSync, type Stats } from 'node:fs';
import { join } from 'node:path';
import type { RigNode } from '../node.ts';
import { paths, type Site } from './site.ts';

/** Reads a machine's disk from outside. */

/** A description of each file or property, by its name. */
export type Snapshot = Readonly<Record<string, string>>;

const operatorFolders = ['/etc', '/home', '/mnt', '/srv'];
/** What an installed guard adds, and what a boot rewrites. */
const ignored =
  /^\/etc\/(baton|needrestart|group|gshadow|resolv\.conf|localtime)|baton-guard@|run-baton\.mount|\.service\.d(\/baton\.conf)?$/;

function* walk(node: RigNode, site: Site, path: string): Generator<[string, Stats]> {
  const stats = lstatSync(join(node.root, path), { throwIfNoEntry: false });
  if (stats === undefined || site.scratch?.test(path)) return;
  yield [path, stats];
  if (!stats.isDirectory()) return;
  for (const name of readdirSync(join(node.root, path))) yield* walk(node, site, join(path, name));
}

const readContent = (file: string, stats: Stats): string => {
  if (stats.isSymbolicLink()) return readlinkSync(file);
  return stats.isFile()
    ? createHash('sha256').update(readFileSync(file)).digest('hex').slice(0, 16)
    : '';
};

/** The type, mode, owner and content of the operator's files, folders and links. */
export const snapshotFiles = (node: RigNode, site: Site): Snapshot =>
  Object.fromEntries(
    operatorFolders
      .flatMap((folder) => [...walk(node, site, folder)])
      .filter(([path]) => !ignored.test(path))
      .map(([path, stats]) => {
        const content = site.signState?.test(path) ? '' : readContent(join(node.root, path), stats);
        return [path, `${stats.mode.toString(8)} ${stats.uid}:${stats.gid} ${content}`];
      }),
  );

export const listChanges = (before: Snapshot, after: Snapshot): string[] =>
  Object.keys({ ...before, ...after })
    .filter((name) => before[name] !== after[name])
    .map((name) => `${name} was [${before[name] ?? 'absent'}] and is [${after[name] ?? 'absent'}]`);

/** The operator's files and the kept ones that have exactly this content. */
export const findCopies = (node: RigNode, site: Site, content: Buffer): string[] =>
  [...operatorFolders, `${paths.stateDir}/hand-over`]
    .flatMap((folder) => [...walk(node, site, folder)])
    .filter(([, stats]) => stats.isFile() && stats.size === content.length)
    .map(([path]) => path)
    .filter((path) => readFileSync(join(node.root, path)).equals(content));
