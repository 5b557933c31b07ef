import { lstatSync, readdirSync, readFileSync, realpathSync, type Stats } from 'node:fs';
import { release } from 'node:os';
import { dirname, resolve } from 'node:path';
import { isSea } from 'node:sea';
import { isWithin } from '../../adapters/os/client-files.ts';
import { sampleClocks, type ClockSample } from '../../adapters/os/clock.ts';

/** Reads and parses what the kernel reports about a machine. */

export interface FileFacts {
  readonly kind: 'file' | 'folder' | 'link' | 'other';
  readonly mode: number;
  readonly uid: number;
}

/** Queries about the machine. Null means "does not exist". Any other failure throws. */
export interface Machine {
  readonly uid: number;
  readonly release: string;
  /**
   * The Node binary that runs the guard, and the guard's own file. For the single executable they
   * are the same.
   */
  readonly interpreter: string;
  readonly program: string;
  /** The folders in PATH. */
  readonly path: readonly string[];
  /** Does not follow a symbolic link. */
  file(path: string): FileFacts | null;
  real(path: string): string;
  list(folder: string): readonly string[];
  /** The content of a file, or null if it does not exist. */
  read(path: string): string | null;
  clocks(): Promise<readonly ClockSample[]>;
}

export interface Mount {
  readonly type: string;
  readonly options: readonly string[];
}

export const isTrusted = (machine: Machine, { uid }: FileFacts): boolean =>
  uid === 0 || uid === machine.uid;

export const listParents = (path: string): string[] => {
  const parents: string[] = [];
  for (let current = dirname(path); ; current = dirname(current)) {
    parents.unshift(current);
    if (current === dirname(current)) return parents;
  }
};

/** Resolves all links. For a path that does not exist yet, resolves its nearest existing parent. */
export const resolveExistingPart = (machine: Machine, path: string): string => {
  for (let current = path; ; current = dirname(current)) {
    if (current === dirname(current) || machine.file(current) !== null)
      return machine.real(current);
  }
};

const unescapeOctal = (text: string): string =>
  text.replace(/\\([0-7]{3})/g, (_, digits: string) =>
    String.fromCharCode(Number.parseInt(digits, 8)),
  );

/**
 * Finds the file system of a path in the text of /proc/self/mountinfo. Returns null if there is no
 * match.
 */
export const findMount = (mountinfo: string, path: string): Mount | null => {
  let best: { point: string; mount: Mount } | null = null;
  for (const line of mountinfo.split('\n')) {
    const [front = '', back] = line.split(' - ');
    const point = unescapeOctal(front.split(' ')[4] ?? '');
    const [type, , options = ''] = (back ?? '').split(' ');
    if (back === undefined || type === undefined || !isWithin(path, point)) continue;
    // Of two mounts at the same point, the later one is on top.
    if (best === null || point.length >= best.point.length) {
      best = { point, mount: { type, options: options.split(',') } };
    }
  }
  return best?.mount ?? null;
};

/**
 * The swap devices that are on a disk, from the text of /proc/swaps. Compressed memory (zram)
 * without a backing device does not count. Encrypted swap does, because there is no way to show
 * that its key is random.
 * @throws Error if the text is null.
 */
export const parseDiskSwaps = (
  text: string | null,
  backing: (name: string) => string | null,
): string[] => {
  if (text === null) throw new Error('/proc/swaps does not exist');
  const names = text
    .split('\n')
    .slice(1)
    .map((line) => line.split(/\s/)[0] ?? '')
    .filter((name) => name !== '');
  return names.filter((name) => {
    const [, zram] = /^\/dev\/(zram\d+)$/.exec(name) ?? [];
    // A kernel without zram writeback has no such file.
    return zram === undefined || !['none', null].includes(backing(zram)?.trim() ?? null);
  });
};

/** Since Linux 6.4, a tmpfs can be excluded from swap. */
export const supportsNoswap = (kernel: string): boolean => {
  const [major = 0, minor = 0] = kernel.split('.').map((part) => Number.parseInt(part, 10));
  return major > 6 || (major === 6 && minor >= 4);
};

const nullIfAbsent = <T>(read: () => T): T | null => {
  try {
    return read();
  } catch (cause) {
    if (['ENOENT', 'ENOTDIR'].includes((cause as NodeJS.ErrnoException).code ?? '')) return null;
    throw cause;
  }
};

const getFileKind = (stats: Stats): 'link' | 'folder' | 'file' | 'other' => {
  if (stats.isSymbolicLink()) return 'link';
  if (stats.isDirectory()) return 'folder';
  return stats.isFile() ? 'file' : 'other';
};

const statFile = (path: string): FileFacts => {
  const stats = lstatSync(path);
  const kind = getFileKind(stats);
  return { kind, mode: stats.mode, uid: stats.uid };
};

export const thisMachine: Machine = {
  uid: process.getuid?.() ?? 0,
  release: release(),
  interpreter: process.execPath,
  program: isSea() ? process.execPath : resolve(process.argv[1] ?? ''),
  path: (process.env['PATH'] ?? '').split(':'),
  file: (path) => nullIfAbsent(() => statFile(path)),
  real: (path) => realpathSync(path),
  list: (folder) => readdirSync(folder),
  read: (path) => nullIfAbsent(() => readFileSync(path, 'utf8')),
  clocks: sampleClocks,
};
