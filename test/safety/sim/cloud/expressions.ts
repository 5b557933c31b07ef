import { createRequire } from 'node:module';

/**
 * Caches dynalite's parse of a request's expressions. Each text is parsed once for each set of
 * value types, and later requests only substitute their values.
 */

const require = createRequire(import.meta.url);

export type Data = Record<string, unknown> & {
  ExpressionAttributeValues?: Record<string, object>;
  _condition?: unknown;
  _updates?: unknown;
};

export const { validateExpressions } = require('dynalite/validations') as {
  validateExpressions: (data: Data) => string | undefined;
};

interface Parsed {
  readonly condition: unknown;
  readonly updates: unknown;
  /** The placeholder of each value, by identity. */
  readonly names: ReadonlyMap<unknown, string>;
}

const cache = new Map<string, Parsed>();

const getCacheKey = (data: Data): string => {
  const types = Object.entries(data.ExpressionAttributeValues ?? {}).map(([name, value]) => [
    name,
    Object.keys(value)[0],
  ]);
  return JSON.stringify([
    data['ConditionExpression'],
    data['UpdateExpression'],
    data['ExpressionAttributeNames'],
    types,
  ]);
};

const substituteValues = (
  tree: unknown,
  parsed: Parsed,
  values: Record<string, object>,
): unknown => {
  const name = parsed.names.get(tree);
  if (name !== undefined) return values[name];
  if (Array.isArray(tree)) return tree.map((child) => substituteValues(child, parsed, values));
  if (tree === null || typeof tree !== 'object') return tree;
  const copy: Record<string, unknown> = {};
  for (const [field, child] of Object.entries(tree))
    copy[field] = substituteValues(child, parsed, values);
  return copy;
};

/**
 * Adds the parsed expressions that dynalite's actions need. Returns the validation error, or null.
 */
export const parseExpressions = (data: Data): string | null => {
  const key = getCacheKey(data);
  let parsed = cache.get(key);
  if (!parsed) {
    const problem = validateExpressions(data);
    if (problem !== undefined && problem !== null) return problem;
    const names = new Map(
      Object.entries(data.ExpressionAttributeValues ?? {}).map(([name, value]) => [
        value as unknown,
        name,
      ]),
    );
    parsed = { condition: data._condition, updates: data._updates, names };
    cache.set(key, parsed);
  }
  const values = data.ExpressionAttributeValues ?? {};
  if (parsed.condition !== undefined)
    data._condition = substituteValues(parsed.condition, parsed, values);
  if (parsed.updates !== undefined)
    data._updates = substituteValues(parsed.updates, parsed, values);
  return null;
};
