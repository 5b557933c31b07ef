import { onlyKeys, TemplateError, requireString, requireTree, type Tree } from './read.ts';

/**
 * Resolves a template's parameters from given values and defaults, and checks every declared
 * constraint.
 */

export type ParameterValue = string | readonly string[];

const supportedKeys = [
  'Type',
  'Default',
  'Description',
  'AllowedValues',
  'AllowedPattern',
  'ConstraintDescription',
  'MinLength',
  'MaxLength',
  'MinValue',
  'MaxValue',
  'NoEcho',
];
const types = ['String', 'Number', 'CommaDelimitedList'];

const getLimit = (path: string, declared: Tree, key: string): number | undefined => {
  const value = declared[key];
  if (value === undefined) return undefined;
  if (typeof value !== 'number') throw new TemplateError(`${path}.${key}`, 'expected a number');
  return value;
};

const check = (path: string, declared: Tree, value: string): void => {
  const fail = (reason: string): never => {
    throw new TemplateError(path, `${JSON.stringify(value)} ${reason}`);
  };
  const { AllowedValues: allowed, AllowedPattern: pattern } = declared;
  if (Array.isArray(allowed) && !allowed.map(String).includes(value)) {
    fail(`is not one of ${allowed.map(String).join(', ')}`);
  }
  if (typeof pattern === 'string' && !new RegExp(`^(?:${pattern})$`).test(value)) {
    fail(`does not match ${pattern}`);
  }
  if (value.length < (getLimit(path, declared, 'MinLength') ?? 0)) fail('is too short');
  if (value.length > (getLimit(path, declared, 'MaxLength') ?? Infinity)) fail('is too long');
  if (declared['Type'] !== 'Number') return;
  if (value.trim() === '' || !Number.isFinite(Number(value))) fail('is not a number');
  if (Number(value) < (getLimit(path, declared, 'MinValue') ?? -Infinity)) fail('is too small');
  if (Number(value) > (getLimit(path, declared, 'MaxValue') ?? Infinity)) fail('is too large');
};

const resolveParameter = (
  name: string,
  declared: Tree,
  given: string | undefined,
): ParameterValue => {
  const path = `Parameters.${name}`;
  onlyKeys(path, declared, supportedKeys);
  const type = requireString(`${path}.Type`, declared['Type']);
  if (!types.includes(type)) throw new TemplateError(path, `unknown type ${type}`);
  const fallback = declared['Default'];
  if (given === undefined && fallback === undefined) {
    throw new TemplateError(path, 'has no value and no default');
  }
  const value = given ?? String(fallback);
  const parts = type === 'CommaDelimitedList' ? value.split(',').map((part) => part.trim()) : null;
  for (const part of parts ?? [value]) check(path, declared, part);
  // Like Ref, this returns a number as a string.
  return parts ?? value;
};

export const resolveParameters = (
  declared: Tree,
  given: Readonly<Record<string, string>>,
): Record<string, ParameterValue> => {
  const unknown = Object.keys(given).find((name) => !(name in declared));
  if (unknown !== undefined) {
    throw new TemplateError('Parameters', `there is no parameter ${unknown}`);
  }
  return Object.fromEntries(
    Object.entries(declared).map(([name, declaration]) => [
      name,
      resolveParameter(name, requireTree(`Parameters.${name}`, declaration), given[name]),
    ]),
  );
};
