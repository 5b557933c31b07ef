import { parse as parseToml, TomlError } from 'smol-toml';
import { parse as parseYaml, YAMLError } from 'yaml';
import { readClientFile } from '../../../../adapters/os/client-files.ts';
import { isRecord } from '../../../../core/config/chain-rules.ts';
import type { Invocation } from '../../../interface/node/launch.ts';

/** A client's options. Flags override variables, which override the configuration file. */
export interface Settings {
  /** Takes an option's name and its aliases, without the leading dashes. */
  get(...names: string[]): string | undefined;
  list(...names: string[]): string[];
  isOn(...names: string[]): boolean;
  readonly files: readonly string[];
  /** Why the configuration file could not be read, as a clause. */
  readonly failure: string | null;
}

export interface SettingsSyntax {
  readonly file?: { readonly options: readonly string[]; readonly format: 'YAML' | 'TOML' };
  readonly variablePrefix?: RegExp;
}

interface Option {
  readonly name: string;
  readonly values: string[];
}

/** Makes `data-dir`, `dataDir` and `DATA_DIR` the same. */
export const normalize = (name: string): string => name.replace(/[-_.]/g, '').toLowerCase();

const parseFlags = (args: readonly string[]): Option[] => {
  const options: Option[] = [];
  for (const arg of args) {
    // Nimbus also takes `--name:value`, and a short flag may touch its path, as in `-c/etc/teku`.
    const [, name, value] = /^--?([\w.-]+)(?:[=:]?(.+))?$/s.exec(arg) ?? [];
    if (name === undefined) options.at(-1)?.values.push(arg);
    else options.push({ name, values: value === undefined || value === '=' ? [] : [value] });
  }
  return options;
};

const flatten = (value: unknown, name = ''): Option[] =>
  isRecord(value)
    ? Object.entries(value).flatMap(([key, inner]) => flatten(inner, `${name}.${key}`))
    : [{ name, values: [value].flat().map(String) }];

const findErrorLine = (error: unknown): number | undefined => {
  if (error instanceof YAMLError) return error.linePos?.[0].line;
  return error instanceof TomlError ? error.line : undefined;
};

/** Parsing the entries of a thousand keys at each inventory would delay signatures. */
const documents = new Map<string, { text: string; value: unknown }>();

/** YAML scalars stay text, because a public key looks like a number. Undefined if it is missing. */
export const readDocument = (file: string, format: 'YAML' | 'TOML'): unknown => {
  const text = readClientFile(file);
  if (text === null) return undefined;
  const known = documents.get(`${format}:${file}`);
  if (known?.text === text) return known.value;
  try {
    const value: unknown =
      format === 'TOML'
        ? parseToml(text, { integersAsBigInt: true })
        : parseYaml(text, { schema: 'failsafe', uniqueKeys: false, logLevel: 'error' });
    documents.set(`${format}:${file}`, { text, value });
    return value;
  } catch (error) {
    // oxlint-disable-next-line preserve-caught-error -- it quotes the file, which may hold a password
    throw new Error(`${file}:${findErrorLine(error) ?? 1} is not valid ${format}`);
  }
};

export const readSettings = (
  { args, environment, locate }: Pick<Invocation, 'args' | 'environment' | 'locate'>,
  { file, variablePrefix }: SettingsSyntax,
): Settings => {
  const variables = Object.entries(environment).flatMap(([name, value]) =>
    variablePrefix?.test(name) ? [{ name: name.replace(variablePrefix, ''), values: [value] }] : [],
  );
  const sources = [parseFlags(args), variables];
  const find = (names: readonly string[]): Option[] =>
    sources
      .map((options) =>
        options.filter(({ name }) => names.map(normalize).includes(normalize(name))),
      )
      .find((options) => options.length > 0) ?? [];
  const get = (...names: string[]): string | undefined =>
    find(names).at(-1)?.values[0] || undefined;

  const files: string[] = [];
  let failure: string | null = null;
  const named = file && get(...file.options);
  if (file && named !== undefined) {
    try {
      const path = locate(named);
      if (path !== null) files.push(path);
      const document = path === null ? undefined : readDocument(path, file.format);
      if (document === undefined) failure = `the configuration file ${named} was not found`;
      else sources.push(flatten(document));
    } catch (error) {
      failure = (error as Error).message;
    }
  }
  return {
    get,
    list: (...names) =>
      find(names)
        .flatMap(({ values }) => values.flatMap((value) => value.split(',')))
        .map((value) => value.trim())
        .filter((value) => value !== ''),
    isOn: (...names) => find(names).length > 0 && !/^(false|off|no|0)$/i.test(get(...names) ?? ''),
    files,
    failure,
  };
};
