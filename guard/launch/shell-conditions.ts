import { statSync } from 'node:fs';
import type { TestExpression } from 'unbash';
import { unlessMissing } from '../../adapters/os/client-files.ts';
import { isUnknown, locate } from './command.ts';
import type { ShellState } from './shell-state.ts';
import { expandText, matchesPattern } from './shell-words.ts';

/** Decides a script's conditions. The result is null if either outcome is possible. */

/** The guard's sandbox hides these, or a reboot changes them. */
const volatilePath = /^\/(dev|proc|sys|run)\//;

export const negate = (status: boolean | null): boolean | null =>
  status === null ? null : !status;

const testFile = (operator: string, path: string | null): boolean | null => {
  if (path === null || volatilePath.test(path)) return null;
  const facts = unlessMissing(() => statSync(path));
  // Scripts often create their folders first.
  if (operator === '-d') return facts?.isDirectory() ?? null;
  if (operator === '-f') return facts?.isFile() ?? false;
  if (operator === '-s') return (facts?.size ?? 0) > 0;
  return ['-e', '-r'].includes(operator) ? facts !== null : null;
};

/** The arguments of `test` or `[`. */
export const decideTest = (args: readonly string[], state: ShellState): boolean | null => {
  const [first = '', second = '', third = ''] = args;
  if (first === '!') return negate(decideTest(args.slice(1), state));
  if (args.some(isUnknown) || args.length > 3) return null;
  if (args.length < 2) return first !== '';
  if (args.length === 2) {
    if (first === '-n') return second !== '';
    return first === '-z' ? second === '' : testFile(first, locate(state, second));
  }
  const difference = Number(first) - Number(third);
  const comparisons: Record<string, boolean> = {
    '=': first === third,
    '==': first === third,
    '!=': first !== third,
    '-eq': difference === 0,
    '-ne': difference !== 0,
    '-gt': difference > 0,
    '-lt': difference < 0,
  };
  return comparisons[second] ?? null;
};

export const decideMatch = (text: string, patterns: readonly string[]): boolean | null => {
  if (patterns.includes('*')) return true;
  if ([text, ...patterns].some(isUnknown)) return null;
  return patterns.some((pattern) => matchesPattern(text, pattern));
};

/** The expression in `[[ … ]]`. */
export const decideExpression = (node: TestExpression, state: ShellState): boolean | null => {
  switch (node.type) {
    case 'TestUnary':
      return decideTest([node.operator, expandText(node.operand, state)], state);
    case 'TestBinary': {
      const left = expandText(node.left, state);
      const right = expandText(node.right, state);
      return /[*?[]/.test(right) ? null : decideTest([left, node.operator, right], state);
    }
    case 'TestNot':
      return node.negations.reduce(negate, decideExpression(node.operand, state));
    case 'TestGroup':
      return decideExpression(node.expression, state);
    case 'TestLogical': {
      const results = node.operands.map((operand) => decideExpression(operand, state));
      const decisive = node.operator === '||';
      if (results.includes(decisive)) return decisive;
      return results.includes(null) ? null : !decisive;
    }
  }
};
