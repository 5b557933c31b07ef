import { join } from 'node:path';
import { listClientFolder, readClientFile } from '../../adapters/os/client-files.ts';
import type { Storage } from '../../chains/interface/node/launch.ts';
import { findHome, isUnknown, type Command } from './command.ts';
import type { ContainerReader } from './containers.ts';
import type { LaunchHost } from './host.ts';

/** Where a copy of the key may lie, apart from the client's own folders. */

/** Each runtime's settings file, and its folder if that file names none. */
type RuntimeFolders = readonly (readonly [settings: string, data: string])[];
const systemRuntimes: RuntimeFolders = [
  ['etc/docker/daemon.json', 'var/lib/docker'],
  ['var/snap/docker/current/config/daemon.json', 'var/snap/docker/common/var-lib-docker'],
  ['etc/containers/storage.conf', 'var/lib/containers/storage'],
];
const rootlessRuntimes: RuntimeFolders = [
  ['.config/docker/daemon.json', '.local/share/docker'],
  ['.config/containers/storage.conf', '.local/share/containers/storage'],
];
const dataSetting = /(?:"data-root"\s*:|^\s*graphroot\s*=)\s*["'](\/[^"']+)/m;

/** From the disk, because the unit may have left a runtime behind that no longer runs. */
const listVolumeFolders = (base: string, runtimes: RuntimeFolders): string[] =>
  runtimes.flatMap(([settings, data]) => {
    const named = dataSetting.exec(readClientFile(join(base, settings)) ?? '')?.slice(1) ?? [];
    return [join(base, data), ...named].map((folder) => join(folder, 'volumes'));
  });

/** @param commands those of the unit, which run on the host. */
export const listStorage = async (
  commands: readonly Command[],
  containers: ContainerReader,
  host: LaunchHost,
): Promise<Storage> => {
  const failures: string[] = [];
  const attempt = (list: () => string[]): string[] => {
    try {
      return list();
    } catch (error) {
      failures.push((error as Error).message);
      return [];
    }
  };
  const inRoot = (...path: string[]): string => join(host.root, ...path);
  const ownHomes = commands.flatMap((command) =>
    [command, { ...command, environment: {} }].flatMap((variant) => findHome(variant) ?? []),
  );
  const otherHomes = attempt(() => listClientFolder(inRoot('home'))).map((name) =>
    inRoot('home', name),
  );
  const homes = [...new Set([...ownHomes, inRoot('root'), ...otherHomes])];
  const folders = [
    ...containers.mounts,
    ...ownHomes,
    ...commands.map(({ directory }) => directory),
    ...attempt(() => listVolumeFolders(host.root, systemRuntimes)),
    ...homes.flatMap((home) => attempt(() => listVolumeFolders(home, rootlessRuntimes))),
  ];
  for (const runtime of containers.runtimes) {
    const storage = await runtime.through(host).listStorage();
    folders.push(...storage.folders);
    failures.push(...storage.failures);
  }
  return {
    folders: folders.filter((folder) => !isUnknown(folder)),
    sharedFolders: [
      ...['.', 'var/lib', 'opt', 'srv', 'mnt', 'data', 'home'].map((folder) => inRoot(folder)),
      ...homes.flatMap((home) => [home, join(home, '.local/share'), join(home, '.cache')]),
    ],
    failures,
  };
};
