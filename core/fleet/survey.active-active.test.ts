import { describe, expect, test } from 'vitest';
import { amber, birch, makeConfig } from '../../test/support/core.ts';
import { wording } from '../../test/support/message-matchers.ts';
import {
  makeBothSigning,
  makeSurveyResult,
  makeReports,
} from '../../test/support/survey-reports.ts';
import { evaluateActiveActive, shouldPollAgain, type ReportSnapshot } from './survey.ts';

const noFindings = makeSurveyResult();

describe('custody gate', () => {
  const activeActive = (polls: readonly ReportSnapshot[], paused = false) =>
    evaluateActiveActive({ config: makeConfig(), polls }, { paused });
  test('several signers are expected', () => {
    expect(
      activeActive([
        makeBothSigning(1),
        makeBothSigning(2),
        makeBothSigning(3),
        makeBothSigning(4),
      ]),
    ).toEqual(noFindings);
  });
  test('one signer is too few, and a silent member does not count as signing', () => {
    expect(activeActive([makeReports(1), makeReports(2)])).toEqual({
      ...noFindings,
      standbyNotReady: true,
    });
    expect(
      activeActive([makeBothSigning(1), makeBothSigning(2, { birch: { sequence: 1 } })]),
    ).toEqual({
      ...noFindings,
      standbyNotReady: true,
      guardsSilent: [birch],
    });
    expect(activeActive([makeBothSigning(1, { birch: null }), makeReports(2)])).toEqual({
      ...noFindings,
      standbyNotReady: true,
    });
  });
  test('a drained member is not missed, but the remaining one must sign', () => {
    const evaluate = (signing: boolean) => {
      const polls = [
        makeReports(1),
        makeReports(2, { amber: { signing }, birch: { sequence: 1 } }),
      ];
      const excluded = { [birch]: 'drained' } as const;
      return evaluateActiveActive({ config: makeConfig(), polls, excluded }, { paused: false });
    };
    expect(evaluate(true)).toEqual(noFindings);
    expect(evaluate(false)).toEqual({ ...noFindings, standbyNotReady: true });
  });
  test('a guard that has reported since the previous survey is alive', () => {
    const item = (sequence: number) =>
      evaluateActiveActive(
        {
          config: makeConfig(),
          before: makeBothSigning(1),
          polls: [makeBothSigning(2, { birch: { sequence } })],
        },
        { paused: false },
      );
    expect(item(2)).toEqual(noFindings);
    expect(item(1)).toEqual({ ...noFindings, standbyNotReady: true, guardsSilent: [birch] });
  });
  test('another poll is needed for a guard that has not reported, but not for several signers', () => {
    const nodes = [amber, birch];
    expect(shouldPollAgain(nodes, { polls: [makeBothSigning(1), makeBothSigning(2)] }, true)).toBe(
      false,
    );
    expect(
      shouldPollAgain(nodes, { before: makeBothSigning(1), polls: [makeBothSigning(2)] }, true),
    ).toBe(false);
    expect(shouldPollAgain(nodes, { polls: [makeBothSigning(1)] }, true)).toBe(true);
    expect(
      shouldPollAgain(
        nodes,
        { polls: [makeBothSigning(1), makeBothSigning(2, { birch: { sequence: 1 } })] },
        true,
      ),
    ).toBe(true);
  });
  test('a live member in distress is named', () => {
    const help = { birch: { distress: 'ArbiterSilent: no answer' } };
    expect(activeActive([makeBothSigning(1), makeBothSigning(2, help)])).toEqual({
      ...noFindings,
      needsPerson: wording('birch', birch, 'ArbiterSilent: no answer'),
    });
    expect(activeActive([makeBothSigning(1, help), makeBothSigning(1, help)]).needsPerson).toBe(
      null,
    );
  });
  test('a member that never reported is neither signing nor in distress', () => {
    expect(activeActive([])).toEqual({ ...noFindings, standbyNotReady: true });
    expect(activeActive([makeReports(1, { birch: null })])).toEqual({
      ...noFindings,
      standbyNotReady: true,
    });
  });
  test('the last poll counts', () => {
    expect(activeActive([makeBothSigning(1), makeReports(2), makeBothSigning(3)])).toEqual(
      noFindings,
    );
    expect(activeActive([makeBothSigning(1), makeBothSigning(2), makeReports(3)])).toEqual({
      ...noFindings,
      standbyNotReady: true,
    });
  });
  test('a pause silences all findings', () => {
    expect(activeActive([makeReports(1), makeReports(1)], true)).toEqual({
      ...noFindings,
      paused: true,
    });
  });
});
