import type { z } from 'zod';
import { BatonError, type ErrorCode } from './errors.ts';

const secretField = /(key|token|box|secret|seed|password)/i;
export const longestShown = 80;
const longestField = 300;
const longestReason = 1_000;

// Unknown keys and names of records come from outside and may have any length.
export const bounded = (text: string, longest: number): string =>
  text.length > longest ? `${text.slice(0, longest)}…` : text;

/** The first thing that is wrong, in the order of the schema. A failed parse has at least one. */
export const firstIssue = (error: z.ZodError): z.ZodError['issues'][number] =>
  error.issues.reduce((first) => first);

const shown = (value: unknown, path: readonly PropertyKey[]): string => {
  let found = value;
  for (const key of path) found = (found as Record<PropertyKey, unknown> | null | undefined)?.[key];
  if (found === undefined) return 'nothing';
  if (path.some((part) => secretField.test(String(part)))) return '(not shown)';
  if (found !== null && typeof found === 'object') {
    return Array.isArray(found) ? `a list of ${found.length}` : 'an object';
  }
  if (typeof found === 'bigint') return String(found).slice(0, longestShown);
  const text = JSON.stringify(found) ?? typeof found;
  return bounded(text, longestShown);
};

/**
 * Parses with a schema, or says which field is wrong, what it holds and what was expected.
 * @throws BatonError with `of.code`.
 */
export const parseWith = <S extends z.ZodType>(
  schema: S,
  value: unknown,
  of: { what: string; code: ErrorCode; fix?: string },
): z.output<S> => {
  const found = schema.safeParse(value);
  if (found.success) return found.data;
  const { path, message: expected } = firstIssue(found.error);
  const field = path.length === 0 ? of.what : bounded(path.map(String).join('.'), longestField);
  const message = `${of.what}: ${field === of.what ? '' : `${field} `}is ${shown(value, path)}: ${bounded(expected, longestReason)}`;
  throw new BatonError(of.code, message, {
    field,
    fix: of.fix ?? `Mend ${field} and run it again.`,
  });
};

/**
 * What a text holds by this schema; undefined when it is no JSON, or of another shape. For what may
 * be anything, and is then nothing.
 */
export const jsonBy = <S extends z.ZodType>(
  schema: S,
  text: string | undefined,
): z.output<S> | undefined => {
  try {
    return schema.safeParse(JSON.parse(String(text))).data;
  } catch {
    // No JSON.
  }
  return undefined;
};
