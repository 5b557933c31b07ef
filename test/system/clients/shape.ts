import { isRecord } from '../../../core/config/chain-rules.ts';

/** Compares the shape of a JSON reply with a real one: its field names and their types. */

const getType = (value: unknown): string => (Array.isArray(value) ? 'list' : typeof value);

/**
 * The fields of `reply` that `real` lacks or has with another type. Null and an empty list match
 * everything, because a real client uses them for absent values.
 */
export const findUnexpected = (reply: unknown, real: unknown, path = ''): string[] => {
  if (reply === null || real === null) return [];
  if (real === undefined) return [`${path} is in one only`];
  if (getType(reply) !== getType(real)) return [`${path}: ${getType(reply)} and ${getType(real)}`];
  if (Array.isArray(reply) && Array.isArray(real)) {
    return reply.flatMap((item) => findUnexpected(item, real[0] ?? null, `${path}[]`));
  }
  if (!isRecord(reply) || !isRecord(real)) return [];
  return Object.keys(reply).flatMap((key) =>
    findUnexpected(reply[key], real[key], `${path}.${key}`),
  );
};

/** The differences in both directions. */
export const shapeDifferences = (live: unknown, recorded: unknown): string[] => [
  ...new Set([...findUnexpected(live, recorded), ...findUnexpected(recorded, live)]),
];
