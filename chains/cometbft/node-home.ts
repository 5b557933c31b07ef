import { basename, join, resolve } from 'node:path';
import { findFlag } from '../client-check.ts';
import type { UnitLaunch } from '../hand-over.ts';

/** Finds a CometBFT node's home folder, and reads and edits its config.toml. */

export const signerSetting = 'priv_validator_laddr';

export interface NodeHome {
  /** The unit names no home, so this is the only default folder that fits its program. */
  readonly isGuessed: boolean;
  readonly folder: string;
  readonly configFile: string;
  readonly keyFile: string;
  readonly stateFile: string;
  /** Where the node listens for a remote signer. Empty if it signs with `keyFile`. */
  readonly signerAddress: string;
  /** A flag or variable sets `signerAddress`, so config.toml has no effect on it. */
  readonly isOverridden: boolean;
}

/** A setting belongs to the last table above it, so the node's own come before the first one. */
const splitAtFirstTable = (text: string): [top: string, tables: string] => {
  const index = text.search(/^[ \t]*\[/m);
  return index === -1 ? [text, ''] : [text.slice(0, index), text.slice(index)];
};

/** Forks of Tendermint 0.35, such as Sei, have `laddr`, `key-file` and `state-file` in this table. */
const forkTable = /^[ \t]*\[priv-validator\][^\n]*\n/m;

/** Splits the text around the part that holds the setting, and gives its name there. */
const locate = (
  text: string,
  setting: string,
): { before: string; section: string; after: string; name: string } => {
  const table = forkTable.exec(text);
  const start = table ? table.index + table[0].length : 0;
  const [section, after] = splitAtFirstTable(text.slice(start));
  const name = table ? setting.replace('priv_validator_', '').replace('_', '-') : setting;
  return { before: text.slice(0, start), section, after, name };
};

const settingPattern = (name: string): RegExp =>
  new RegExp(String.raw`^([ \t]*${name}[ \t]*=[ \t]*)(?:"([^"\n]*)"|'([^'\n]*)')`, 'm');

const readSetting = (text: string, setting: string): string | undefined => {
  const { section, name } = locate(text, setting);
  const match = settingPattern(name).exec(section);
  return match?.[2] ?? match?.[3];
};

/** Changes that one value, and keeps every other byte. */
export const withSignerAddress = (text: string, address: string): string => {
  const { before, section, after, name } = locate(text, signerSetting);
  const pattern = settingPattern(name);
  if (!pattern.test(section)) return `${before}${name} = "${address}"\n${section}${after}`;
  return before + section.replace(pattern, (_, start: string) => `${start}"${address}"`) + after;
};

const toConfigFile = (home: string): string => join(home, 'config', 'config.toml');

/** `gaiad` reads GAIAD_HOME, and keeps its files in ~/.gaia or ~/.gaiad. */
const listProgramNames = ({ args }: UnitLaunch): string[] =>
  args.filter((arg) => /^[\w./-]+$/.test(arg) && !arg.startsWith('-')).map((arg) => basename(arg));

const findNamedHome = (launch: UnitLaunch): string | undefined => {
  const variables = [
    ...listProgramNames(launch).map((name) => `${name.toUpperCase()}_HOME`),
    ...['DAEMON_HOME', 'CMTHOME', 'TMHOME'],
  ];
  const flag = findFlag(launch, '--home')?.replace(
    /\$\{?(\w+)\}?/g,
    (text, name: string) => launch.environment[name] ?? text,
  );
  return flag ?? variables.map((name) => launch.environment[name]).find(Boolean);
};

const guessHome = (launch: UnitLaunch): string | undefined => {
  const { userHome, list } = launch;
  if (userHome === null) return undefined;
  const homes = list(userHome).filter(
    (name) =>
      /^\.[\w-]+$/.test(name) && list(join(userHome, name, 'config')).includes('genesis.json'),
  );
  const names = listProgramNames(launch).flatMap((name) => [name, name.replace(/d$/, '')]);
  const named = homes.filter((home) => names.includes(home.slice(1)));
  const [only, ...others] = named.length > 0 ? named : homes;
  return only === undefined || others.length > 0 ? undefined : join(userHome, only);
};

const findOverride = (launch: UnitLaunch): string | undefined =>
  findFlag(launch, `--${signerSetting}`) ??
  Object.entries(launch.environment).find(([name]) =>
    name.endsWith(`_${signerSetting.toUpperCase()}`),
  )?.[1];

/**
 * @param given the folder that the operator named.
 * @returns null if the home is unknown, or its config.toml cannot be read.
 */
export const findNodeHome = (launch: UnitLaunch, given?: string): NodeHome | null => {
  // A container's paths are not this machine's.
  const named = given ?? (launch.userHome === null ? undefined : findNamedHome(launch));
  const found = named ?? guessHome(launch);
  if (found === undefined) return null;
  const folder = resolve(launch.workingDirectory, found);
  const configFile = toConfigFile(folder);
  const text = launch.read(configFile);
  if (text === null) return null;
  const readPath = (name: string, fallback: string): string =>
    resolve(folder, readSetting(text, name) ?? fallback);
  const override = findOverride(launch);
  return {
    isGuessed: named === undefined,
    folder,
    configFile,
    keyFile: readPath('priv_validator_key_file', 'config/priv_validator_key.json'),
    stateFile: readPath('priv_validator_state_file', 'data/priv_validator_state.json'),
    signerAddress: override ?? readSetting(text, signerSetting) ?? '',
    isOverridden: override !== undefined,
  };
};
