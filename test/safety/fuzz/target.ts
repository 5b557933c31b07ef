import { isDeepStrictEqual } from 'node:util';
import type { Random } from './random.ts';
import { toOneLine } from '../../../core/safety/text.ts';

/**
 * What a parser did with an input. The engine classifies what it throws: a BatonError is a refusal,
 * and anything else is a crash.
 */
export type Outcome = 'accepted' | 'refused';

/**
 * A parser of untrusted input. To add a target, add a file in targets/ and a line in
 * targets/index.ts.
 */
export interface Target<I = unknown> {
  readonly name: string;
  /** The code that it exercises. */
  readonly about: string;
  /** Generates an input. If `valid`, it is unmodified and must be accepted. */
  readonly make: (random: Random, valid: boolean) => I;
  /**
   * Runs the parser, and checks what it accepted against the oracle.
   * @throws OracleError if the check fails.
   */
  readonly run: (input: I) => Outcome | Promise<Outcome>;
  /** True for an error, other than a BatonError, that is this parser's documented refusal. */
  readonly refuses?: (error: unknown) => boolean;
  /** The time limit for one input; 250 ms by default. */
  readonly budgetMs?: (input: I) => number;
  /** Smaller variants of a failing input. */
  readonly smaller?: (input: I) => Iterable<I>;
  readonly open?: () => void | Promise<void>;
  readonly close?: () => void | Promise<void>;
}

/** The parser accepted invalid input, or returned a wrong result. */
export class OracleError extends Error {
  override readonly name = 'Wrong';
}

export const ensure = (condition: boolean, message: string): void => {
  if (!condition) throw new OracleError(message);
};

export const formatValue = (value: unknown): string => {
  const text =
    JSON.stringify(value, (_, item: unknown) => (typeof item === 'bigint' ? `${item}n` : item)) ??
    'undefined';
  return text.length > 300 ? `${text.slice(0, 300)}…` : text;
};

export const ensureEqual = (found: unknown, expected: unknown, message: string): void => {
  if (!isDeepStrictEqual(found, expected)) {
    throw new OracleError(`${message}: ${formatValue(found)}, expected ${formatValue(expected)}`);
  }
};

/** Used in place of every secret. No message may contain it. */
export const canary = 'Q0FOQVJZc2VjcmV0';

/** Erases the input type, so that all targets fit in one list. */
export const target = <I>(definition: Target<I>): Target => definition as unknown as Target;

/** Baton's readers reduce free text to one line. */
export const normalizeText = (value: unknown): unknown => {
  if (typeof value === 'string') return toOneLine(value);
  if (Array.isArray(value)) return value.map(normalizeText);
  if (value === null || typeof value !== 'object') return value;
  return Object.fromEntries(
    Object.entries(value).map(([name, inner]) => [name, normalizeText(inner)]),
  );
};
