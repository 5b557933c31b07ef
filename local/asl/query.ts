import jsonata from 'jsonata';
import { StateError } from './state-error.ts';

/**
 * JSONata as Step Functions runs it: `{% … %}` strings are expressions, and everything else is
 * literal.
 */

export interface Scope {
  readonly states: Record<string, unknown>;
  readonly variables: Readonly<Record<string, unknown>>;
}

const expression = /^\{%([\s\S]*)%\}$/;

// JSONata marks its sequences with extra properties; a round trip through JSON leaves the plain
// value.
const toPlainValue = (value: unknown): unknown =>
  value === undefined ? undefined : (JSON.parse(JSON.stringify(value)) as unknown);

const compiled = new Map<string, jsonata.Expression>();

const compile = (text: string): jsonata.Expression => {
  const cached = compiled.get(text);
  if (cached) return cached;
  const parsed = jsonata(text);
  parsed.registerFunction('parse', (json: string) => JSON.parse(json) as unknown, '<s:x>');
  compiled.set(text, parsed);
  return parsed;
};

const evaluateText = async (text: string, scope: Scope, field: string): Promise<unknown> => {
  let result: unknown;
  try {
    result = await compile(text).evaluate(null, {
      ...scope.variables,
      states: scope.states,
      eval: undefined,
    });
  } catch (cause) {
    throw new StateError('States.QueryEvaluationError', `${field}: ${(cause as Error).message}`);
  }
  if (result === undefined) {
    throw new StateError(
      'States.QueryEvaluationError',
      `${field}: the expression gives nothing: ${text.trim()}`,
    );
  }
  return toPlainValue(result);
};

/**
 * Evaluates every expression in a value.
 * @throws StateError States.QueryEvaluationError.
 */
export const evaluate = async (value: unknown, scope: Scope, field: string): Promise<unknown> => {
  if (typeof value === 'string') {
    const text = expression.exec(value)?.[1];
    return text === undefined ? value : evaluateText(text, scope, field);
  }
  if (Array.isArray(value)) {
    return Promise.all(value.map((item, index) => evaluate(item, scope, `${field}[${index}]`)));
  }
  if (value !== null && typeof value === 'object') {
    const entries = await Promise.all(
      Object.entries(value).map(
        async ([key, item]) => [key, await evaluate(item, scope, `${field}.${key}`)] as const,
      ),
    );
    return Object.fromEntries(entries);
  }
  return value;
};
