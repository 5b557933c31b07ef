import * as fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { amber, birch, makeLease, makeReport, t } from '../../test/support/core.ts';
import { wording } from '../../test/support/message-matchers.ts';
import type { NodeReport } from './report.ts';
import {
  getRemainingWaitMs,
  isProvenWriter,
  hasLostRecord,
  findLostTerm,
  createWriterState,
  nextSequence,
  onAcknowledged,
  onRefused,
  onReportRead,
  onSent,
  buildReportCondition,
  mayKeepAdopted,
  meetsReportCondition,
  checkTakeover,
  type TakeoverInput,
  type WriterState,
} from './sole-writer.ts';
import { durationMs, monotonicMs } from './time.ts';

const [me, other] = ['a'.repeat(32), 'b'.repeat(32)];
const writerTiming = { leaseMs: durationMs(15_000), stopMs: durationMs(3_000), timed: true };
const timing = { drift: 0.05, marginMs: durationMs(2_000) };
const at = monotonicMs;
const stored = (options: Partial<NodeReport> = {}): NodeReport =>
  makeReport({ writer: other, sequence: 7, after: 6, ...options });
const own = (sequence: number, after: number): NodeReport =>
  makeReport({ writer: me, sequence, after });
const nowAt = (ms: number, options: Partial<TakeoverInput> = {}): TakeoverInput => ({
  nowMs: at(ms),
  timing,
  idleReportMs: durationMs(30_000),
  lease: makeLease(),
  ended: false,
  ...options,
});
const seenAt = (ms: number, report: NodeReport | undefined): WriterState =>
  onReportRead(createWriterState(me), report, at(ms));
const ack = (state: WriterState, report: NodeReport, sentMs: number): WriterState =>
  onAcknowledged(onSent(state, report.sequence), report, { ...writerTiming, sentMs: at(sentMs) });

describe('a starting guard', () => {
  test('may write if there is no report, but not before it has read', () => {
    expect(checkTakeover(createWriterState(me), nowAt(0))).toEqual(wording());
    expect(checkTakeover(seenAt(0, undefined), nowAt(0))).toBe(null);
  });
  test('waits until the report is unchanged for the lease, the drift of two clocks and the margin', () => {
    const state = seenAt(1_000, stored());
    // 15,000 × 1.05 ÷ 0.95 + 2,000.
    expect(checkTakeover(state, nowAt(1_000 + 18_578))).toEqual(wording('18579 ms'));
    expect(checkTakeover(state, nowAt(1_000 + 18_579))).toBe(null);
  });
  test.each<[string, Partial<NodeReport>, boolean]>([
    ['has declared no term', { armedTerm: undefined }, true],
    [
      'has given up the term that it declared',
      { armedTerm: t(3), relinquished: { term: t(3), watermark: null } },
      true,
    ],
    [
      'has given up a later term',
      { armedTerm: t(3), relinquished: { term: t(4), watermark: null } },
      true,
    ],
    [
      'has given up an earlier term alone',
      { armedTerm: t(3), relinquished: { term: t(2), watermark: null } },
      false,
    ],
  ])(
    'waits longer if the previous guard %s, because it may be alive and report rarely',
    (_, options, longer) => {
      // 30,000 × 1.05 ÷ 0.95 + 2,000.
      const requiredMs = longer ? 35_158 : 18_579;
      const state = seenAt(0, stored(options));
      expect(checkTakeover(state, nowAt(requiredMs - 1))).toEqual(wording(requiredMs));
      expect(checkTakeover(state, nowAt(requiredMs))).toBe(null);
      expect(checkTakeover(state, nowAt(18_578, { idleReportMs: durationMs(1_000) }))).toEqual(
        wording('18579 ms'),
      );
      expect(checkTakeover(state, nowAt(18_579, { idleReportMs: durationMs(1_000) }))).toBe(null);
    },
  );
  test('uses the lease length in the report, not its own', () => {
    expect(checkTakeover(seenAt(0, stored({ leaseMs: 60_000 })), nowAt(60_000))).toContain(
      '68316 ms',
    );
  });
  test("restarts its wait when the report's sequence or writer changes", () => {
    const state = seenAt(0, stored());
    expect(onReportRead(state, stored(), at(9_000)).seen?.sinceMs).toBe(0);
    expect(onReportRead(state, stored({ sequence: 8 }), at(9_000)).seen?.sinceMs).toBe(9_000);
    expect(onReportRead(state, stored({ writer: me }), at(9_000)).seen?.sinceMs).toBe(9_000);
    expect(onRefused(state, stored({ sequence: 8 }), at(9_000))).toMatchObject({
      mode: 'new',
      seen: { sinceMs: 9_000 },
    });
  });
  test('knows how much longer it must wait', () => {
    const getWait = (report: NodeReport | undefined, input: TakeoverInput) =>
      getRemainingWaitMs({ report, sinceMs: at(1_000) }, input);
    expect(getWait(stored(), nowAt(11_000))).toBe(8_579);
    expect(getWait(stored(), nowAt(60_000))).toBe(0);
    expect(getWait(undefined, nowAt(1_000))).toBe(0);
    expect(getWait(stored({ armed: false }), nowAt(1_000))).toBeNull();
    expect(getWait(stored({ armed: false }), nowAt(1_000, { ended: true }))).toBe(0);
  });
  test('takes over immediately from a guard that has exited on this machine', () => {
    expect(checkTakeover(seenAt(0, stored()), nowAt(0, { ended: true }))).toBe(null);
  });
  test('does not take over from a silent guard that signs through outages, until its node is fenced in a later term', () => {
    const state = seenAt(0, stored({ armed: false, armedTerm: t(3) }));
    const checkWith = (lease: TakeoverInput['lease']) =>
      checkTakeover(state, nowAt(1e9, { lease }));
    const later = makeLease({ holder: birch, term: t(4) });
    expect(checkWith(undefined)).toContain('NodeUnproven');
    expect(checkWith(makeLease({ holder: amber, term: t(4) }))).toEqual(wording());
    expect(checkWith({ ...later, phase: 'FENCING' })).toContain('NodeUnproven');
    expect(checkWith({ ...later, term: t(3) })).toContain('NodeUnproven');
    expect(checkWith(later)).toBe(null);
    const evidence = {
      kind: 'stopped',
      node: amber,
      term: t(4),
      by: 's',
      atMs: 0,
      how: 'h',
    } as const;
    const fenced = makeLease({ term: t(4), phase: 'FENCED', evidence });
    expect(checkTakeover(state, nowAt(0, { lease: fenced }))).toBe(null);
    // A guard that has relinquished is alive, so a copy must not displace it.
    const alive = stored({ armedTerm: t(3), relinquished: { term: t(4), watermark: null } });
    expect(checkTakeover(seenAt(0, alive), nowAt(0, { lease: fenced }))).toContain('35158 ms');
    expect(checkWith({ ...fenced, term: t(3) })).toContain('NodeUnproven');
    expect(checkWith({ ...fenced, evidence: undefined })).toContain('NodeUnproven');
    expect(checkWith({ ...fenced, evidence: { ...evidence, node: birch } })).toContain(
      'NodeUnproven',
    );
    expect(checkWith({ ...later, phase: 'RELEASED' })).toBe(null);
    expect(
      checkTakeover(
        seenAt(
          0,
          stored({ armed: false, armedTerm: t(3), relinquished: { term: t(3), watermark: null } }),
        ),
        nowAt(1e9),
      ),
    ).toBe(null);
    const { armedTerm: _, ...undeclared } = stored({ armed: false });
    expect(checkTakeover(seenAt(0, undeclared), nowAt(1e9))).toBe(null);
  });
});

describe('the writer record on disk', () => {
  const remembered = { writer: other, acked: 7, sent: 7, place: 'boot 1' };
  test('if the disk does not match the report, the declared term is given up and its last duty is unknown', () => {
    const lost = { relinquished: { term: 1, watermark: null } };
    expect(findLostTerm(stored(), null)).toEqual(lost);
    expect(findLostTerm(stored(), remembered)).toEqual({});
    expect(findLostTerm(undefined, null)).toEqual({});
    expect(findLostTerm(stored({ relinquished: { term: t(2), watermark: null } }), null)).toEqual(
      {},
    );
    const { armedTerm: _, ...undeclared } = stored();
    expect(findLostTerm(undeclared, null)).toEqual({});
    expect(hasLostRecord({ armedTerm: t(1), ...findLostTerm(stored(), null) })).toBe(true);
    expect(hasLostRecord({ armedTerm: t(1), relinquished: { term: t(2), watermark: null } })).toBe(
      false,
    );
    expect(hasLostRecord({})).toBe(false);
  });
});

describe('the writer', () => {
  const writer = ack(seenAt(0, undefined), own(1, 0), 100);
  test('may hold a term for lease − stop after its report was sent', () => {
    expect(isProvenWriter(writer, at(100 + 11_999), writerTiming)).toBe(true);
    expect(isProvenWriter(writer, at(100 + 12_000), writerTiming)).toBe(false);
    expect(isProvenWriter(writer, at(1e9), { ...writerTiming, timed: false })).toBe(true);
    expect(isProvenWriter(seenAt(0, undefined), at(0), { ...writerTiming, timed: false })).toBe(
      false,
    );
  });
  test('is proven as soon as its first report is acknowledged', () => {
    const first = ack(seenAt(0, undefined), own(1, 0), 100);
    expect(first).toMatchObject({ mode: 'writer', seen: { report: own(1, 0), sinceMs: 100 } });
    expect(isProvenWriter(first, at(200), writerTiming)).toBe(true);
  });
  test('is displaced permanently once another guard has written', () => {
    const displaced = onRefused(writer, stored(), at(200));
    expect(displaced.mode).toBe('displaced');
    expect(isProvenWriter(displaced, at(200), { ...writerTiming, timed: false })).toBe(false);
    expect(checkTakeover(displaced, nowAt(1e9, { ended: true }))).toContain('NodeCloned');
    const late = onAcknowledged(displaced, own(2, 1), { ...writerTiming, sentMs: at(300) });
    expect(late).toEqual(displaced);
    expect(onRefused(writer, undefined, at(200)).mode).toBe('displaced');
  });
  test('is proven again after a lapse only by two consecutive acknowledged reports', () => {
    const back = ack(writer, own(2, 1), 100 + 12_000);
    expect(isProvenWriter(back, at(12_200), writerTiming)).toBe(false);
    expect(isProvenWriter(ack(back, own(3, 2), 12_300), at(12_400), writerTiming)).toBe(true);
    expect(isProvenWriter(ack(writer, own(2, 1), 100 + 11_999), at(12_200), writerTiming)).toBe(
      true,
    );
  });
  test('numbers a report above all that it has sent or seen, and names the report that it replaces', () => {
    expect(nextSequence(createWriterState(me))).toBe(1);
    expect(nextSequence(seenAt(0, stored()))).toBe(8);
    expect(nextSequence(onSent(writer, 5))).toBe(6);
    expect(onSent(onSent(writer, 5), 3).sent).toBe(5);
    expect(buildReportCondition(onSent(writer, 5))).toEqual({
      me,
      base: { writer: me, sequence: 1 },
    });
    expect(buildReportCondition(seenAt(0, makeReport()))).toEqual({
      me,
      base: { writer: null, sequence: 7 },
    });
    expect(buildReportCondition(createWriterState(me))).toEqual({ me, base: null });
  });
});

test('of two clones that share the id and every counter, one is refused once both have written', async () => {
  await fc.assert(
    fc.property(
      fc.array(fc.record({ who: fc.nat(1), heard: fc.boolean() }), { minLength: 1, maxLength: 40 }),
      (writes) => {
        let item = own(1, 0);
        const copies = [ack(seenAt(0, undefined), item, 0), ack(seenAt(0, undefined), item, 0)];
        const heard = [0, 0];
        for (const { who: index, heard: acknowledged } of writes) {
          const state = copies[index] as WriterState;
          if (state.mode === 'displaced') continue;
          const next = own(nextSequence(state), state.seen?.report?.sequence ?? 0);
          const taken = meetsReportCondition(item, buildReportCondition(state), next.sequence);
          if (taken) item = next;
          copies[index] = !acknowledged
            ? onSent(state, next.sequence)
            : taken
              ? ack(state, next, 0)
              : onRefused(onSent(state, next.sequence), item, at(0));
          if (acknowledged && taken) heard[index] = (heard[index] ?? 0) + 1;
        }
        // Only one clone can get two acknowledgements.
        expect(heard.filter((count) => count >= 2).length).toBeLessThan(2);
      },
    ),
  );
});

describe('meetsReportCondition', () => {
  const over = buildReportCondition(seenAt(0, stored()));
  test.each<
    [string, NodeReport | undefined, Parameters<typeof meetsReportCondition>[1], number, boolean]
  >([
    ['where there is no item, over none', undefined, { me, base: null }, 1, true],
    ['where there is no item any more, over one', undefined, over, 8, false],
    ['over exactly what was seen', stored(), over, 8, true],
    ['over a later report of the same guard', stored({ sequence: 8 }), over, 8, false],
    ['over the same number of another guard', stored({ writer: 'c'.repeat(32) }), over, 8, false],
    [
      'over one of a guard that names none',
      makeReport({ sequence: 7 }),
      { me, base: { writer: null, sequence: 7 } },
      8,
      true,
    ],
    [
      'over one of a guard that names itself, where none was seen',
      stored(),
      { me, base: { writer: null, sequence: 7 } },
      8,
      false,
    ],
    ['where an item came, over none', stored(), { me, base: null }, 8, false],
    ['over an own earlier try on the same base', own(8, 7), over, 9, true],
    ['over an own try with the same number', own(9, 7), over, 9, false],
    ['over an own later try', own(10, 7), over, 9, false],
    ['over an own try on another base', own(8, 6), over, 9, false],
    ['over an own first try, where there was no item', own(1, 0), { me, base: null }, 2, true],
    [
      'over an own try that replaced a report, where there was no item',
      own(2, 1),
      { me, base: null },
      3,
      false,
    ],
    [
      'over a try of another guard on the same base',
      stored({ sequence: 8, after: 7 }),
      over,
      9,
      false,
    ],
  ])('%s', (_name, found, base, sequence, counts) => {
    expect(meetsReportCondition(found, base, sequence)).toBe(counts);
  });
});

describe('the writer state', () => {
  test('a missing report counts as unchanged since the first read', () => {
    const none = seenAt(1_000, undefined);
    expect(onReportRead(none, undefined, at(9_000)).seen).toEqual({
      report: undefined,
      sinceMs: 1_000,
    });
    expect(onReportRead(none, stored(), at(9_000)).seen?.sinceMs).toBe(9_000);
    expect(onReportRead(seenAt(1_000, stored()), undefined, at(9_000)).seen).toEqual({
      report: undefined,
      sinceMs: 9_000,
    });
    expect(nextSequence(none)).toBe(1);
  });
  test('a displaced guard may not write, and is no longer proven', () => {
    const writer = ack(ack(seenAt(0, undefined), own(1, 0), 0), own(2, 1), 100);
    expect([
      isProvenWriter(writer, at(200), writerTiming),
      checkTakeover(writer, nowAt(200)),
    ]).toEqual([true, null]);
    const displaced = onRefused(writer, stored(), at(200));
    expect(checkTakeover(displaced, nowAt(200))).toEqual(wording('NodeCloned'));
    for (const timed of [true, false]) {
      expect(isProvenWriter(displaced, at(200), { ...writerTiming, timed })).toBe(false);
    }
  });
  test('a guard whose report was rolled back stays closed, and reports why', () => {
    const back = onRefused(seenAt(0, stored()), stored({ sequence: 6 }), at(200));
    expect(back).toMatchObject({ mode: 'displaced', tableRolledBack: true });
    expect(checkTakeover(back, nowAt(1e9, { ended: true }))).toEqual(wording('TableReplaced'));
  });
  test('a guard that has seen no report detects no rollback', () => {
    for (const state of [createWriterState(me), seenAt(0, undefined)]) {
      for (const found of [undefined, stored()]) {
        expect(onRefused(state, found, at(200))).toMatchObject({
          mode: 'new',
          tableRolledBack: false,
          seen: { report: found },
        });
      }
    }
  });
  test('the reason names a guard that signs through outages, if its report has a writer id', () => {
    const reasonFor = (writer: string | undefined) =>
      checkTakeover(
        seenAt(0, {
          ...makeReport({ armed: false, armedTerm: t(1), sequence: 7 }),
          ...(writer === undefined ? {} : { writer }),
        }),
        nowAt(60_000),
      );
    expect(reasonFor(other)).toEqual(wording(other));
    expect(reasonFor(undefined)).toEqual(wording());
  });
  test('a mismatched disk gives up the declared term, unless it was already relinquished', () => {
    const findLost = (relinquished: number | null) =>
      findLostTerm(
        stored({
          armedTerm: t(4),
          ...(relinquished === null
            ? {}
            : { relinquished: { term: t(relinquished), watermark: null } }),
        }),
        null,
      );
    expect(findLost(null)).toEqual({ relinquished: { term: 4, watermark: null } });
    expect(findLost(3)).toEqual({ relinquished: { term: 4, watermark: null } });
    expect([
      findLost(4),
      findLost(5),
      findLostTerm(undefined, null),
      findLostTerm(makeReport({ armedTerm: undefined }), null),
    ]).toEqual([{}, {}, {}, {}]);
  });
  test('the record counts as lost in exactly the term that was given up', () => {
    const watermark = null;
    expect(hasLostRecord({ armedTerm: t(4), relinquished: { term: t(4), watermark } })).toBe(true);
    expect(hasLostRecord({ armedTerm: t(4), relinquished: { term: t(3), watermark } })).toBe(false);
    expect(hasLostRecord({ armedTerm: t(4) })).toBe(false);
    expect(hasLostRecord({})).toBe(false);
  });
});

describe('a client that was adopted in term 3', () => {
  const see = (changes: Partial<NodeReport> = {}): WriterState =>
    seenAt(0, stored({ armedTerm: t(3), armed: false, ...changes }));
  const givenUp = (term: number) => see({ relinquished: { term: t(term), watermark: null } });

  test.each<[string, boolean, WriterState, object?]>([
    ['nothing has been read', true, createWriterState(me), { ended: false }],
    ['the report confirms it', true, see()],
    ['an earlier term was given up', true, givenUp(2)],
    ['this term was given up', false, givenUp(3)],
    ['there is no report', false, seenAt(0, undefined)],
    ['another term was declared', false, see({ armedTerm: t(4) })],
    ['the term is armed', false, see({ armed: true })],
    ['the writer may still run', false, see(), { ended: false }],
    ['the table was restored', false, see(), { abandonedTerm: 3 }],
    ['the report was rolled back', false, onRefused(see(), stored({ sequence: 1 }), at(0))],
  ])('may go on if %s: %s', (_, expected, state, input) => {
    expect(mayKeepAdopted(state, t(3), { ended: true, abandonedTerm: 0, ...input })).toBe(expected);
  });
});
