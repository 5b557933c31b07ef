import { describe, expect, test } from 'vitest';
import { amber, birch, configOf } from '../../test/support/core.ts';
import { both, judgementOf, lookAt } from '../../test/support/looks.ts';
import { evaluateActiveActive, shouldPollAgain, type ReportSnapshot } from './survey.ts';

const noFindings = judgementOf();

describe('custody gate', () => {
  const activeActive = (polls: readonly ReportSnapshot[], paused = false) =>
    evaluateActiveActive({ config: configOf(), polls }, { paused });
  test('several signers are expected', () => {
    expect(activeActive([both(1), both(2), both(3), both(4)])).toEqual(noFindings);
  });
  test('one signer is too few, and a silent member does not count as signing', () => {
    expect(activeActive([lookAt(1), lookAt(2)])).toEqual({ ...noFindings, standbyNotReady: true });
    expect(activeActive([both(1), both(2, { birch: { sequence: 1 } })])).toEqual({
      ...noFindings,
      standbyNotReady: true,
      guardsSilent: [birch],
    });
    expect(activeActive([both(1, { birch: null }), lookAt(2)])).toEqual({
      ...noFindings,
      standbyNotReady: true,
    });
  });
  test('a guard that has reported since the previous survey is alive', () => {
    const one = (sequence: number) =>
      evaluateActiveActive(
        { config: configOf(), before: both(1), polls: [both(2, { birch: { sequence } })] },
        { paused: false },
      );
    expect(one(2)).toEqual(noFindings);
    expect(one(1)).toEqual({ ...noFindings, standbyNotReady: true, guardsSilent: [birch] });
  });
  test('another poll is needed for a guard that has not reported, but not for several signers', () => {
    const nodes = [amber, birch];
    expect(shouldPollAgain(nodes, { polls: [both(1), both(2)] }, true)).toBe(false);
    expect(shouldPollAgain(nodes, { before: both(1), polls: [both(2)] }, true)).toBe(false);
    expect(shouldPollAgain(nodes, { polls: [both(1)] }, true)).toBe(true);
    expect(
      shouldPollAgain(nodes, { polls: [both(1), both(2, { birch: { sequence: 1 } })] }, true),
    ).toBe(true);
  });
  test('a live member in distress is named', () => {
    const help = { birch: { distress: 'ArbiterSilent: no answer' } };
    expect(activeActive([both(1), both(2, help)])).toEqual({
      ...noFindings,
      needsPerson: `birch (${birch}) asks for help: ArbiterSilent: no answer`,
    });
    expect(activeActive([both(1, help), both(1, help)]).needsPerson).toBe(null);
  });
  test('a member that never reported is neither signing nor in distress', () => {
    expect(activeActive([])).toEqual({ ...noFindings, standbyNotReady: true });
    expect(activeActive([lookAt(1, { birch: null })])).toEqual({
      ...noFindings,
      standbyNotReady: true,
    });
  });
  test('the last poll counts', () => {
    expect(activeActive([both(1), lookAt(2), both(3)])).toEqual(noFindings);
    expect(activeActive([both(1), both(2), lookAt(3)])).toEqual({
      ...noFindings,
      standbyNotReady: true,
    });
  });
  test('a pause silences all findings', () => {
    expect(activeActive([lookAt(1), lookAt(1)], true)).toEqual({ ...noFindings, paused: true });
  });
});
