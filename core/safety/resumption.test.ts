import { describe, expect, test } from 'vitest';
import {
  amber,
  at,
  attempt,
  birch,
  cedar,
  fencing,
  makeReport,
  proof,
  run,
  t,
} from '../../test/support/core.ts';
import { applyWrite, endClaim, release, takeOver, type Lease } from './lease.ts';
import type { NodeReport } from './report.ts';
import { findOwnWatermark, isAlreadyApproved, mayKeepTerm } from './resumption.ts';

const fenced = fencing({ phase: 'FENCED', evidence: proof() });
const gaveUp = (term: number, node = amber): NodeReport =>
  makeReport({ node, relinquished: { term: t(term), watermark: at(90, 0, 3) } });

test.each<[Lease, boolean[]]>([
  [fencing(), [true, true, false]],
  [fenced, [true, true, false]],
  [{ ...fenced, claim: endClaim }, [false, false, false]],
  [fencing({ phase: 'RELEASED' }), [false, false, false]],
  [fencing({ phase: 'HELD' }), [false, false, false]],
])(
  'only the holder and the candidate of a move in progress are approved: %#',
  (lease, expected) => {
    expect([amber, birch, cedar].map((node) => isAlreadyApproved(lease, node))).toEqual(expected);
  },
);

test.each<[string, Lease, (NodeReport | undefined)[], boolean]>([
  ['a recorded proof', fenced, [makeReport(), undefined], true],
  ['a relinquish that is not recorded yet', fencing(), [undefined, gaveUp(2)], true],
  ['the relinquish of an earlier term', fencing(), [gaveUp(1)], false],
  ["another node's relinquish", fencing(), [gaveUp(2, birch)], false],
  [
    'a proof that is no longer accepted',
    { ...fenced, evidence: proof({ kind: 'lapsed' }) },
    [],
    false,
  ],
  ['an ended lease', { ...fenced, claim: endClaim }, [], false],
  ['a released term', { ...fenced, phase: 'RELEASED' }, [], false],
  ['a node that has seen a later term', fenced, [makeReport({ floor: 3 })], false],
  ['a node that has held this term', fenced, [makeReport({ node: birch, armedTerm: t(2) })], false],
  [
    'one node of two that has held this term',
    fenced,
    [makeReport(), makeReport({ node: birch, armedTerm: t(2) })],
    false,
  ],
])('keeping the term with %s', (_, lease, reports, expected) => {
  expect(mayKeepTerm(lease, { evidence: ['relinquished'] }, reports)).toBe(expected);
});

describe('TakeOver', () => {
  const write = takeOver(fenced, { claim: run('two'), candidate: cedar, attempt: attempt('two') });

  test('changes only the owner and the candidate, and shuts the previous owner out', () => {
    const lease = {
      ...fenced,
      claim: run('two'),
      candidate: cedar,
      attempt: attempt('two'),
      version: 3,
    };
    expect(applyWrite(fenced, write)).toEqual({ outcome: 'done', lease, earlier: false });
    const late = release(fenced, { candidate: birch, attempt: attempt('one/Release/2') });
    expect(applyWrite(lease, late).outcome).toBe('refused');
  });

  test.each<Partial<Lease>>([{ claim: endClaim }, { phase: 'RELEASED' }, { term: t(3) }])(
    'is refused after a change to %o',
    (change) => {
      expect(applyWrite({ ...fenced, ...change }, write).outcome).toBe('refused');
    },
  );
});

test.each<[string, Partial<Lease>, NodeReport | undefined, unknown]>([
  ['its last duty', {}, gaveUp(2), at(90, 0, 3)],
  ['the same without an earlier watermark', { watermark: undefined }, gaveUp(2), at(90, 0, 3)],
  ['never below the earlier one', { watermark: at(95, 0, 3) }, gaveUp(2), at(95, 0, 3)],
  ['unknown if it has held the key since', { releasedTerm: t(2) }, gaveUp(2), null],
  ["unknown from another node's report", {}, gaveUp(2, birch), null],
  ['unknown without a relinquish', {}, makeReport(), null],
  ['unknown without a report', {}, undefined, null],
  ['unknown for another kind of duty', { watermark: { kind: 'slot', slot: 1 } }, gaveUp(2), null],
  [
    'unknown if its record is lost',
    {},
    makeReport({ relinquished: { term: t(2), watermark: null } }),
    null,
  ],
])("the holder's own watermark is %s", (_, change, report, expected) => {
  expect(findOwnWatermark({ ...fenced, ...change }, report)).toEqual(expected);
});
