import { join } from 'node:path';
import { logAndReturn } from '../../adapters/os/failure-log.ts';
import { readOptionalText, writeAtomically } from './files.ts';

/** The settings of `sam deploy`. People and `sam deploy --save-params` both edit the file. */

export const samconfigFile = 'samconfig.toml';

export interface DeployTarget {
  readonly stack?: string | undefined;
  readonly region?: string | undefined;
}

const toPath = (key: string): string => key.replaceAll(/["'\s]/g, '');

/** The one-line strings of a TOML file, by their dotted path. Other values are skipped. */
const readStrings = (text: string): Map<string, string> => {
  const strings = new Map<string, string>();
  let table = '';
  for (const line of text.replaceAll(/("""|''')[^]*?\1/g, '0').split('\n')) {
    const header = /^\s*\[([\w.\s"'-]+)\]\s*(#.*)?$/.exec(line.trimEnd())?.[1];
    if (header !== undefined) table = `${toPath(header)}.`;
    const [, key, , value] = /^([\w.\s"'-]+)=\s*(["'])([\w-]+)\2/.exec(line) ?? [];
    if (key !== undefined && value !== undefined) strings.set(`${table}${toPath(key)}`, value);
  }
  return strings;
};

/** The default environment. As in SAM, the command's own table comes before the global one. */
export const parseDeployTarget = (text: string): DeployTarget => {
  const strings = readStrings(text);
  const find = (key: string): string | undefined =>
    strings.get(`default.deploy.parameters.${key}`) ??
    strings.get(`default.global.parameters.${key}`);
  return { stack: find('stack_name'), region: find('region') };
};

/** Empty unless the current folder is one that `baton eject` wrote: others belong to other applications. */
export const readDeployTarget = async (): Promise<DeployTarget> => {
  const [text, guardVersion] = await Promise.all(
    [samconfigFile, 'guard/VERSION'].map((file) =>
      readOptionalText(file).catch(logAndReturn(`Reading ${file}`, undefined)),
    ),
  );
  return text === undefined || guardVersion === undefined ? {} : parseDeployTarget(text);
};

/** The default environment's tables for `sam deploy`, each up to the next table. */
const deployTables =
  /^[ \t]*\[default\.(?:deploy|global)\.parameters\].*\r?\n(?:(?![ \t]*\[).*\r?\n?)*/gm;

/** Changes a parameter's value wherever a plain `sam deploy` would set it, and adds none. */
export const replaceOverride = (text: string, name: string, value: string): string => {
  const override = new RegExp(
    `(?<!^[ \\t]*#.*)(\\b${name}(?:,ParameterValue)? ?= ?[\\\\"']*)\\w+`,
    'gm',
  );
  return text.replaceAll(deployTables, (table) => table.replaceAll(override, `$1${value}`));
};

/**
 * Keeps a later `sam deploy` in the folder from undoing a parameter of this stack.
 * @returns whether the file had another value.
 */
export const correctOverride = async (
  folder: string,
  { stack, region }: DeployTarget,
  { name, value }: { readonly name: string; readonly value: string },
): Promise<boolean> => {
  const file = join(folder, samconfigFile);
  const text = (await readOptionalText(file)) ?? '';
  const target = parseDeployTarget(text);
  const isSameStack = target.stack === stack && (target.region ?? region) === region;
  const corrected = replaceOverride(text, name, value);
  if (!isSameStack || corrected === text) return false;
  await writeAtomically(corrected, file, { exactly: text });
  return true;
};
