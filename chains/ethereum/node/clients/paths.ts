import { realpathSync } from 'node:fs';
import { basename, dirname, join, relative } from 'node:path';
import { isSameFile, unlessMissing } from '../../../../adapters/os/client-files.ts';
import type { Client } from './client.ts';

/** Also works for a folder that the client has yet to create. */
const resolveParents = (path: string): string =>
  unlessMissing(() => realpathSync.native(path)) ??
  join(resolveParents(dirname(path)), basename(path));

/** The path from `folder` down to `path`, however each is spelled. Null if it lies elsewhere. */
export const findInnerPath = (folder: string, path: string): string | null => {
  const spelled = relative(folder, path);
  if (!spelled.startsWith('..')) return spelled;
  if (isSameFile(folder, path)) return '';
  const resolved = relative(resolveParents(folder), resolveParents(path));
  return resolved.startsWith('..') ? null : resolved;
};

export const isInside = (folders: readonly string[], path: string): boolean =>
  folders.some((folder) => findInnerPath(folder, path) !== null);

/** Leaves out the paths that cannot be found on this machine. */
export const locateAll = (
  { view }: Client,
  paths: readonly (string | undefined)[] = [],
): string[] => paths.flatMap((path) => (path === undefined ? [] : (view.locate(path) ?? [])));
