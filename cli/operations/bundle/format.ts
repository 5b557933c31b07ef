import * as z from 'zod';
import { canonicalJson, hashJson } from '../../../core/canonical.ts';
import { pluralize } from '../../../core/format.ts';

/**
 * The file format for the record of one incident: JSON Lines. Each line is canonical JSON, so a
 * record has exactly one encoding.
 *
 *     head ── counts, and the hash of the last record
 *     record 1 ── before: the hash of the format's name; hash: over number, kind, content and
 * `before`
 *     record 2 ── before: the hash of record 1; …
 *
 * A last hash from a trusted source verifies the whole file. Without one, the chain shows only that
 * the file is self-consistent, because anyone can recompute every hash.
 */

export const bundleFormat = 'baton-bundle/1';
/**
 * Limits on the file's length (in UTF-16 code units) and its records. Both exceed what the longest
 * workflow history needs.
 */
export const maxBundleLength = 64_000_000;
export const maxRecords = 40_000;

const hash = z.string().regex(/^[a-f0-9]{64}$/);
const kind = z.string().regex(/^[a-z]{1,20}$/);
const count = z.number().int().min(1).max(maxRecords);

const headSchema = z.strictObject({
  format: z.literal(bundleFormat),
  records: count,
  kinds: z.record(kind, count),
  last: hash,
});
/** The first line of the file. */
export type BundleHead = z.infer<typeof headSchema>;

const linkSchema = z.strictObject({
  record: count,
  kind,
  content: z.record(z.string(), z.unknown()),
  before: hash,
  hash,
});

export interface BundleRecord {
  readonly kind: string;
  readonly content: Readonly<Record<string, unknown>>;
}

/** `line` counts from 1, which is the head. It is null if the problem concerns the whole file. */
export type BundleCheck =
  | { readonly ok: true; readonly head: BundleHead; readonly records: readonly BundleRecord[] }
  | { readonly ok: false; readonly line: number | null; readonly why: string };

const countKinds = (kinds: readonly string[]): Record<string, number> => {
  const counts: Record<string, number> = {};
  for (const recordKind of kinds) counts[recordKind] = (counts[recordKind] ?? 0) + 1;
  return counts;
};

/** @returns the text of the file, and the hash of its last record. */
export const formatBundle = (
  records: readonly BundleRecord[],
): { readonly text: string; readonly last: string } => {
  let last = hashJson(bundleFormat);
  const links = records.map(({ kind: recordKind, content }, index) => {
    const body = { record: index + 1, kind: recordKind, content, before: last };
    last = hashJson(body);
    return canonicalJson({ ...body, hash: last });
  });
  const first = canonicalJson({
    format: bundleFormat,
    records: records.length,
    kinds: countKinds(records.map((record) => record.kind)),
    last,
  });
  return { text: `${[first, ...links].join('\n')}\n`, last };
};

/**
 * Returns undefined unless the line is canonical JSON that fits the schema. Any other encoding
 * could be ambiguous, for example through duplicate keys.
 */
const parseCanonicalLine = <S extends z.ZodType>(
  schema: S,
  line: string | undefined,
): z.output<S> | undefined => {
  let parsed: z.output<S> | undefined;
  try {
    const value: unknown = JSON.parse(String(line));
    if (canonicalJson(value) === line) parsed = schema.safeParse(value).data;
  } catch {
    // Not JSON, or nested too deeply to parse.
  }
  return parsed;
};

const invalid = (line: number | null, why: string): BundleCheck => ({ ok: false, line, why });

/** @returns the file's records, or the first invalid line and the reason. */
export const checkBundle = (text: string): BundleCheck => {
  if (text.length > maxBundleLength) {
    return invalid(null, `it is longer than ${maxBundleLength} characters`);
  }
  const [first, ...lines] = text.split('\n');
  const head = parseCanonicalLine(headSchema, first);
  if (!head) return invalid(1, `it is not a header of format ${bundleFormat}`);
  if (lines.pop() !== '') return invalid(null, 'its last line is cut off');
  const records: BundleRecord[] = [];
  let last = hashJson(bundleFormat);
  for (const [index, line] of lines.entries()) {
    const lineNumber = index + 2;
    const link = parseCanonicalLine(linkSchema, line);
    if (!link) return invalid(lineNumber, 'it is not a record of this format');
    const { hash: recordedHash, ...body } = link;
    if (hashJson(body) !== recordedHash)
      return invalid(lineNumber, 'its content does not match its hash');
    if (body.before !== last) {
      return invalid(
        lineNumber,
        'it does not follow the record before it: one was removed, added or moved',
      );
    }
    if (body.record !== index + 1)
      return invalid(lineNumber, `it is numbered as record ${body.record}`);
    records.push({ kind: body.kind, content: body.content });
    last = recordedHash;
  }
  if (head.records !== records.length) {
    return invalid(
      1,
      `the header counts ${pluralize(head.records, 'record')}, the file holds ${records.length}`,
    );
  }
  if (head.last !== last) {
    return invalid(1, 'the last hash in the header does not match the last record');
  }
  if (
    canonicalJson(head.kinds) !== canonicalJson(countKinds(records.map((record) => record.kind)))
  ) {
    return invalid(1, 'the record kinds in the header do not match the file');
  }
  return { ok: true, head, records };
};

/** Fields that hold task tokens or key material. */
const secretFields: readonly string[] = [
  'token',
  'tasktoken',
  'granttoken',
  'sealed',
  'box',
  'datakey',
  'privatekey',
  'priv_key',
  'plaintext',
  'secret',
];
/**
 * An unbroken string of this length is treated as a token or key material, whatever its field is
 * called.
 */
const longToken = /[\w+/=-]{200,}/g;
export const removed = '(removed)';
/** The state machine nests JSON inside JSON strings. Content below this depth is removed. */
const maxDepth = 40;

const redactText = (text: string, depth: number): string => {
  if (/^\s*[[{]/.test(text)) {
    try {
      return JSON.stringify(redactValue(JSON.parse(text), depth + 1));
    } catch {
      // Not JSON, so it is redacted as plain text.
    }
  }
  return text.replace(longToken, removed);
};

const redactValue = (value: unknown, depth: number): unknown => {
  if (depth > maxDepth) return removed;
  if (typeof value === 'string') return redactText(value, depth);
  if (Array.isArray(value)) return value.map((item) => redactValue(item, depth + 1));
  if (value === null || typeof value !== 'object') return value;
  return Object.fromEntries(
    Object.entries(value).map(([name, item]) => [
      name.replace(longToken, removed),
      secretFields.includes(name.toLowerCase()) && item !== null
        ? removed
        : redactValue(item, depth + 1),
    ]),
  );
};

/** Removes task tokens and key material, also from strings that contain JSON. */
export const withoutSecrets = (value: unknown): unknown => redactValue(value, 0);
