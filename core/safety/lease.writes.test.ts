import { describe, expect, test } from 'vitest';
import {
  amber,
  at,
  attempt,
  birch,
  cedar,
  fencing,
  makeLease,
  proof,
  run,
  t,
  v,
} from '../../test/support/core.ts';
import {
  applyWrite,
  end,
  enrol,
  isEnded,
  meetsExpectation,
  raiseWatermark,
  recordProof,
  reinstate,
  release,
  settle,
  takeOver,
  takeTerm,
  type Expectation,
  type Lease,
  type LeaseWrite,
} from './lease.ts';

/** The exact condition and changes of each transition. */

const owner = { validator: v, term: t(4), claim: run('one') };
const seal = { node: birch, term: t(4), box: 'Ym94', dataKey: 'a2V5', grantToken: 'g' };
const watermark = { kind: 'slot' as const, slot: 9 };
const evidence = proof({ term: t(4) });

test.each<[string, () => LeaseWrite, LeaseWrite]>([
  [
    'Enrol requires that there is no item and writes term 1, held by the attested node',
    () => enrol({ validator: v, holder: amber, evidence, attempt: attempt('a') }),
    {
      transition: 'Enrol',
      validator: v,
      attempt: attempt('a'),
      expect: { absent: true },
      set: {
        term: t(1),
        holder: amber,
        phase: 'HELD',
        claim: run('enrol'),
        candidate: amber,
        releasedTerm: t(1),
        evidence,
      },
      remove: [],
    },
  ],
  [
    'TakeTerm requires the term and phase as assessed, raises the term, leaves the holder and drops proof and key',
    () =>
      takeTerm(makeLease({ term: t(4), phase: 'RELEASED' }), {
        claim: run('two'),
        candidate: birch,
        attempt: attempt('a'),
      }),
    {
      transition: 'TakeTerm',
      validator: v,
      attempt: attempt('a'),
      expect: { absent: false, term: t(4), phases: ['RELEASED'] },
      set: { term: t(5), phase: 'FENCING', claim: run('two'), candidate: birch },
      remove: ['evidence', 'sealed'],
    },
  ],
  [
    'RecordProof requires FENCING under its own claim and writes the proof',
    () => recordProof(owner, { evidence, attempt: attempt('a') }),
    {
      transition: 'RecordProof',
      validator: v,
      attempt: attempt('a'),
      expect: { absent: false, term: t(4), phases: ['FENCING'], claim: run('one') },
      set: { phase: 'FENCED', evidence },
      remove: [],
    },
  ],
  [
    'Release requires FENCED under its own claim and makes the candidate the holder',
    () => release(owner, { candidate: birch, attempt: attempt('a') }),
    {
      transition: 'Release',
      validator: v,
      attempt: attempt('a'),
      expect: { absent: false, term: t(4), phases: ['FENCED'], claim: run('one') },
      set: { phase: 'RELEASED', holder: birch, releasedTerm: t(4) },
      remove: [],
    },
  ],
  [
    'Settle requires RELEASED under its own claim and changes the phase alone',
    () => settle(owner, { attempt: attempt('a') }),
    {
      transition: 'Settle',
      validator: v,
      attempt: attempt('a'),
      expect: { absent: false, term: t(4), phases: ['RELEASED'], claim: run('one') },
      set: { phase: 'HELD' },
      remove: [],
    },
  ],
  [
    'Reinstate requires FENCING or FENCED under its own claim and gives the next term to the holder itself',
    () => reinstate(owner, { holder: amber, attempt: attempt('a') }),
    {
      transition: 'Reinstate',
      validator: v,
      attempt: attempt('a'),
      expect: { absent: false, term: t(4), phases: ['FENCING', 'FENCED'], claim: run('one') },
      set: { term: t(5), phase: 'RELEASED', holder: amber, candidate: amber, releasedTerm: t(5) },
      remove: ['evidence'],
    },
  ],
  [
    'TakeOver requires the term, phase and owner as assessed, and keeps the proof',
    () =>
      takeOver(
        { ...owner, phase: 'FENCED' },
        { claim: run('two'), candidate: cedar, attempt: attempt('a') },
      ),
    {
      transition: 'TakeOver',
      validator: v,
      attempt: attempt('a'),
      expect: { absent: false, term: t(4), phases: ['FENCED'], claim: run('one') },
      set: { claim: run('two'), candidate: cedar },
      remove: [],
    },
  ],
  [
    'RaiseFloor requires HELD in the same term and changes the watermark alone',
    () => raiseWatermark(makeLease(), { watermark: at(11, 0, 1), attempt: attempt('a') }),
    {
      transition: 'RaiseFloor',
      validator: v,
      attempt: attempt('a'),
      expect: { absent: false, term: t(1), phases: ['HELD'] },
      set: { watermark: at(11, 0, 1) },
      remove: [],
    },
  ],
  [
    'End requires FENCED in the same term and takes the claim from its execution',
    () => end(fencing({ phase: 'FENCED' }), { attempt: attempt('a') }),
    {
      transition: 'End',
      validator: v,
      attempt: attempt('a'),
      expect: { absent: false, term: t(2), phases: ['FENCED'] },
      set: { claim: run('retired') },
      remove: [],
    },
  ],
])('%s', (_, write, expected) => {
  expect(write()).toStrictEqual(expected);
});

test('RaiseFloor never lowers the watermark, and sets one if there is none', () => {
  const raise = (lease: Lease) =>
    raiseWatermark(lease, { watermark: at(9, 0, 3), attempt: attempt('a') }).set;
  const { watermark: _, ...unmarked } = makeLease();
  expect(raise(makeLease({ watermark: at(10, 0, 3) }))).toEqual({ watermark: at(10, 0, 3) });
  expect(raise(unmarked)).toEqual({ watermark: at(9, 0, 3) });
});

test('a lease has ended only once its holder is fenced under the claim `retired`', () => {
  expect(isEnded(fencing({ phase: 'FENCED', claim: run('retired') }))).toBe(true);
  expect(isEnded(fencing({ claim: run('retired') }))).toBe(false);
  expect(isEnded(fencing({ phase: 'FENCED' }))).toBe(false);
  expect(isEnded(undefined)).toBe(false);
});

test.each<[string, () => LeaseWrite]>([
  [
    'Enrol',
    () =>
      enrol({
        validator: v,
        holder: amber,
        evidence,
        attempt: attempt('a'),
        sealed: seal,
        watermark,
      }),
  ],
  [
    'Release',
    () => release(owner, { candidate: birch, attempt: attempt('a'), sealed: seal, watermark }),
  ],
  [
    'Reinstate',
    () => reinstate(owner, { holder: amber, attempt: attempt('a'), sealed: seal, watermark }),
  ],
])('%s stores the sealed key and the watermark if they are given', (_, write) => {
  expect(write().set).toMatchObject({ sealed: seal, watermark });
});

describe('meetsExpectation', () => {
  const expected: Expectation = {
    absent: false,
    term: t(2),
    phases: ['FENCING', 'FENCED'],
    claim: run('one'),
  };
  test('is true for an item with this term, one of the phases and this claim', () => {
    expect(meetsExpectation(fencing(), expected)).toBe(true);
    expect(meetsExpectation(fencing({ phase: 'FENCED' }), expected)).toBe(true);
  });
  test('is false for no item, or another term, phase or claim', () => {
    expect(meetsExpectation(undefined, expected)).toBe(false);
    expect(meetsExpectation(fencing({ term: t(3) }), expected)).toBe(false);
    expect(meetsExpectation(fencing({ phase: 'HELD' }), expected)).toBe(false);
    expect(meetsExpectation(fencing({ claim: run('two') }), expected)).toBe(false);
  });
  test('allows any claim if none is expected', () => {
    const { claim: _, ...unclaimed } = expected;
    expect(meetsExpectation(fencing({ claim: run('two') }), unclaimed)).toBe(true);
  });
  test('`absent` is met only if there is no item', () => {
    expect(meetsExpectation(undefined, { absent: true })).toBe(true);
    expect(meetsExpectation(fencing(), { absent: true })).toBe(false);
  });
});

describe('applyWrite', () => {
  test('the first write creates version 1', () => {
    expect(
      applyWrite(
        undefined,
        enrol({ validator: v, holder: amber, evidence, attempt: attempt('e') }),
      ),
    ).toStrictEqual({
      outcome: 'done',
      earlier: false,
      lease: {
        validator: v,
        attempt: attempt('e'),
        version: 1,
        term: t(1),
        holder: amber,
        phase: 'HELD',
        claim: run('enrol'),
        candidate: amber,
        releasedTerm: t(1),
        evidence,
      },
    });
  });
  test('a later write increments the version, keeps other fields and removes the listed ones', () => {
    const found = fencing({ phase: 'FENCED', term: t(4), version: 7, evidence, candidate: cedar });
    expect(
      applyWrite(found, reinstate(owner, { holder: amber, attempt: attempt('i') })),
    ).toStrictEqual({
      outcome: 'done',
      earlier: false,
      lease: {
        validator: v,
        term: t(5),
        holder: amber,
        phase: 'RELEASED',
        claim: run('one'),
        candidate: amber,
        releasedTerm: t(5),
        version: 8,
        attempt: attempt('i'),
        watermark: { kind: 'consensus', height: 10, round: 0, step: 3 },
      },
    });
  });
  test('a write whose condition fails is refused, and returns the stored item', () => {
    const found = fencing({ phase: 'HELD' });
    expect(applyWrite(found, settle(owner, { attempt: attempt('s') }))).toStrictEqual({
      outcome: 'refused',
      found,
    });
    expect(applyWrite(undefined, settle(owner, { attempt: attempt('s') }))).toStrictEqual({
      outcome: 'refused',
      found: undefined,
    });
  });
  test('a write whose attempt id is already stored was done earlier', () => {
    const found = fencing({ phase: 'HELD', attempt: attempt('s') });
    expect(applyWrite(found, settle(owner, { attempt: attempt('s') }))).toStrictEqual({
      outcome: 'done',
      lease: found,
      earlier: true,
    });
  });
});
