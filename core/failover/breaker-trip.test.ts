import { describe, expect, test } from 'vitest';
import * as z from 'zod';
import { robin, v } from '../../test/support/core.ts';
import {
  fenceOnly,
  frozenBy,
  stopBy,
  withClear,
  withSuspicion,
  type BreakerRecord,
  type NewSuspicion,
} from './breaker.ts';

/** A person's stop of all failovers. */

const none: BreakerRecord = { suspicions: undefined, clearance: undefined };
const stop = stopBy({ by: robin, reason: 'A wrong view.', atMs: 0 });
const slashed: NewSuspicion = {
  kind: 'slashed',
  validator: stop.validator,
  what: 'Block 9.',
  by: 'watch home',
  atMs: 0,
};
const after = (record: BreakerRecord, seen: NewSuspicion): BreakerRecord => ({
  ...record,
  suspicions: withSuspicion(record, seen) ?? record.suspicions,
});
const told = 'robin stopped all failovers (1970-01-01 00:00:00 UTC): A wrong view.';

test('freezes the fleet in words of its own, and lets nobody through', () => {
  const frozen = frozenBy(after(none, stop));
  expect(frozen).toMatchObject({ last: 1, sentence: told });
  expect(frozen && fenceOnly(frozen, { validator: v, byHand: true })).toBe(false);
});

test('stands beside what is suspected, and hides none of it', () => {
  const both = after(after(none, stop), slashed);
  expect(frozenBy(both)).toMatchObject({
    last: 2,
    sentence: `The fleet is frozen: 2. stopped-by-hand: Block 9. (watch home, 1970-01-01 00:00:00 UTC) ${told}`,
  });
  expect(withSuspicion(both, stop)).toBe(null);
});

describe('the release before', () => {
  // As its readers hold the item to it: a field or a word more, and they take the record for
  // broken.
  const suspicion = z.strictObject({
    number: z.number().int().min(1),
    kind: z.enum(['two-signers', 'slashed']),
    validator: z.string().regex(/^[a-z0-9][a-z0-9-]{0,39}$/),
    what: z.string().min(1).max(500),
    by: z.string().min(1).max(2_048),
    atMs: z.number().int().min(0),
  });
  test('reads a stop, obeys it, and clears it', () => {
    const stopped = after(none, stop);
    const item = z.strictObject({ last: z.number(), found: z.array(suspicion).max(20) });
    expect(item.safeParse(stopped.suspicions)).toEqual({ success: true, data: stopped.suspicions });
    const clearance = withClear(stopped, { through: 1, by: robin, reason: 'Looked.', atMs: 1 });
    expect(frozenBy({ ...stopped, clearance })).toBe(null);
  });
});
