import { isRecord } from '../../../core/config/chain-rules.ts';

/** Holds a JSON reply to the shape of a real one: the names of its fields, and their types. */

const typeOf = (value: unknown): string => (Array.isArray(value) ? 'list' : typeof value);

/**
 * What `reply` has that `real` has not, or has with another type. A null and an empty list fit
 * everything: a real client writes them for what is absent now.
 */
export const strangeIn = (reply: unknown, real: unknown, path = ''): string[] => {
  if (reply === null || real === null) return [];
  if (real === undefined) return [`${path} is in one only`];
  if (typeOf(reply) !== typeOf(real)) return [`${path}: ${typeOf(reply)} and ${typeOf(real)}`];
  if (Array.isArray(reply) && Array.isArray(real)) {
    return reply.flatMap((one) => strangeIn(one, real[0] ?? null, `${path}[]`));
  }
  if (!isRecord(reply) || !isRecord(real)) return [];
  return Object.keys(reply).flatMap((key) => strangeIn(reply[key], real[key], `${path}.${key}`));
};

/** What either has that the other has not. */
export const shapeDifferences = (live: unknown, recorded: unknown): string[] => [
  ...new Set([...strangeIn(live, recorded), ...strangeIn(recorded, live)]),
];
