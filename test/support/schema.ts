import { expect, test } from 'vitest';
import type { z } from 'zod';

/**
 * A field's path (`a.0.b`), values that it accepts, and values that it refuses. `undefined` omits
 * the field.
 */
export type Row = readonly [field: string, takes: readonly unknown[], refuses: readonly unknown[]];

type Tree = Record<string, unknown>;

const withField = (base: unknown, path: readonly string[], value: unknown): unknown => {
  const [key, ...rest] = path;
  if (key === undefined) return value;
  const copy = structuredClone(base) as Tree;
  if (rest.length > 0) copy[key] = withField(copy[key] ?? {}, rest, value);
  else if (value === undefined) delete copy[key];
  else copy[key] = value;
  return copy;
};

const formatValue = (value: unknown): string => (JSON.stringify(value) ?? 'nothing').slice(0, 40);

/**
 * Tests each value of each row within an otherwise valid value. `base` is called inside the tests,
 * so a broken schema fails them individually.
 */
export const testSchemaRows = (
  schema: z.ZodType,
  base: () => unknown,
  rows: readonly Row[],
): void => {
  for (const [field, takes, refuses] of rows) {
    test(`${field} accepts ${takes.map(formatValue).join(', ')}`, () => {
      for (const value of takes) {
        expect(
          schema.safeParse(withField(base(), field.split('.'), value)).error?.issues,
          formatValue(value),
        ).toBe(undefined);
      }
    });
    test(`${field} refuses ${refuses.map(formatValue).join(', ')}`, () => {
      for (const value of refuses) {
        const issues =
          schema.safeParse(withField(base(), field.split('.'), value)).error?.issues ?? [];
        expect(
          issues
            .map(({ path }) => path.join('.'))
            .some((path) => path === field || path.startsWith(`${field}.`)),
          `${field} ${formatValue(value)}`,
        ).toBe(true);
      }
    });
  }
};

export const long = (length: number): string => 'x'.repeat(length);
export const many = (length: number, item: unknown): unknown[] =>
  Array.from({ length }, () => item);
export const largest = Number.MAX_SAFE_INTEGER;
