import { describe, expect, test } from 'vitest';
import { evaluateLines, parseLine, type Line } from '../../../bench/failover/evaluate.ts';

/** The failover benchmark's checker must detect gaps, late signatures and double signing. */

const lines = (node: string, fromMs: number, toMs: number): Line[] =>
  Array.from({ length: (toMs - fromMs) / 100 + 1 }, (_, at) => ({
    atMs: fromMs + at * 100,
    node,
    height: (fromMs + at * 100) / 100,
  }));
const scenario = { active: 'amber', faultMs: 1_050, endMs: 9_050 };
const check = (...runs: Line[][]) => evaluateLines(runs.flat(), scenario);
const untilFault = lines('amber', 0, 1_000);
const takeover = lines('birch', 3_500, 9_000);

describe('the checker', () => {
  test('a clean handover has only its gap', () => {
    expect(check(untilFault, takeover)).toEqual({
      downtimeMs: 2_500,
      overlapMs: 0,
      lateLines: 0,
      twice: 0,
      last: 'birch',
      tookOverMs: 3_500,
    });
  });
  test("a line from the old holder after the new holder's first is late, even without overlap", () => {
    const found = check(untilFault, takeover, [{ atMs: 5_020, node: 'amber', height: 50 }]);
    expect(found).toMatchObject({ lateLines: 1, overlapMs: 0, twice: 1 });
  });
  test('a line written late for an earlier tick is late, but not a double signature', () => {
    const found = check(untilFault, takeover, [{ atMs: 5_020, node: 'amber', height: 11 }]);
    expect(found).toMatchObject({ lateLines: 1, twice: 0 });
  });
  test('both nodes sign for a while', () => {
    const found = check(lines('amber', 0, 5_000), takeover);
    expect(found).toMatchObject({ downtimeMs: 100, overlapMs: 1_500, lateLines: 15, twice: 16 });
  });
  test('a node that hands back and stays silent is not late', () => {
    expect(
      check(untilFault, lines('birch', 3_500, 5_000), lines('amber', 5_100, 9_000)),
    ).toMatchObject({
      lateLines: 0,
      last: 'amber',
    });
  });
  test('the longest gap counts, not the first', () => {
    expect(
      check(untilFault, lines('birch', 1_500, 2_000), lines('birch', 4_000, 9_000)).downtimeMs,
    ).toBe(2_000);
  });
  test('a gap before the fault does not count', () => {
    expect(
      evaluateLines([...lines('amber', 0, 100), ...lines('amber', 900, 9_000)], {
        ...scenario,
        faultMs: 2_000,
      }).downtimeMs,
    ).toBe(100);
  });
  test('signing never resumes', () => {
    expect(check(untilFault)).toMatchObject({
      downtimeMs: null,
      last: null,
      tookOverMs: null,
    });
    expect(check(untilFault, lines('birch', 3_500, 3_600))).toMatchObject({
      downtimeMs: null,
      last: null,
    });
  });
  test('parses signature lines, and ignores other text', () => {
    expect(parseLine('1795981944908 birch 17959819449')).toEqual({
      atMs: 1_795_981_944_908,
      node: 'birch',
      height: 17_959_819_449,
    });
    for (const torn of ['', '1795981944908 birch', '1795981944908 birch 1795x', 'birch 1 2']) {
      expect(parseLine(torn)).toBe(null);
    }
  });
});
