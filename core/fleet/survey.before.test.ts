import { expect, describe, test } from 'vitest';
import { amber, birch, configOf, leaseOf } from '../../test/support/core.ts';
import { both, judgementOf, lookAt } from '../../test/support/looks.ts';
import { epochMs } from '../safety/time.ts';
import {
  evaluateValidator,
  shouldPollAgain,
  type ReportSnapshot,
  type ReportSnapshots,
} from './survey.ts';

const nodes = [amber, birch];
const now = epochMs(1_700_000_000_000);
const noFindings = judgementOf();
const evaluate = (of: ReportSnapshots) =>
  evaluateValidator(
    {
      config: configOf(),
      lease: leaseOf(),
      claimRunning: true,
      quarantined: [],
      open: undefined,
      history: [{ atMs: now }],
      ...of,
    },
    { paused: false, nowMs: now },
  );

describe('shouldPollAgain, with a previous survey', () => {
  test.each<[string, ReportSnapshot[], boolean]>([
    ['follows none', [], true],
    ['is not needed when all have risen since', [lookAt(2)], false],
    [
      'is not needed when one is silent, for it was watched long enough',
      [lookAt(2, { birch: { sequence: 1 } })],
      false,
    ],
    ['may rule out the second signer', [both(2)], true],
    ['is not needed when the second signer is ruled out', [both(2), lookAt(3)], false],
    ['ends with the fourth', [both(2), both(3), both(4), both(5)], false],
  ])('%s', (_, polls, expected) => {
    expect(shouldPollAgain(nodes, { before: both(1), polls })).toBe(expected);
  });
});

describe("the previous survey's snapshot", () => {
  test('lets a single poll establish liveness', () => {
    expect(evaluate({ before: lookAt(1), polls: [lookAt(2)] })).toStrictEqual(noFindings);
    expect(
      evaluate({ before: lookAt(1), polls: [lookAt(2, { birch: { sequence: 1 } })] }),
    ).toMatchObject({
      guardsSilent: [birch],
      standbyNotReady: true,
    });
    expect(
      evaluate({ before: lookAt(1, { birch: { sequence: 1 } }), polls: [lookAt(2), lookAt(2)] })
        .guardsSilent,
    ).toEqual([]);
  });
  test("provides the holder's height for checking a standby's lag", () => {
    const lags = (height: number): boolean =>
      evaluate({
        before: lookAt(1, { amber: { height: 100 } }),
        polls: [lookAt(2, { amber: { height: 200 }, birch: { height } })],
      }).standbyNotReady;
    expect([lags(95), lags(94)]).toEqual([false, true]);
  });
  test('does not count towards detecting two signers', () => {
    expect(evaluate({ before: both(1), polls: [both(2), both(3), both(4)] }).signers).toEqual([]);
    expect(
      evaluate({ before: lookAt(1), polls: [both(2), both(3), both(4), both(5)] }).signers,
    ).toEqual([amber, birch]);
  });
});
