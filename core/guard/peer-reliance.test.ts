import { expect, test } from 'vitest';
import { amber, birch, cedar, makeReport } from '../../test/support/core.ts';
import { maySignOnPromises } from './peer-reliance.ts';

const holder = makeReport({ node: amber, signing: true, asks: [birch] });

test.each([
  ['it says so', { isPromising: true }, true, [], true],
  [
    'it has only just started, and the holder is lost',
    { isPromising: false },
    true,
    [amber],
    false,
  ],
  ['it died during a promise', { isPromising: true }, true, [birch], false],
  ['both guards are silent', { isPromising: false }, false, [amber, birch], true],
  ['an older guard has just started', {}, true, [], false],
  ['an older guard may have promised a silent holder', {}, true, [amber], true],
  ['an older guard has promised nothing', {}, false, [amber], false],
  ['its facts cannot be read, and the holder is silent', null, true, [amber], true],
])('whether the holder needs a standby if %s', (_, facts, promised, silent, isNeeded) => {
  const reports = { [amber]: holder, [birch]: makeReport({ node: birch, promised }) };
  const lease = { holder: amber, phase: 'HELD' } as const;
  const state = { lease, reports, guardFacts: { [birch]: facts }, silent };
  expect(maySignOnPromises(state, birch)).toBe(isNeeded);
  expect(maySignOnPromises(state, cedar)).toBe(false);
  expect(maySignOnPromises({ ...state, lease: { ...lease, phase: 'FENCED' } }, birch)).toBe(false);
});
