import { expect, test } from 'vitest';
import { amber, birch, fencing, makeReport, noProof, t, v } from '../../test/support/core.ts';
import { wording } from '../../test/support/message-matchers.ts';
import { validatorId } from './ids.ts';
import type { CutGuard } from './power-proof.ts';
import {
  coversGuard,
  getHeartbeat,
  guardSilenceMs,
  proveServerOff,
  type ProviderFacts,
} from './provider-proof.ts';

const server = 'latitude/sv_1';
const writer = 'a'.repeat(32);
const other = validatorId.parse('hub-2');
const report = makeReport({ writer });
const guard = { validator: v, node: amber, term: t(2) };
const facts: ProviderFacts = {
  confirmedServer: server,
  reading: { kind: 'provider', server, id: 'second', state: 'off', guards: [guard] },
  firstOff: { readId: 'first', heartbeat: getHeartbeat(report), waitedMs: 1_000 },
  report,
  mayPredateGuard: false,
  maySign: false,
  waitedMs: 1_000 + guardSilenceMs,
  atMs: 5,
};
const cutFor = (change: Partial<CutGuard>): Partial<ProviderFacts> => ({
  reading: {
    ...facts.reading,
    guards: [
      { ...guard, node: birch },
      { ...guard, ...change },
    ],
  },
});

test.each([
  ['in this term', {}],
  ['earlier, of the guard that reported last', cutFor({ term: undefined, writer })],
])('a cut %s is proof', (_, change) => {
  expect(proveServerOff(fencing(), { ...facts, ...change })).toEqual({
    outcome: 'proof',
    evidence: {
      kind: 'powered-off',
      node: amber,
      term: 2,
      by: server,
      atMs: 5,
      how: wording(server),
    },
  });
});

test.each<[string, Partial<ProviderFacts>]>([
  ['the switch is not confirmed', { confirmedServer: null }],
  ['another server is confirmed', { confirmedServer: 'latitude/sv_2' }],
  ['the server is on', { reading: { ...facts.reading, state: 'on' } }],
  ['another guard has run since an earlier cut', cutFor({ term: t(1), writer: 'b'.repeat(32) })],
  ['the cut was for another validator', cutFor({ validator: other })],
  ['the cut was for another node', cutFor({ node: birch })],
  ['there is no report', { report: undefined }],
  ["the report is another node's", { report: { ...report, node: birch } }],
  ["the report is another validator's", { report: { ...report, validator: other } }],
  ['it is the first "off"', { firstOff: undefined }],
  ['the same read is seen again', { reading: { ...facts.reading, id: 'first' } }],
  ['the guard has reported', { report: { ...report, sequence: report.sequence + 1 } }],
  ['a new guard tries to report', { report: { ...report, rival: 'b'.repeat(32) } }],
  ['the guard may yet report', { waitedMs: facts.waitedMs - 1 }],
  ['the guard has only just started', { mayPredateGuard: true }],
  ['the chain shows signatures', { maySign: true }],
])('no proof if %s', (_, change) => {
  expect(proveServerOff(fencing(), { ...facts, ...change })).toEqual(noProof(wording()));
});

test('no proof outside the phase FENCING', () => {
  expect(proveServerOff(fencing({ phase: 'HELD' }), facts)).toEqual(noProof(wording('HELD')));
});

test('unknown terms and writers do not match each other', () => {
  const unknown = { validator: v, node: amber };
  expect(coversGuard([unknown], unknown)).toBe(false);
});

test('the parts of a heartbeat do not run into each other', () => {
  expect(getHeartbeat({ ...report, writer: 'a1', sequence: 1 })).not.toBe(
    getHeartbeat({ ...report, writer: 'a', sequence: 11 }),
  );
});
