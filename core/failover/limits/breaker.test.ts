import * as fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { robin, v } from '../../../test/support/core.ts';
import { wording } from '../../../test/support/message-matchers.ts';
import { hashJson } from '../../canonical.ts';
import type { ValidatorId } from '../../safety/ids.ts';
import {
  clearance,
  mayFenceWhileFrozen,
  findFreeze,
  suspicions,
  addClearance,
  addSuspicion,
  type BreakerRecord,
  type NewSuspicion,
} from './breaker.ts';

const none: BreakerRecord = { suspicions: undefined, clearance: undefined };
const two: NewSuspicion = {
  kind: 'two-signers',
  validator: v,
  what: 'Both say so.',
  by: 'survey',
  atMs: 0,
};
const slashed: NewSuspicion = { ...two, kind: 'slashed', what: 'Block 9.', by: 'watch home' };
const hub2 = 'hub-2' as ValidatorId;
const afterSuspicion = (record: BreakerRecord, added: NewSuspicion): BreakerRecord => ({
  ...record,
  suspicions: addSuspicion(record, added) ?? record.suspicions,
});
const afterClearance = (record: BreakerRecord, through: number): BreakerRecord => ({
  ...record,
  clearance: addClearance(record, { through, by: robin, reason: 'Looked.', atMs: 5 }),
});

describe('an offence that the chain keeps showing', () => {
  const first = { ...slashed, offences: ['key 1'] };
  const both = { ...slashed, offences: ['key 1', 'key 2'] };
  const cleared = afterClearance(afterSuspicion(none, first), 1);

  test('does not freeze the fleet again after its clearance', () => {
    expect(suspicions.parse(cleared.suspicions)).toEqual(cleared.suspicions);
    expect(addSuspicion(cleared, { ...first, what: 'Other words.', by: 'watch west' })).toBe(null);
  });
  test.each<[string, NewSuspicion]>([
    ['another key', both],
    ['another validator', { ...first, validator: hub2 }],
    ['evidence without a name', slashed],
    ['evidence with an empty list of names', { ...slashed, offences: [] }],
  ])('does not excuse %s', (_name, added) => {
    expect(findFreeze(afterSuspicion(cleared, added))?.last).toBe(2);
  });
  test('does not excuse an offence that appeared while the fleet was frozen', () => {
    const record = afterClearance(afterSuspicion(afterSuspicion(none, first), both), 1);
    const again = afterSuspicion(record, both);
    expect(findFreeze(again)?.last).toBe(2);
    expect(addSuspicion(afterClearance(again, 2), both)).toBe(null);
  });
  test('is stored as a short digest, among the newest 4,000', () => {
    const older = Array.from({ length: 4_000 }, (_, index) => String(index));
    const found = [{ ...two, number: 1 }];
    const record = { ...none, suspicions: { last: 1, found, offences: older } };
    expect(addSuspicion(record, first)?.offences).toEqual([
      ...older.slice(1),
      hashJson([v, 'key 1']).slice(0, 16),
    ]);
  });
  test('is remembered after its suspicion has been dropped', () => {
    let record = cleared;
    for (let last = 2; last < 30; last += 1) {
      record = afterClearance(afterSuspicion(record, two), last);
    }
    expect(addSuspicion(record, first)).toBe(null);
  });
});

describe('the breaker', () => {
  test('is closed before anything was suspected', () => {
    expect(findFreeze(none)).toBe(null);
  });
  test('the first suspicion and the first clearance begin their records', () => {
    expect(addSuspicion(none, two)).toStrictEqual({ last: 1, found: [{ ...two, number: 1 }] });
    const entry = { through: 1, by: robin, reason: 'Looked.', atMs: 5 };
    expect(addClearance(none, entry)).toEqual({ through: 1, history: [entry] });
  });
  test('a suspicion freezes the fleet, and the message says what, where and who', () => {
    expect(findFreeze(afterSuspicion(none, two))).toEqual({
      open: [{ ...two, number: 1 }],
      last: 1,
      sentence: wording('hub-1', 'Both say so.', '1970-01-01 00:00:00'),
    });
  });
  test('a repeated suspicion is recorded once until it is cleared, and a different one is added', () => {
    const record = afterSuspicion(none, two);
    expect(addSuspicion(record, { ...two, what: 'Still.', atMs: 9 })).toBe(null);
    const both = findFreeze(afterSuspicion(record, slashed));
    expect(both?.open.map(({ number }) => number)).toEqual([1, 2]);
    expect(both?.sentence).toEqual(
      wording('hub-1', 'Both say so.', '1970-01-01 00:00:00', 'Block 9.', 'watch home'),
    );
    expect(findFreeze(afterSuspicion(record, { ...two, validator: hub2 }))?.last).toBe(2);
    expect(findFreeze(afterSuspicion(afterClearance(record, 1), two))).toMatchObject({
      last: 2,
      open: [{ number: 2 }],
    });
  });
  test('a clearance clears the suspicions that it names, and no later ones', () => {
    const record = afterSuspicion(none, two);
    expect(findFreeze(afterClearance(record, 1))).toBe(null);
    expect(findFreeze(afterClearance(afterSuspicion(record, slashed), 1))).toMatchObject({
      last: 2,
      open: [{ kind: 'slashed', number: 2 }],
    });
  });
  test.each([
    ['a clearance without suspicions', { ...afterClearance(none, 3) }],
    ['a clearance above the newest', afterClearance(afterSuspicion(none, two), 2)],
  ])('%s is frozen and cannot be cleared', (_, record) => {
    expect(findFreeze(record)).toMatchObject({ open: [], last: null });
    const [through, last] = [record.clearance?.through ?? 0, record.suspicions?.last ?? 0];
    expect(findFreeze(record)?.sentence).toEqual(wording(through, last));
  });
  test('a record whose `last` is not its newest suspicion is invalid', () => {
    const item = { ...two, number: 1 };
    expect(suspicions.safeParse({ last: 1, found: [item] }).success).toBe(true);
    expect(suspicions.safeParse({ last: 2, found: [item] }).success).toBe(false);
    expect(suspicions.safeParse({ last: 1, found: [] }).success).toBe(false);
  });
  test('after a record was lost, a new suspicion is above what was cleared', () => {
    expect(findFreeze(afterSuspicion(afterClearance(none, 3), two))).toMatchObject({
      last: 4,
      open: [{ number: 4 }],
    });
  });
  test('no sequence of suspicions and clearances closes the breaker while a suspicion is open', async () => {
    const step = fc.oneof(
      fc.record({
        validator: fc.constantFrom(v, hub2),
        kind: fc.constantFrom('two-signers' as const, 'slashed' as const),
      }),
      fc.constant('clear' as const),
    );
    await fc.assert(
      fc.property(fc.array(step, { maxLength: 60 }), (steps) => {
        let record = none;
        const open = new Set<string>();
        for (const step of steps) {
          if (step === 'clear') {
            const last = findFreeze(record)?.last ?? null;
            if (last !== null) record = afterClearance(record, last);
            open.clear();
          } else {
            record = afterSuspicion(record, { ...two, ...step });
            open.add(`${step.kind} ${step.validator}`);
          }
          expect(findFreeze(record)?.open.length ?? 0).toBe(open.size);
          if (record.suspicions) suspicions.parse(record.suspicions);
          if (record.clearance) clearance.parse(record.clearance);
        }
      }),
    );
  });
  test('the stored lists are bounded', () => {
    let record = none;
    for (let index = 1; index <= 30; index += 1)
      record = afterClearance(afterSuspicion(record, two), index);
    expect([
      record.suspicions?.found.length,
      record.clearance?.history.length,
      record.suspicions?.found[0]?.number,
    ]).toEqual([20, 20, 11]);
  });
});

describe('taking a term while the fleet is frozen', () => {
  const frozen = findFreeze(afterSuspicion(none, two)) ?? expect.fail();
  test.each([
    ['by an operator, where two sign', frozen, v, true, true],
    ['by Watch', frozen, v, false, false],
    ['of another validator', frozen, hub2, true, false],
    [
      'of one that was slashed',
      findFreeze(afterSuspicion(none, slashed)) ?? expect.fail(),
      v,
      true,
      false,
    ],
    ['while the record is unreadable', { open: [], last: null, sentence: '' }, v, true, false],
  ])('%s', (_, by, validator, byHand, expected) => {
    expect(mayFenceWhileFrozen(by, { validator, isManual: byHand })).toBe(expected);
  });
});
