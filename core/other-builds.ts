import type { z } from 'zod';
import { BatonError, type ErrorCode } from './errors.ts';
import { parseWith } from './parse.ts';

/**
 * What one build of Baton writes, another one reads: a guard under a newer stack, or a stack that
 * was taken back.
 *
 *     a field that the reader does not know ──▶ ignored, unless the writer names it in `needs` ──▶ refused: upgrade this program
 *     a field that it knows, with a wrong value ──▶ refused
 *
 * The schemas are strict for what this build writes itself. What was ignored goes along, out of
 * sight, with the object that it stood in: a copy (`{ ...record, state }`) that is stored in its
 * place says it again.
 */

const unread = Symbol('what another build wrote here');

type Issue = z.core.$ZodIssue;
type Path = readonly PropertyKey[];

interface Field {
  readonly path: Path;
  readonly key: string;
}

/** Nothing is wrong but fields that are not known. */
const onlyUnknown = (issues: readonly Issue[]): boolean =>
  issues.every(
    (issue) =>
      issue.code === 'unrecognized_keys' ||
      (issue.code === 'invalid_union' && issue.errors.some(onlyUnknown)),
  );

const unknownIn = (issues: readonly Issue[], at: Path = []): Field[] =>
  issues.flatMap((issue) => {
    const path = [...at, ...issue.path];
    if (issue.code === 'unrecognized_keys') return issue.keys.map((key) => ({ path, key }));
    if (issue.code !== 'invalid_union') return [];
    // Of several shapes that would take it, the one that knows most of it.
    const ways = issue.errors.filter(onlyUnknown).map((way) => unknownIn(way, path));
    return ways.sort((one, other) => one.length - other.length)[0] ?? [];
  });

const isObject = (value: unknown): value is Record<PropertyKey, unknown> =>
  value !== null && typeof value === 'object';

const inside = (value: unknown, path: Path): unknown =>
  path.reduce<unknown>((found, part) => (isObject(found) ? found[part] : undefined), value);

interface Taken extends Field {
  readonly value: unknown;
}

const takeOut = (from: unknown, fields: readonly Field[]): Taken[] =>
  fields.flatMap(({ path, key }) => {
    const holder = inside(from, path);
    if (!isObject(holder) || !Object.hasOwn(holder, key)) return [];
    const value = holder[key];
    // The bytes of a binary value cannot be deleted, and would be found again without end.
    return Reflect.deleteProperty(holder, key) ? [{ path, key, value }] : [];
  });

/** Adds every field that stands in it. */
const addFields = (value: unknown, to: Set<unknown>): void => {
  if (!isObject(value)) return;
  for (const [name, inner] of Object.entries(value)) {
    if (!Array.isArray(value)) to.add(name);
    addFields(inner, to);
  }
};

/**
 * Adds every field and every word that a schema names, at whatever depth: what Zod calls `shape`,
 * `entries` of an enum and `values` of a literal.
 */
const addNamed = (part: unknown, to: Set<unknown>, seen = new Set<unknown>()): void => {
  if (!isObject(part) || seen.has(part)) return;
  seen.add(part);
  const { shape, entries, values } = part as Readonly<Record<string, object | undefined>>;
  for (const name of [
    ...Object.keys(shape ?? {}),
    ...Object.values<unknown>({ ...entries }),
    ...Object.values<unknown>({ ...values }),
  ]) {
    to.add(name);
  }
  for (const inner of Object.values(part)) addNamed(inner, to, seen);
};

/**
 * DynamoDB's own limit. What is kept unread is copied by recursion, which a deeper value would
 * overflow.
 */
const deepest = 32;
const isDeeperThan = (value: unknown, levels: number): boolean =>
  isObject(value) &&
  (levels === 0 || Object.values(value).some((inner) => isDeeperThan(inner, levels - 1)));

const longestNames = 300;

/** What of `needs` this build does not know, for people; null when it knows all of it. */
const missingOf = (
  needs: unknown,
  of: { schema: z.ZodType; value: unknown; taken: readonly Field[] },
): string | null => {
  if (!Array.isArray(needs) || needs.some((name) => typeof name !== 'string')) {
    return 'more than it can say';
  }
  const unknown = new Set(of.taken.map(({ key }) => key));
  const known = new Set<unknown>();
  addNamed(of.schema, known);
  // A reader of a part takes the rest as it is.
  addFields(of.value, known);
  const missing = needs.filter((name) => unknown.has(name as string) || !known.has(name));
  return missing.length === 0 ? null : missing.join(', ').slice(0, longestNames);
};

/**
 * Parses what another build of Baton may have written.
 * @throws BatonError with `of.code`.
 */
export const parseWritten = <S extends z.ZodType>(
  schema: S,
  written: unknown,
  of: { what: string; code: ErrorCode; fix?: string },
): z.output<S> => {
  const asIs = schema.safeParse(written);
  if (asIs.success && !(isObject(written) && Object.hasOwn(written, 'needs'))) return asIs.data;
  if (isDeeperThan(written, deepest)) {
    throw new BatonError(of.code, `${of.what} is nested deeper than ${deepest} levels`, {
      fix: 'Find out who wrote it: no build of Baton does.',
    });
  }
  const value = structuredClone(written);
  const needs = takeOut(value, [{ path: [], key: 'needs' }]);
  const unknownNow = (): Field[] => unknownIn(schema.safeParse(value).error?.issues ?? []);
  const taken: Taken[] = [];
  // A union tells what else is unknown only once the first fields are gone.
  for (
    let found = takeOut(value, unknownNow());
    found.length > 0;
    found = takeOut(value, unknownNow())
  ) {
    taken.push(...found);
  }
  const missing = needs
    .map((one) => missingOf(one.value, { schema, value, taken }))
    .find((one) => one !== null);
  if (missing !== undefined) {
    throw new BatonError(
      of.code,
      `${of.what}: upgrade this program: a newer one wrote it, for readers that know ${missing}`,
      {
        reason: 'UpgradeRequired',
        field: 'needs',
        fix: 'Upgrade this program, and try it again: docs/upgrade.md.',
      },
    );
  }
  const parsed: unknown = parseWith(schema, value, of);
  for (const { path, key, value: said } of [...needs, ...taken]) {
    const holder = inside(parsed, path);
    if (isObject(holder)) {
      // In place: a copy for each of many thousand fields would take minutes. One may be called
      // `__proto__`.
      holder[unread] ??= {};
      Object.defineProperty(holder[unread], key, { value: said, enumerable: true });
    }
  }
  return parsed as z.output<S>;
};

const isPlain = (value: unknown): value is Record<PropertyKey, unknown> =>
  isObject(value) && Object.getPrototypeOf(value) === Object.prototype;

/**
 * Names of the fields that another build had written into the value, or into what it is made of.
 */
export const unreadIn = (value: unknown): string[] =>
  isObject(value)
    ? [
        ...Object.keys((value[unread] as object | undefined) ?? {}),
        ...Object.values(value).flatMap(unreadIn),
      ]
    : [];

/** The value with what another build had written into the objects that it is made of. */
export const withUnread = (value: unknown): unknown => {
  if (Array.isArray(value)) return value.map(withUnread);
  if (!isPlain(value)) return value;
  const fields = Object.entries(value).map(([name, inner]) => [name, withUnread(inner)] as const);
  return { ...(value[unread] as object | undefined), ...Object.fromEntries(fields) };
};
