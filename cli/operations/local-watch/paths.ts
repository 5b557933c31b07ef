import { homedir, tmpdir } from 'node:os';
import { isAbsolute, join } from 'node:path';
import type { Environment } from '../../../adapters/os/proxy.ts';
import { hashJson } from '../../../core/canonical.ts';

/** Where a watch keeps its state and its socket, and so where other commands find it. */

/** `StateDirectory` of baton-watch.service. */
const unitFolder = '/var/lib/baton-watch';

/** systemd gives each service its own folder. */
const findServiceFolder = (env: Environment): string | undefined =>
  env['STATE_DIRECTORY']?.split(':').find(Boolean);

const getUserFolder = (env: Environment): string => {
  const xdg = env['XDG_STATE_HOME'] ?? '';
  return join(isAbsolute(xdg) ? xdg : join(homedir(), '.local', 'state'), 'baton');
};

/** @param source identifies what is watched: a file's path, or the validators' keys. */
export const getDefaultStatePath = (source: unknown, env: Environment): string => {
  const service = findServiceFolder(env);
  return service === undefined
    ? join(getUserFolder(env), `watch-${hashJson(source).slice(0, 12)}.json`)
    : join(service, 'watch.json');
};

export const listDefaultFolders = (env: Environment): string[] => [
  getUserFolder(env),
  findServiceFolder(env) ?? unitFolder,
];

export const isDefaultStateName = (name: string): boolean => /^watch(-\w{12})?\.json$/.test(name);

/** macOS allows 103 bytes, and Linux 107. */
const maxSocketPathBytes = 103;

/** @param stateFile an absolute path without symbolic links. */
export const getSocketPath = (stateFile: string): string => {
  const name = `baton-${hashJson(stateFile).slice(0, 16)}.lock`;
  if (process.platform === 'win32') return `\\\\.\\pipe\\${name}`;
  const beside = `${stateFile}.lock`;
  return Buffer.byteLength(beside) <= maxSocketPathBytes ? beside : join(tmpdir(), name);
};
