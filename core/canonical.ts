import { createHash } from 'node:crypto';

/** JSON with sorted keys and no whitespace, so that equal values give equal text. */
export const canonicalJson = (value: unknown): string => {
  if (Array.isArray(value)) {
    return `[${value.map((item) => canonicalJson(item ?? null)).join(',')}]`;
  }
  if (value !== null && typeof value === 'object') {
    const fields = new Map<string, unknown>(
      Object.entries(value).filter(([, item]) => item !== undefined),
    );
    const members = [...fields.keys()]
      .sort()
      .map((key) => `${JSON.stringify(key)}:${canonicalJson(fields.get(key))}`);
    return `{${members.join(',')}}`;
  }
  return JSON.stringify(value);
};

/** SHA-256 of the canonical JSON, 64 hex digits. */
export const hashJson = (value: unknown): string =>
  createHash('sha256').update(canonicalJson(value)).digest('hex');
