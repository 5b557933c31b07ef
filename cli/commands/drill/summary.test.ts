import { expect, test } from 'vitest';
import type { Findings } from '../../operations/sandbox/chain.ts';
import type { DrillResult } from './options.ts';
import { formatFindings, formatSummary } from './summary.ts';

const findings: Findings = { blocks: 62, doubleSigned: 0, late: 0, missed: 1, how: '' };
const passed: DrillResult = {
  ok: true,
  signedTwice: false,
  scenario: 'crash',
  chain: 'ticker',
  end: 'SUCCEEDED',
  expectedEnd: 'SUCCEEDED',
  findings,
  faultToVerdictMs: 2_000,
  verdictToSignatureMs: 1_500,
  downMs: 4_000,
  totalMs: 14_000,
  called: 0,
  sentence: formatFindings(findings),
};

test('a drill ends with what the chain shows', () => {
  expect(formatSummary(passed)).toMatchSnapshot();
});

test.each<[string, Partial<DrillResult>]>([
  ['a switchover', { downMs: null }],
  [
    'an expected refusal',
    { end: 'Expired', expectedEnd: 'Expired', verdictToSignatureMs: null, called: 1 },
  ],
  ['another end', { ok: false, end: 'Refused' }],
  ['the right end with the wrong holder', { ok: false }],
  ['double signing', { ok: false, signedTwice: true }],
])('the summary of %s', (_, change) => {
  expect(formatSummary({ ...passed, ...change }).join('\n')).toMatchSnapshot();
});

test.each([{ doubleSigned: 1 }, { late: 1 }])('%o counts as double signing', (change) => {
  const sentence = formatFindings({ ...findings, ...change });
  expect(sentence).not.toBe(formatFindings(findings));
  expect(sentence).toMatchSnapshot();
});
