import { existsSync, realpathSync } from 'node:fs';
import { basename, join } from 'node:path';
import { listClientFolder, readClientFile } from '../../adapters/os/client-files.ts';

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

/** The values of each setting in `[Service]`. An empty assignment discards those before it. */
export const readServiceSettings = (files: readonly string[]): Map<string, string[]> => {
  const settings = new Map<string, string[]>();
  for (const file of files) {
    const lines = `${readClientFile(file) ?? ''}\n`
      .replaceAll('\r\n', '\n')
      .replaceAll(/^[ \t]*[#;].*\n/gm, '')
      .replaceAll('\\\n', ' ')
      .split('\n')
      .map((line) => line.trim());
    let section = '';
    for (const line of lines) {
      if (line.startsWith('[')) section = line;
      const [, name, value = ''] = /^(\w+)\s*=\s*(.*)$/.exec(line) ?? [];
      if (section !== '[Service]' || name === undefined) continue;
      settings.set(name, value === '' ? [] : [...(settings.get(name) ?? []), value]);
    }
  }
  return settings;
};

const escapes: Readonly<Record<string, string>> = { n: '\n', t: '\t', s: ' ' };

const unescape = (text: string): string =>
  text.replaceAll(/\\(x[0-9a-f]{2}|[nts\\"'; ])/g, (_, code: string) =>
    code.length > 1 ? String.fromCharCode(Number(`0${code}`)) : (escapes[code] ?? code),
  );

const wordPart = /"(?:\\.|[^"\\])*"|'(?:\\.|[^'\\])*'|\\x..|\\.|[^\s"'\\]/gs;
const word = new RegExp(`(?:${wordPart.source})+`, 'gs');

/** Splits a value by systemd's rules for quotes and escapes. */
export const splitWords = (value: string): string[] =>
  (value.match(word) ?? []).map((text) =>
    text.replaceAll(wordPart, (part) => unescape(/^["']/.test(part) ? part.slice(1, -1) : part)),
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
