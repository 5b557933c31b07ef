import { opendirSync } from 'node:fs';
import { basename } from 'node:path';
import type { UnitLaunch } from '../../chains/hand-over.ts';
import { runCommand, type Systemctl } from '../../adapters/os/commands.ts';
import { containerTools } from '../../adapters/os/workload.ts';
import { inspectLaunch } from '../client-watch.ts';

/** How the validator's unit runs its client, as far as that tells where the client's key is. */

const maxNames = 2_000;
const timeoutMs = 5_000;

/** Reads a limited number of names, because a database folder may hold millions. */
export const listFolder = (folder: string): string[] => {
  const names: string[] = [];
  try {
    const handle = opendirSync(folder);
    try {
      for (let entry = handle.readSync(); entry; entry = handle.readSync()) {
        if (names.push(entry.name) >= maxNames) break;
      }
    } finally {
      handle.closeSync();
    }
  } catch {
    // Most places that may hold a key do not exist.
  }
  return names.sort();
};

const parseEnvironmentFile = (text: string): [string, string][] =>
  [...text.matchAll(/^\s*(\w+)=["']?([^\s"']*)/gm)].map(([, name = '', value = '']) => [
    name,
    value,
  ]);

export const findUser = async (name: string): Promise<{ uid: number; home: string } | null> => {
  const argv = ['getent', 'passwd', name === '' ? 'root' : name];
  const { exitCode, stdout } = await runCommand(argv, { timeoutMs });
  const [, , uid, , , home] = stdout.split(':');
  return exitCode === 0 && home !== undefined ? { uid: Number(uid), home } : null;
};

export const inspectUnitLaunch = async (
  systemctl: Pick<Systemctl, 'properties' | 'commandLines' | 'show'>,
  unit: string,
): Promise<UnitLaunch> => {
  const launch = await inspectLaunch(systemctl, unit);
  const shown = await systemctl.show(unit, [
    ...['ExecStart', 'EnvironmentFiles', 'User', 'WorkingDirectory'],
  ]);
  const find = (pattern: RegExp): string => pattern.exec(shown)?.[1] ?? '';
  const variables = [...shown.matchAll(/^EnvironmentFiles=(\S+)/gm)].flatMap(([, file = '']) =>
    parseEnvironmentFile(launch.read(file) ?? ''),
  );
  const environment = { ...launch.environment, ...Object.fromEntries(variables) };
  const isContainer = launch.args.some((arg) => containerTools.test(basename(arg)));
  const userHome = environment['HOME'] ?? (await findUser(find(/^User=(.*)/m)))?.home ?? null;
  return {
    ...launch,
    environment,
    configuredArgs: find(/argv\[\]=(.*?) ; ignore_errors=/).match(/[^\s"']+/g) ?? [],
    workingDirectory: find(/^WorkingDirectory=[!-]?(\/.*)/m) || '/',
    userHome: isContainer ? null : userHome,
    list: listFolder,
  };
};
