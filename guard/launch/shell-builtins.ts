import { forEachChild, type Assignment, type SyntaxNode } from 'unbash';
import { isUnknown, resolvePath } from './command.ts';
import { decideTest } from './shell-conditions.ts';
import {
  exportVariable,
  forgetVariables,
  getVariable,
  setVariable,
  type ShellState,
} from './shell-state.ts';
import { expandText, expandWord } from './shell-words.ts';

/** The commands that only change a shell's own state. */

export const assign = (state: ShellState, assignment: Assignment): ShellState => {
  const { name, value, append, index } = assignment;
  if (index !== undefined) return forgetVariables(state, [name]);
  const before = append === true ? getVariable(state, name) : [];
  const values =
    value.type === 'ArrayValue'
      ? [...before, ...value.elements.flatMap((word) => expandWord(word, state))]
      : [(before[0] ?? '') + expandText(value, state), ...before.slice(1)];
  return setVariable(state, name, values);
};

/** Applies every `${NAME:=default}` in a command. */
export const assignDefaults = (initial: ShellState, node: SyntaxNode): ShellState => {
  let state = initial;
  if (node.type === 'ParameterExpansion' && node.operation?.operator.endsWith('=')) {
    const value = expandText({ ...node, type: 'Word', value: '', parts: [node] }, state);
    return setVariable(state, node.parameter, [value]);
  }
  forEachChild(node, (child) => {
    state = assignDefaults(state, child);
  });
  return state;
};

/** After code that could not be read, which may have set any variable. */
export const forgetAll = (state: ShellState): ShellState => {
  const names = Object.keys(state.variables).filter(
    (name) => !/^([@0~]|HOME|USER|PATH|BASH_SOURCE)$/.test(name),
  );
  return { ...forgetVariables(state, names), hasHiddenVariables: true, status: null };
};

const declare = (state: ShellState, operand: string, isExported: boolean): ShellState => {
  const [, name = '', value] = /^([^=]*)(?:=(.*))?$/s.exec(operand) ?? [];
  if (isUnknown(name)) return forgetAll(state);
  const assigned = value === undefined ? state : setVariable(state, name, [value]);
  return isExported ? exportVariable(assigned, name) : assigned;
};

const setOptions = (state: ShellState, args: readonly string[]): ShellState => {
  if (args.includes('--') || /^[^-+]/.test(args[0] ?? '')) {
    return setVariable(state, '@', args.slice(args.indexOf('--') + 1));
  }
  const [, sign] = /([-+])(\w*a|\w*o allexport)/.exec(args.join(' ')) ?? [];
  return sign === undefined ? state : { ...state, exportsAll: sign === '-' };
};

/** Null for any other command. */
export const applyBuiltin = (
  [name, ...args]: readonly string[],
  before: ShellState,
): ShellState | null => {
  const state = { ...before, status: true };
  const operands = args.filter((arg) => !arg.startsWith('-'));
  switch (name) {
    case ':':
    case 'true':
    case 'false':
      return { ...state, status: name !== 'false' };
    case 'test':
    case '[':
      return { ...state, status: decideTest(name === '[' ? args.slice(0, -1) : args, state) };
    case 'cd':
    case 'pushd':
    case 'popd': {
      const [home] = name === 'cd' && args.length === 0 ? getVariable(state, 'HOME') : [];
      return { ...state, directory: resolvePath(state.directory, operands[0] ?? home ?? '$PWD') };
    }
    case 'export':
    case 'declare':
    case 'typeset':
    case 'readonly':
    case 'local': {
      const isExported = name === 'export' || args.some((arg) => /^-\w*x/.test(arg));
      return operands.reduce<ShellState>((next, arg) => declare(next, arg, isExported), state);
    }
    case 'unset':
      return operands.reduce<ShellState>((next, arg) => setVariable(next, arg, []), state);
    case 'read':
    case 'readarray':
    case 'mapfile':
    case 'getopts':
      return { ...forgetVariables(state, operands), status: null };
    case 'printf':
      return args[0] === '-v' ? forgetVariables(state, args.slice(1, 2)) : state;
    case 'set':
      return setOptions(state, args);
    case 'shift':
      if (args.some(isUnknown)) return forgetVariables(state, ['@']);
      return setVariable(state, '@', getVariable(state, '@').slice(Number(args[0] ?? 1)));
    case 'return':
    case 'break':
    case 'continue':
      return { ...state, status: null, jump: name };
    default:
      return null;
  }
};
