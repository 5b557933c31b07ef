import { describe, expect, test } from 'vitest';
import { byHand, byWatch, makeAssessInput } from '../../../test/support/assess.ts';
import {
  amber,
  at,
  birch,
  fencing,
  makeConfig,
  makeLease,
  makeReport,
  proof,
  t,
  withOneNode,
} from '../../../test/support/core.ts';
import { wording } from '../../../test/support/message-matchers.ts';
import { encodeTakeoverWait } from '../../guard/takeover-wait.ts';
import type { ValidatorId } from '../../safety/ids.ts';
import type { NodeReport } from '../../safety/report.ts';
import { assessRequest } from './assess.ts';
import type { AssessInput } from './assess-input.ts';

/** What each kind of plan contains, and how approvers read it. */

type Change = () => Partial<AssessInput>;

const assess = (change: Partial<AssessInput>) => assessRequest(makeAssessInput(change));
const withHolder = (report: Partial<NodeReport>): Partial<AssessInput> => ({
  reports: { ...makeAssessInput().reports, [amber]: makeReport(report) },
});
const restarted: Change = () =>
  withHolder({ rival: encodeTakeoverWait('a'.repeat(32), { beat: 1, remainingMs: null }) });
const restartedAlone: Change = () => ({ ...restarted(), silent: [birch] });
const gaveUp: Change = () => ({
  ...withHolder({ relinquished: { term: t(1), watermark: null } }),
  silent: [birch],
});
const fenced: Change = () => ({ lease: fencing({ phase: 'FENCED', evidence: proof() }) });
const lowered: Change = () => ({
  ...restarted(),
  lease: makeLease({ watermark: at(102, 0, 3) }),
  verdict: 'halted',
  waitsFor: 'validator',
  awaited: at(101, 0, 2),
  request: { ...byHand, lowerFloor: true },
});
const neighbours = ['hub-2' as ValidatorId];

test.each<[string, Change, string]>([
  [
    'a request without a reason',
    () => ({ request: { ...byHand, cause: { ...byHand.cause, reason: '' } } }),
    wording('amber', amber, 'birch', birch, 'hub-1', 'term 2'),
  ],
  [
    'a shared machine',
    () => ({ neighbours }),
    wording('amber', amber, 'birch', birch, 'hub-1', 'term 2', 'hub-2'),
  ],
  ['a holder that has restarted', restartedAlone, wording('amber', amber, 'hub-1')],
  [
    'an interrupted move that goes back',
    () => ({ lease: fencing(), silent: [birch] }),
    wording('hub-1', 'amber', amber),
  ],
  [
    'a single node that changes to hold',
    () => {
      const config = makeConfig(withOneNode);
      const policy = { ...config.policy, onControlPlaneLoss: 'hold' } as const;
      return { config: { ...config, policy }, request: byHand };
    },
    wording('amber', amber, 'hub-1', 'term 2'),
  ],
])('the description of the plan for %s', (_, change, expected) => {
  expect(assess(change()).sentence).toEqual(expected);
});

test.each<[string, Change, object]>([
  ['a move away from a restarted holder', restarted, { neighbours }],
  ['a fence of the holder itself', restartedAlone, { neighbours, fencesHolder: true }],
  ['a new term for a holder that gave up', gaveUp, {}],
  ['the same on a draining machine', () => ({ ...gaveUp(), drains: { [amber]: 'draining' } }), {}],
  ['a move whose holder is fenced already', fenced, {}],
  ['a lower starting watermark', lowered, {}],
])('the warnings in the plan for %s', (_, change, expected) => {
  const found = assess({ neighbours, ...change() });
  if (found.decision !== 'proceed') throw new Error(found.code);
  const { fencesHolder, lastResort, neighbours: stopped } = found.plan;
  expect({ fencesHolder, lastResort, neighbours: stopped }).toEqual(expected);
});

describe('the approval', () => {
  const costly = { standbyNeedsOperator: true };
  const inAuto = (change: Partial<AssessInput>): Partial<AssessInput> => ({
    config: makeConfig({ policy: { mode: 'auto', approvers: ['role/approver'] } }),
    ...change,
  });
  const asks = { required: wording('role/approver'), verdict: 'asks' };
  const nobody = { required: 'nobody', verdict: 'open' };

  test.each<[string, Change, object]>([
    [
      'is waived for an interrupted move',
      fenced,
      {
        required: wording('role/approver', 'term 2'),
        verdict: 'waived',
      },
    ],
    [
      'is not inherited from a move that still runs',
      () => ({ ...fenced(), claimRunning: true }),
      asks,
    ],
    ['is required in mode auto if the standby needs an operator', () => inAuto(costly), asks],
    ['but not if it needs none', () => inAuto({ standbyNeedsOperator: false }), nobody],
    ['nor if an operator asks', () => inAuto({ ...costly, request: byHand }), nobody],
    [
      'nor for a switchover',
      () => inAuto({ ...costly, request: { ...byWatch, kind: 'switchover' } }),
      nobody,
    ],
    ['nor if the move has begun', () => inAuto({ ...costly, ...fenced() }), nobody],
  ])('%s', (_, change, expected) => {
    expect(assess(change()).gates.at(-1)).toMatchObject({ gate: 'approval', ...expected });
  });
});

test('a term whose holder signs is only settled, and not even that in a dry run', () => {
  const signing = { lease: makeLease({ phase: 'RELEASED' }), verdict: 'healthy' } as const;
  expect(assess(signing)).toMatchObject({
    code: 'Recovered',
    sentence: wording('amber', 'hub-1', 'term 1'),
    next: 'baton status hub-1',
  });
  expect(assess({ ...signing, dryRun: true }).sentence).toEqual(
    wording('amber', 'hub-1', 'term 1'),
  );
});
