import { isDeepStrictEqual } from 'node:util';
import {
  isTree,
  requireList,
  onlyKeys,
  TemplateError,
  requireString,
  requireTree,
  type Tree,
} from './read.ts';
import { evaluate, exactly, type Environment } from './values.ts';

/** Evaluates conditions, and the assertions of Rules. */

const operands = (path: string, argument: unknown): readonly unknown[] => {
  const list = requireList(path, argument);
  if (list.length < 2 || list.length > 10)
    throw new TemplateError(path, 'takes 2 to 10 conditions');
  return list;
};

const compared = (env: Environment, path: string, argument: unknown): readonly unknown[] =>
  exactly(path, argument, 2).map((item) => {
    const value = evaluate(env, path, item);
    if (Array.isArray(value)) return value.map(String);
    return isTree(value) ? value : String(value);
  });

const members = (path: string, value: unknown): readonly unknown[] => requireList(path, value);

type Tests = Readonly<Record<string, Test>>;
/** @param extra functions that are allowed in addition to conditions. */
type Test = (env: Environment, path: string, argument: unknown, extra: Tests) => boolean;

const tests: Tests = {
  'Fn::Equals': (env, path, argument) => {
    const [left, right] = compared(env, path, argument);
    return isDeepStrictEqual(left, right);
  },
  'Fn::Not': (env, path, argument, extra) =>
    !evaluateCondition(env, path, exactly(path, argument, 1)[0], extra),
  'Fn::And': (env, path, argument, extra) =>
    operands(path, argument).every((item) => evaluateCondition(env, path, item, extra)),
  'Fn::Or': (env, path, argument, extra) =>
    operands(path, argument).some((item) => evaluateCondition(env, path, item, extra)),
  Condition: (env, path, argument) => env.holds(path, requireString(path, argument)),
};

/** Only for Rules. */
const assertions: Tests = {
  'Fn::Contains': (env, path, argument) => {
    const [list, value] = compared(env, path, argument);
    return members(path, list).includes(value);
  },
  'Fn::EachMemberEquals': (env, path, argument) => {
    const [list, value] = compared(env, path, argument);
    return members(path, list).every((item) => item === value);
  },
  'Fn::EachMemberIn': (env, path, argument) => {
    const [list, allowed] = compared(env, path, argument);
    return members(path, list).every((item) => members(path, allowed).includes(item));
  },
};

/** @throws TemplateError if it is not a condition. */
export const evaluateCondition = (
  env: Environment,
  path: string,
  raw: unknown,
  extra: Tests = {},
): boolean => {
  const keys = Object.keys(requireTree(path, raw));
  const [only = ''] = keys;
  const test = keys.length === 1 ? (tests[only] ?? extra[only]) : undefined;
  if (!test) throw new TemplateError(path, `${keys.join(', ')} is no condition`);
  return test(env, path, (raw as Tree)[only], extra);
};

/** @throws TemplateError with the description of the first failing assertion. */
export const assertRules = (env: Environment, rules: Tree): void => {
  for (const [name, raw] of Object.entries(rules)) {
    const path = `Rules.${name}`;
    const rule = requireTree(path, raw);
    onlyKeys(path, rule, ['RuleCondition', 'Assertions']);
    const applies =
      rule['RuleCondition'] === undefined ||
      evaluateCondition(env, path, rule['RuleCondition'], assertions);
    for (const item of requireList(`${path}.Assertions`, rule['Assertions'])) {
      const assertion = requireTree(path, item);
      onlyKeys(path, assertion, ['Assert', 'AssertDescription']);
      const holds = evaluateCondition(env, path, assertion['Assert'], assertions);
      if (applies && !holds) {
        throw new TemplateError(path, requireString(path, assertion['AssertDescription']));
      }
    }
  }
};
