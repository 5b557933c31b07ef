import { lstatSync, readdirSync, readFileSync, realpathSync, type Stats } from 'node:fs';
import { release } from 'node:os';
import { dirname, normalize, resolve } from 'node:path';
import { isSea } from 'node:sea';
import { sampleClocks, type ClockSample } from '../adapters/os/clock.ts';

/** What the kernel tells of a machine, in its own texts. */

export interface FileFacts {
  readonly kind: 'file' | 'folder' | 'link' | 'other';
  readonly mode: number;
  readonly uid: number;
}

/** What is asked of the machine; null is "not there", and what cannot be told throws. */
export interface Machine {
  readonly uid: number;
  readonly release: string;
  /** The Node that runs the guard, and the guard's own file. The single executable is both. */
  readonly interpreter: string;
  readonly program: string;
  /** The folders in which commands are looked for. */
  readonly path: readonly string[];
  /** Of the path itself, not of what a link leads to. */
  file(path: string): FileFacts | null;
  real(path: string): string;
  list(folder: string): readonly string[];
  /** The text of a file of the kernel; null when it is not there. */
  read(path: string): string | null;
  clocks(): Promise<readonly ClockSample[]>;
}

export interface Mount {
  readonly type: string;
  readonly options: readonly string[];
}

/** Both are absolute; `..` leads nowhere else. */
export const isWithin = (path: string, folder: string): boolean =>
  `${normalize(path)}/`.startsWith(
    folder === '/' ? '/' : `${normalize(folder).replace(/\/$/, '')}/`,
  );

export const isTrusted = (machine: Machine, { uid }: FileFacts): boolean =>
  uid === 0 || uid === machine.uid;

export const parentsOf = (path: string): string[] => {
  const parents: string[] = [];
  for (let at = dirname(path); ; at = dirname(at)) {
    parents.unshift(at);
    if (at === dirname(at)) return parents;
  }
};

/**
 * As it is when every link is followed; of what is not there yet, the folder that it will come
 * into.
 */
export const existingPart = (machine: Machine, path: string): string => {
  for (let at = path; ; at = dirname(at)) {
    if (at === dirname(at) || machine.file(at) !== null) return machine.real(at);
  }
};

const unescaped = (text: string): string =>
  text.replace(/\\([0-7]{3})/g, (_, digits: string) =>
    String.fromCharCode(Number.parseInt(digits, 8)),
  );

/**
 * The file system that a path lies on, by the text of /proc/self/mountinfo; null when it cannot be
 * told.
 */
export const mountOf = (mountinfo: string, path: string): Mount | null => {
  let found: { point: string; mount: Mount } | null = null;
  for (const line of mountinfo.split('\n')) {
    const [front = '', back] = line.split(' - ');
    const point = unescaped(front.split(' ')[4] ?? '');
    const [type, , options = ''] = (back ?? '').split(' ');
    if (back === undefined || type === undefined || !isWithin(path, point)) continue;
    // Of two at one point, the later one lies on top.
    if (found === null || point.length >= found.point.length) {
      found = { point, mount: { type, options: options.split(',') } };
    }
  }
  return found?.mount ?? null;
};

/**
 * Names of the swaps that are on a disk, by the text of /proc/swaps. Compressed memory (zram) that
 * writes to no device is none. An encrypted one is: whether its key is random cannot be shown.
 * @throws Error when there is no such text.
 */
export const swapsOf = (
  text: string | null,
  backing: (name: string) => string | null,
): string[] => {
  if (text === null) throw new Error('/proc/swaps is not there');
  const names = text
    .split('\n')
    .slice(1)
    .map((line) => line.split(/\s/)[0] ?? '')
    .filter((name) => name !== '');
  return names.filter((name) => {
    const [, zram] = /^\/dev\/(zram\d+)$/.exec(name) ?? [];
    // A kernel that cannot write it back has no such file.
    return zram === undefined || !['none', null].includes(backing(zram)?.trim() ?? null);
  });
};

/** Linux 6.4 can keep a tmpfs out of the swap. */
export const takesNoswap = (kernel: string): boolean => {
  const [major = 0, minor = 0] = kernel.split('.').map((part) => Number.parseInt(part, 10));
  return major > 6 || (major === 6 && minor >= 4);
};

const absent = <T>(ask: () => T): T | null => {
  try {
    return ask();
  } catch (cause) {
    if (['ENOENT', 'ENOTDIR'].includes((cause as NodeJS.ErrnoException).code ?? '')) return null;
    throw cause;
  }
};

const kindOf = (found: Stats): 'link' | 'folder' | 'file' | 'other' => {
  if (found.isSymbolicLink()) return 'link';
  if (found.isDirectory()) return 'folder';
  return found.isFile() ? 'file' : 'other';
};

const factsOf = (path: string): FileFacts => {
  const found = lstatSync(path);
  const kind = kindOf(found);
  return { kind, mode: found.mode, uid: found.uid };
};

export const thisMachine: Machine = {
  uid: process.getuid?.() ?? 0,
  release: release(),
  interpreter: process.execPath,
  program: isSea() ? process.execPath : resolve(process.argv[1] ?? ''),
  path: (process.env['PATH'] ?? '').split(':'),
  file: (path) => absent(() => factsOf(path)),
  real: (path) => realpathSync(path),
  list: (folder) => readdirSync(folder),
  read: (path) => absent(() => readFileSync(path, 'utf8')),
  clocks: sampleClocks,
};
