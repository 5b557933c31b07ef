import { basename, dirname, join, resolve } from 'node:path';
import { registry } from '../chains/registry.ts';
import type { GuardConfig } from './config.ts';
import type { Machine } from './machine-facts.ts';

/** The files that a guard runs as root. Whoever can replace one of them has the key. */

export interface RootProgram {
  readonly field: string;
  readonly path: string;
}

/** These run the first file that their arguments name. */
const runsAnother = /^(env|nice|timeout|(ba|da|z)?sh|node|perl|ruby|python[\d.]*)$/;

/**
 * A bare name counts in every folder up to the one that holds it: a file put into an earlier one
 * would win.
 */
const placesOf = (machine: Machine, name: string): string[] => {
  if (name.includes('/')) return [resolve('/', name)];
  const places = machine.path.map((folder) => resolve('/', folder, name));
  return places.slice(0, places.findIndex((path) => machine.file(path) !== null) + 1);
};

const filesOf = (machine: Machine, [name, ...rest]: readonly string[]): string[] => {
  if (name === undefined) return [];
  const at = runsAnother.test(basename(name)) ? rest.findIndex((word) => /^\/\S+$/.test(word)) : -1;
  return [...placesOf(machine, name), ...(at === -1 ? [] : filesOf(machine, rest.slice(at)))];
};

/**
 * @param isInstalled before that, the guard lies anywhere: the installer copies it below
 * /opt/baton.
 */
export const programsOf = (
  { chain }: GuardConfig,
  machine: Machine,
  isInstalled: boolean,
): RootProgram[] => {
  const { interpreter, program } = machine;
  const own = isInstalled ? [program, join(dirname(program), 'blst.node')] : [];
  const commands = Object.entries(registry[chain.kind]?.commandsOf?.(chain) ?? {});
  return [
    ...(interpreter === program ? [] : [{ field: 'node', path: interpreter }]),
    ...own.map((path) => ({ field: 'guard', path })),
    ...commands.flatMap(([field, argv]) =>
      filesOf(machine, argv ?? []).map((path) => ({ field: `chain.${field}`, path })),
    ),
  ];
};
