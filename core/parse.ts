import type { z } from 'zod';
import { BatonError, type ErrorCode, type ErrorReason } from './errors.ts';

const secretField = /(key|token|box|secret|seed|password)/i;
const publicField = /^(publicKeys?|kmsKey|keyId|keyDir|babeKey)$/;
/** A private key that was pasted in the wrong place: 32 bytes in hex, or 64 in base64 or base58. */
const privateKey = /\b(0x)?[0-9a-f]{64}\b|(?<![a-z0-9+/])[a-z0-9+/]{86,88}(?![a-z0-9+/])/i;
export const longestShown = 80;
const longestField = 300;
const longestReason = 1_000;

// Unknown keys and names of records come from outside and may have any length.
export const bounded = (text: string, longest: number): string =>
  text.length > longest ? `${text.slice(0, longest)}…` : text;

/** The first thing that is wrong, in the order of the schema. A failed parse has at least one. */
export const firstIssue = (error: z.ZodError): z.ZodError['issues'][number] =>
  error.issues.reduce((first) => first);

/** A union only says "Invalid input". The choice that got as far as a field says what is wrong. */
const innermost = (issue: z.core.$ZodIssue): { path: PropertyKey[]; message: string } => {
  const inner =
    issue.code === 'invalid_union'
      ? issue.errors.flat().find(({ path }) => path.length > 0)
      : undefined;
  return inner ? { path: [...issue.path, ...inner.path], message: inner.message } : issue;
};

const shown = (value: unknown, path: readonly PropertyKey[]): string => {
  let found = value;
  for (const key of path) found = (found as Record<PropertyKey, unknown> | null | undefined)?.[key];
  if (found === undefined) return 'nothing';
  const keyFields = path.map(String).filter((part) => secretField.test(part));
  if (keyFields.some((part) => !publicField.test(part))) return '(not shown)';
  if (found !== null && typeof found === 'object') {
    return Array.isArray(found) ? `a list of ${found.length}` : 'an object';
  }
  if (typeof found === 'bigint') return String(found).slice(0, longestShown);
  const text = JSON.stringify(found) ?? typeof found;
  return keyFields.length > 0 && privateKey.test(text)
    ? '(not shown)'
    : bounded(text, longestShown);
};

/**
 * Parses with a schema, or says which field is wrong, what it holds and what was expected.
 * @throws BatonError with `of.code`.
 */
export const parseWith = <S extends z.ZodType>(
  schema: S,
  value: unknown,
  of: { what: string; code: ErrorCode; reason?: ErrorReason; fix?: string },
): z.output<S> => {
  const found = schema.safeParse(value);
  if (found.success) return found.data;
  const { path, message: expected } = innermost(firstIssue(found.error));
  const field = path.length === 0 ? of.what : bounded(path.map(String).join('.'), longestField);
  const message = `${of.what}: ${field === of.what ? '' : `${field} `}is ${shown(value, path)}: ${bounded(expected, longestReason)}`;
  throw new BatonError(of.code, message, {
    reason: of.reason,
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
