import { normalize } from '../../../chains/ethereum/node/clients/settings.ts';
import type { Invocation } from '../../../chains/interface/node/launch.ts';

/** Parses what the script of inspect-script.ts prints. */

/** A command of a unit, with only the queried arguments. Its paths are not on this machine. */
export interface UnitCommand extends Invocation {
  readonly unit: string;
  readonly isRunning: boolean;
  readonly user: string;
  /** The program's absolute path, if it was found. */
  readonly program: string | undefined;
  /** The queried settings of each file that the command may read, as pairs of name and value. */
  readonly files: ReadonlyMap<string, readonly Pair[]>;
  /** The public half of each Solana keypair that it names, by path. */
  readonly keypairs: ReadonlyMap<string, Uint8Array>;
}

export interface ScriptOutput {
  /** The lines about the machine itself, by tag. */
  readonly machine: ReadonlyMap<string, string>;
  readonly commands: readonly UnitCommand[];
}

type Pair = readonly [name: string, value: string];

const splitAt = (separator: string, text: string): Pair => {
  const [name = '', ...rest] = text.split(separator);
  return [name, rest.join(separator)];
};

const parseLines = (text: string): Pair[] => text.split('\n').map((line) => splitAt(' ', line));

const listValues = (text: string, wanted: string): string[] =>
  parseLines(text).flatMap(([tag, value]) => (tag === wanted ? [value] : []));

const listPairs = (text: string, tag: string): Pair[] =>
  listValues(text, tag).map((value) => splitAt('=', value));

const parseCommand = (text: string): UnitCommand => {
  const [state, unit] = splitAt(' ', listValues(text, 'command').join());
  const files = text.split(/^(?=file )/m).slice(1);
  return {
    unit,
    isRunning: state === 'running',
    user: listValues(text, 'user').join(),
    userHome: listValues(text, 'home').join() || null,
    program: listValues(text, 'program')[0],
    args: listValues(text, 'arg'),
    environment: Object.fromEntries(listPairs(text, 'env')),
    files: new Map(
      files.map((part) => [listValues(part, 'file').join(), listPairs(part, 'setting')]),
    ),
    keypairs: new Map(
      listPairs(text, 'keypair').map(([path, bytes]) => [
        path,
        Uint8Array.from(bytes.split(',').map(Number)),
      ]),
    ),
    image: null,
    locate: () => null,
    toCommand: (args) => [...args],
  };
};

export const parseScriptOutput = (text: string): ScriptOutput => {
  const [machine = '', ...commands] = `\n${text}`.split(/^(?=command )/m);
  return { machine: new Map(parseLines(machine)), commands: commands.map(parseCommand) };
};

/** The values of a setting and its aliases in one of the command's files. */
export const listSettings = (
  { files }: UnitCommand,
  file: string | undefined,
  ...names: string[]
): string[] =>
  (files.get(file ?? '') ?? [])
    .filter(([name]) => names.map(normalize).includes(normalize(name)))
    .map(([, value]) => value);

/** Undefined for a value that the script has replaced. */
export const ifKnown = (value: string | undefined): string | undefined =>
  value === undefined || value.includes('$') ? undefined : value;

/** A client's default, unless a variable may stand for a flag that changes it. */
export const ifDefaultApplies = <T>({ args }: Invocation, value: T): T | undefined =>
  args.includes('$') ? undefined : value;
