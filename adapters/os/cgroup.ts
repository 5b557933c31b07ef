import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';

/** Looks for a unit's processes in its cgroups, for when systemd does not count them. */

/** Where systemd mounts its tree under cgroup v1, hybrid and v2. */
const cgroupRoots: readonly string[] = [
  '/sys/fs/cgroup/systemd',
  '/sys/fs/cgroup/unified',
  '/sys/fs/cgroup',
];
const maxFolders = 1_000;

/** `a-b.slice` is inside `a.slice`. */
const slicePath = (slice: string): string => {
  if (slice === '-.slice' || slice === '') return '/';
  const parts = slice.replace(/\.slice$/, '').split('-');
  return `/${parts.map((_, index) => `${parts.slice(0, index + 1).join('-')}.slice`).join('/')}`;
};

/**
 * Every cgroup that may hold the unit's processes. systemd reports no cgroup for a unit that it
 * considers empty, and no slice for a masked one.
 */
export const getCgroupPaths = (
  unit: string,
  properties: { controlGroup: string; slice: string },
): string[] => {
  const [, prefix] = /^([^@]+)@/.exec(unit) ?? [];
  const slices = [
    ...(properties.slice === '' ? [] : [properties.slice]),
    'system.slice',
    // The slice of a template instance. Dashes in its name are escaped, so they do not nest.
    ...(prefix === undefined ? [] : [`system-${prefix.replaceAll('-', String.raw`\x2d`)}.slice`]),
  ];
  const paths = slices.map((slice) => join(slicePath(slice), unit));
  return [
    ...new Set([
      ...(properties.controlGroup === '' || properties.controlGroup === '/'
        ? []
        : [properties.controlGroup]),
      ...paths,
    ]),
  ];
};

const isAbsent = (cause: unknown): boolean =>
  ['ENOENT', 'ENODEV'].includes((cause as NodeJS.ErrnoException).code ?? '');

/** True if a process is in this cgroup or below it, or if that cannot be determined. */
const mayHaveProcesses = (top: string): boolean => {
  const pending = [top];
  for (let visited = 0; visited < maxFolders; visited += 1) {
    const folder = pending.pop();
    if (folder === undefined) return false;
    try {
      if (readFileSync(join(folder, 'cgroup.procs'), 'utf8').trim() !== '') return true;
      for (const entry of readdirSync(folder, { withFileTypes: true })) {
        if (entry.isDirectory()) pending.push(join(folder, entry.name));
      }
    } catch (cause) {
      if (!isAbsent(cause)) return true;
    }
  }
  return true;
};

/**
 * True only if the tree is readable, and none of these cgroups or their descendants has a process.
 */
export const cgroupsEmpty = (
  paths: readonly string[],
  roots: readonly string[] = cgroupRoots,
): boolean => {
  const readable = roots.filter((root) => existsSync(join(root, 'cgroup.procs')));
  return (
    readable.length > 0 &&
    !readable.some((root) => paths.some((path) => mayHaveProcesses(join(root, path))))
  );
};
