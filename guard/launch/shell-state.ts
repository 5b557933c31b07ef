import { isDeepStrictEqual } from 'node:util';
import { removeDuplicates, type Command } from './command.ts';

/** What a shell knows on one possible path through a script. */

export interface ShellState extends Pick<Command, 'directory' | 'mounts' | 'hasHiddenVariables'> {
  /** Every variable is an array, as in bash. `@` holds the positional parameters. */
  readonly variables: Readonly<Record<string, readonly string[]>>;
  readonly exported: readonly string[];
  readonly exportsAll: boolean;
  /** Whether the last command succeeded; null if only running it would tell. */
  readonly status: boolean | null;
  /** Commands are skipped until this jump arrives. */
  readonly jump: 'return' | 'break' | 'continue' | null;
}

const maxPaths = 32;
const maxValueLength = 256 * 1024;
const setByShell =
  /^([$!?_]|E?UID|PPID|RANDOM|SECONDS|SHELL|OLDPWD|LOGNAME|OPT(ARG|IND)|(HOST|OS|BASH)\w*(NAME|TYPE|VERSION))$/;

/** Empty if the variable is not set. */
export const getVariable = (state: ShellState, name: string): readonly string[] => {
  const parameters = state.variables['@'] ?? [];
  if (name === '*') return parameters;
  if (name === '#') return [String(parameters.length)];
  if (name === 'PWD') return [state.directory];
  if (/^[1-9]/.test(name)) return parameters.slice(Number(name) - 1, Number(name));
  const isHidden = state.hasHiddenVariables || setByShell.test(name);
  return state.variables[name] ?? (isHidden ? [`$${name}`] : []);
};

export const exportVariable = (state: ShellState, name: string): ShellState =>
  state.exported.includes(name) ? state : { ...state, exported: [...state.exported, name] };

export const setVariable = (
  state: ShellState,
  name: string,
  values: readonly string[],
): ShellState => {
  if (values.join(' ').length > maxValueLength) throw new Error(`the value of ${name} is too long`);
  return {
    ...(state.exportsAll && name !== '@' ? exportVariable(state, name) : state),
    variables: { ...state.variables, [name]: values },
  };
};

export const forgetVariables = (state: ShellState, names: readonly string[]): ShellState =>
  names.reduce((result, name) => setVariable(result, name, [`$${name}`]), state);

/** Keeps only what both paths agree on. */
export const mergePaths = (first: ShellState, second: ShellState): ShellState => {
  const different = Object.keys({ ...first.variables, ...second.variables }).filter(
    (name) => !isDeepStrictEqual(first.variables[name], second.variables[name]),
  );
  return {
    ...forgetVariables(first, different),
    exported: [...new Set([...first.exported, ...second.exported])],
    directory: first.directory === second.directory ? first.directory : '$PWD',
    hasHiddenVariables: first.hasHiddenVariables || second.hasHiddenVariables,
    status: null,
    jump: first.jump === second.jump ? first.jump : null,
  };
};

/** Each undecided condition may double the paths, so too many of them are merged into one. */
export const limitPaths = (states: ShellState[]): ShellState[] => {
  const distinct = states.length > 1 ? removeDuplicates(states) : states;
  return distinct.length > maxPaths ? [distinct.reduce(mergePaths)] : distinct;
};
