import { existsSync, realpathSync } from 'node:fs';
import { basename, join } from 'node:path';
import { listClientFolder, readClientFile } from '../../adapters/os/client-files.ts';
import { parseUnitSettings } from '../../adapters/os/unit-syntax.ts';

/**
 * Finds and parses a unit's files. `systemctl show` drops the quoting of a command, and knows
 * nothing of an edit until the next reload or boot.
 */

/** The unit file, and then its drop-ins in the order in which they apply. */
export const listUnitFiles = (
  unit: string,
  properties: ReadonlyMap<string, string>,
  folders: readonly string[],
): string[] => {
  const names = [unit, unit.replace(/@.*\./, '@.')];
  const fragment = [
    ...names.flatMap((name) => folders.map((folder) => join(folder, name))),
    properties.get('FragmentPath') ?? '',
  ].find(existsSync);
  if (fragment === undefined) throw new Error(`${unit} has no unit file`);
  if (isMask(fragment)) throw new Error(`${unit} is masked by ${fragment}`);
  const dropIns = [
    ...folders
      .flatMap((folder) => [...names, 'service'].map((name) => join(folder, `${name}.d`)))
      .flatMap((folder) => listClientFolder(folder).map((name) => join(folder, name))),
    ...(properties.get('DropInPaths') ?? '').split(' '),
  ].filter((file) => /^[^.].*\.conf$/.test(basename(file)) && existsSync(file));
  const effective = [...new Set(dropIns.map((file) => basename(file)))]
    .sort()
    .flatMap((name) => dropIns.find((file) => basename(file) === name) ?? []);
  return [fragment, ...effective.filter((file) => !isMask(file))];
};

const isMask = (file: string): boolean => realpathSync(file) === '/dev/null';

export const readServiceSettings = (files: readonly string[]): Map<string, string[]> =>
  parseUnitSettings(
    files.map((file) => readClientFile(file) ?? ''),
    ['Service'],
  );

/** Unlike a shell, systemd expands no variable here, and keeps the spaces in an unquoted value. */
export const parseEnvironmentFile = (text: string): Record<string, string> => {
  const assignment =
    /^[ \t]*(\w+)[ \t]*=[ \t]*(?:'([^']*)'|"((?:\\.|[^"\\])*)")?((?:\\.|[^\n\\])*)/gms;
  const variables: Record<string, string> = {};
  for (const [, name = '', single = '', double = '', bare = ''] of text.matchAll(assignment)) {
    variables[name] =
      single +
      double.replaceAll(/\\(?:\n|(["\\`$]))/g, '$1') +
      bare.trim().replaceAll(/\\(?:\n|(.))/g, '$1');
  }
  return variables;
};
