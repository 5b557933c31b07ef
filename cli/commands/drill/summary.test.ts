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
  expect(formatSummary(passed)).toEqual([
    '',
    'Downtime: 4 s. The validator missed 1 block.',
    'The drill passed in 14.0 s.',
    'No double signing in 62 blocks.',
  ]);
});

test.each<[string, Partial<DrillResult>, string]>([
  ['a switchover', { downMs: null }, '\nThe validator missed 1 block.'],
  [
    'an expected refusal',
    { end: 'Expired', expectedEnd: 'Expired', verdictToSignatureMs: null, called: 1 },
    'birch did not take over. Operators received 1 alert about it.\nThe drill passed in 14.0 s: this scenario is meant to end as Expired.',
  ],
  [
    'another end',
    { ok: false, end: 'Refused' },
    'failed: the workflow ended as Refused, but should',
  ],
  ['the right end with the wrong holder', { ok: false }, 'The drill failed'],
  ['double signing', { ok: false, signedTwice: true }, 'The drill failed: both nodes signed.'],
])('the summary of %s', (_, change, expected) => {
  expect(formatSummary({ ...passed, ...change }).join('\n')).toContain(expected);
});

test.each([{ doubleSigned: 1 }, { late: 1 }])('%o counts as double signing', (change) => {
  expect(formatFindings({ ...findings, ...change })).toMatch(/^DOUBLE SIGNING in 62 blocks: /);
});
