import { describe, expect, test } from 'vitest';
import * as z from 'zod';
import { robin, v } from '../../../test/support/core.ts';
import { wording } from '../../../test/support/message-matchers.ts';
import {
  mayFenceWhileFrozen,
  findFreeze,
  createOperatorStop,
  addClearance,
  addSuspicion,
  type BreakerRecord,
  type NewSuspicion,
} from './breaker.ts';

/** An operator's stop of all failovers. */

const none: BreakerRecord = { suspicions: undefined, clearance: undefined };
const stop = createOperatorStop({ by: robin, reason: 'A wrong view.', atMs: 0 });
const slashed: NewSuspicion = {
  kind: 'slashed',
  validator: stop.validator,
  what: 'Block 9.',
  by: 'watch home',
  atMs: 0,
};
const after = (record: BreakerRecord, added: NewSuspicion): BreakerRecord => ({
  ...record,
  suspicions: addSuspicion(record, added) ?? record.suspicions,
});
const message = wording('robin', '1970-01-01 00:00:00', 'A wrong view.');

test('is stored as a suspicion of no real validator', () => {
  expect(createOperatorStop({ by: robin, reason: 'A wrong view.', atMs: 3 })).toEqual({
    kind: 'slashed',
    validator: 'stopped-by-hand',
    what: 'A wrong view.',
    by: robin,
    atMs: 3,
  });
});

test('freezes the fleet with its own message, and allows no exception', () => {
  const frozen = findFreeze(after(none, stop));
  expect(frozen).toMatchObject({ last: 1, sentence: message });
  expect(frozen && mayFenceWhileFrozen(frozen, { validator: v, isManual: true })).toBe(false);
});

test('is listed next to suspicions, and hides none of them', () => {
  const both = after(after(none, stop), slashed);
  expect(findFreeze(both)).toMatchObject({
    last: 2,
    sentence: wording('Block 9.', 'watch home', '1970-01-01 00:00:00', message),
  });
  expect(addSuspicion(both, stop)).toBe(null);
});

describe('the previous release', () => {
  // Its schema is strict: it treats a record with an extra field or kind as broken.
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
    const clearance = addClearance(stopped, { through: 1, by: robin, reason: 'Looked.', atMs: 1 });
    expect(findFreeze({ ...stopped, clearance })).toBe(null);
  });
});
