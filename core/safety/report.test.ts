import { describe, expect, test } from 'vitest';
import { amber, birch, makeLease, makeReport, t } from '../../test/support/core.ts';
import { getHandover, nodeReport, type NodeReport } from './report.ts';

const reportWithHandover = (
  options: { term?: number; signedIn?: number; node?: typeof amber } = {},
): NodeReport =>
  makeReport({
    node: options.node ?? amber,
    relinquished: {
      term: t(options.term ?? 4),
      watermark: null,
      handover: { term: t(options.signedIn ?? 3), bytes: 'dG93ZXI=' },
    },
  });
const lease = makeLease({ term: t(4), holder: amber, releasedTerm: t(3) });

describe('getHandover', () => {
  test('returns the handover of the current term, for the term in which the holder last signed', () => {
    expect(getHandover(reportWithHandover(), lease)).toBe('dG93ZXI=');
  });
  test.each<[string, NodeReport | undefined]>([
    ['of an earlier fence', reportWithHandover({ term: 3 })],
    ['of a later one', reportWithHandover({ term: 5 })],
    ['of a term before others signed', reportWithHandover({ signedIn: 2 })],
    ["of the fence's own term, in which nothing was signed", reportWithHandover({ signedIn: 4 })],
    ['of another node', reportWithHandover({ node: birch })],
    ['that is not there', makeReport({ relinquished: { term: t(4), watermark: null } })],
    ['of a node that relinquished nothing', makeReport()],
    ['of a node that never reported', undefined],
  ])('ignores a handover %s', (_, report) => {
    expect(getHandover(report, lease)).toBe(undefined);
  });
  test.each([
    ['A'.repeat(21_848), true],
    ['A'.repeat(21_852), false],
    ['not base64!', false],
  ])('%.12s… is accepted: %s', (bytes, fits) => {
    const value = {
      ...reportWithHandover(),
      relinquished: { term: 4, watermark: null, handover: { term: 3, bytes } },
    };
    expect(nodeReport.safeParse(value).success).toBe(fits);
  });
});
