import { realpathSync } from 'node:fs';
import { basename, dirname } from 'node:path';
import type { ParameterExpansionPart, ParsedScript, SyntaxNode, Word, WordPart } from 'unbash';
import { unlessMissing } from '../../adapters/os/client-files.ts';
import { isUnknown, locate, resolvePath } from './command.ts';
import { getVariable, type ShellState } from './shell-state.ts';

/** Expands a script's words without running anything. */

const unknown = '$(…)';
/** Marks where one argument ends and the next begins. No argument can contain it. */
const separator = '\0';
/** Marks quoted text, so that an empty argument survives. */
const quoteMark = '\x01';

/** `text`: as in an assignment, where nothing is split and no pattern is matched. */
type Quoting = 'none' | 'double' | 'text';

const joinValues = (values: readonly string[], quoting: Quoting): string =>
  quoting === 'none'
    ? values.join(' ').replaceAll(/\s+/g, separator).replaceAll('*', '$*')
    : values.map((value) => quoteMark + value).join(separator);

/** Bare spaces occur only in an operand, as in `${X:+--flag value}`. */
const expandLiteral = ({ text, value }: Pick<Word, 'text' | 'value'>, quoting: Quoting): string =>
  quoting === 'none' && text === value ? value.replaceAll(/\s+/g, separator) : value;

export const matchesPattern = (text: string, pattern: string): boolean => {
  const source = pattern
    .replaceAll(/[.+^${}()|\\]|\[(?!.*\])/g, '\\$&')
    .replaceAll('[!', '[^')
    .replaceAll('?', '.')
    .replaceAll('*', '.*');
  return new RegExp(`^${source}$`, 's').test(text);
};

/** `${X#pattern}`, `${X%pattern}` and their greedy forms. */
const removeMatch = (value: string, operator: string, pattern: string): string => {
  const lengths = Array.from({ length: value.length + 1 }, (_, length) => length);
  for (const length of operator.length === 2 ? lengths.reverse() : lengths) {
    const cut = operator.startsWith('#') ? length : value.length - length;
    const halves = [value.slice(0, cut), value.slice(cut)];
    const [removed = '', kept = ''] = operator.startsWith('#') ? halves : halves.reverse();
    if (matchesPattern(removed, pattern)) return kept;
  }
  return value;
};

const expandParameter = (
  part: Pick<ParameterExpansionPart, 'parameter'> & Partial<ParameterExpansionPart>,
  state: ShellState,
  quoting: Quoting,
): string => {
  const { parameter, prefix, operation } = part;
  const index = /^[@*]$/.test(parameter) ? parameter : (part.index?.text ?? '0');
  if (prefix !== undefined || !/^([@*]|\d+)$/.test(index)) return unknown;
  let values = getVariable(state, parameter);
  if (index === '*') values = [values.join(' ')];
  else if (index !== '@') values = values.slice(Number(index), Number(index) + 1);
  if (operation === undefined) return joinValues(values, quoting);
  if (values.some(isUnknown)) return `$${parameter}`;
  if (operation.type !== 'Default' && operation.type !== 'Remove') return unknown;
  const { operator, operand } = operation;
  if (operation.type === 'Remove') {
    const pattern = expandText(operand, state);
    if (isUnknown(pattern)) return unknown;
    return joinValues(
      values.map((value) => removeMatch(value, operator, pattern)),
      quoting,
    );
  }
  const isSet = operator.startsWith(':') ? values.join('') !== '' : values.length > 0;
  if (operator.endsWith('+')) return isSet ? expandMarked(operand, state, quoting) : '';
  if (isSet) return joinValues(values, quoting);
  return operator.endsWith('?') ? unknown : expandMarked(operand, state, quoting);
};

/** The output of the commands with which a script finds its own folder, or a program. */
const substitute = (script: ParsedScript | undefined, state: ShellState): string => {
  const commands = (script?.commands ?? []).flatMap<SyntaxNode>(({ command }) =>
    command.type === 'AndOr' && !command.operators.includes('||') ? command.commands : [command],
  );
  // A comment in backquotes is a common way to annotate a continued line.
  if (script?.commands.length === 0) return '';
  let { directory } = state;
  let output = '';
  for (const command of commands) {
    if (command.type !== 'Command' || command.name === undefined || output !== '') return unknown;
    const name = command.name.value;
    const args = command.args.flatMap((arg) => (arg.type === 'Word' ? expandWord(arg, state) : []));
    const [path = '', extra] = args.filter((arg) => !arg.startsWith('-'));
    if (isUnknown(path) || extra !== undefined) return unknown;
    if (name === 'cd') directory = resolvePath(directory, path);
    else if (name === 'pwd') output = directory;
    else if (name === 'dirname') output = dirname(path);
    else if (name === 'basename') output = basename(path);
    else if (name === 'which' || (name === 'command' && args[0] === '-v')) output = path;
    else if (name === 'realpath' || (name === 'readlink' && args[0] === '-f')) {
      const absolute = resolvePath(directory, path);
      if (locate(state, absolute) !== absolute) return unknown;
      output = unlessMissing(() => realpathSync(absolute)) ?? absolute;
    } else return unknown;
  }
  return output || unknown;
};

const expandPart = (part: WordPart, state: ShellState, quoting: Quoting): string => {
  switch (part.type) {
    case 'Literal':
      return expandLiteral(part, quoting);
    case 'SingleQuoted':
    case 'AnsiCQuoted':
      return quoteMark + part.value;
    case 'DoubleQuoted': {
      const text = part.parts.map((child) => expandPart(child, state, 'double')).join('');
      // An empty "$@" is no argument at all.
      return part.text.includes('@') ? text : quoteMark + text;
    }
    case 'SimpleExpansion':
      return expandParameter({ parameter: part.text.slice(1) }, state, quoting);
    case 'ParameterExpansion':
      return expandParameter(part, state, quoting);
    case 'CommandExpansion':
      return joinValues([substitute(part.script, state)], quoting);
    case 'Glob':
      return quoting === 'text' ? part.text : unknown;
    default:
      return unknown;
  }
};

const expandMarked = (word: Word, state: ShellState, quoting: Quoting): string => {
  let text =
    word.parts?.map((part) => expandPart(part, state, quoting)).join('') ??
    expandLiteral(word, quoting);
  const [tilde, user] = /^~([\w-]*)(?=\/|$)/.exec(word.text) ?? [];
  if (tilde !== undefined) {
    const isOwn = user === '' || user === state.variables['USER']?.[0];
    const [home = unknown] = state.variables['HOME'] ?? getVariable(state, '~');
    text = (isOwn ? home : unknown) + text.slice(tilde.length);
  }
  return text;
};

const expand = (word: Word, state: ShellState, quoting: Quoting): string[] =>
  expandMarked(word, state, quoting)
    .split(separator)
    .filter((field) => field !== '')
    .map((field) => field.replaceAll(quoteMark, ''));

export const expandWord = (word: Word, state: ShellState): string[] => expand(word, state, 'none');

export const expandText = (word: Word, state: ShellState): string =>
  expand(word, state, 'text').join(' ');
