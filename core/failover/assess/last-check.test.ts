import { describe, expect, test } from 'vitest';
import { makeAssessInput } from '../../../test/support/assess.ts';
import { assessRequest } from './assess.ts';
import {
  amber,
  birch,
  cedar,
  makeConfig,
  makeLease,
  makeReport,
  robin,
  run,
  t,
  v,
  withCedar,
} from '../../../test/support/core.ts';
import type { EvidenceKind } from '../../safety/evidence.ts';
import type { Plan } from '../plan.ts';
import {
  checkProofPossible,
  checkReleaseFailure,
  checkStillFailing,
  getLastCheckScope,
  type HolderObservation,
} from './last-check.ts';
import { type OutlookInput, uncheckedFences } from '../readiness/proof-outlook.ts';

const plan: Plan = {
  validator: v,
  kind: 'failover',
  execution: run('one'),
  cause: { kind: 'verdict', by: 'watch', reason: 'Failing.' },
  term: t(1),
  phase: 'HELD',
  holder: amber,
  candidate: birch,
  accepts: ['relinquished'],
  approval: { required: false, quorum: 1, approvers: [] },
  config: 'c'.repeat(64),
};

describe('the scope of the check', () => {
  const byOperator = { cause: { kind: 'operator', by: robin, reason: 'Asked.' } } as const;
  test.each<[string, Partial<Plan>, string, string]>([
    ['a failover that Watch began', {}, 'enrol', 'automatic'],
    ['a switchover', { ...byOperator, kind: 'switchover' }, 'enrol', 'planned'],
    ["an operator's failover", byOperator, 'enrol', 'none'],
    ["an operator's failover in a settled term of its own", byOperator, 'one', 'none'],
    [
      "an operator's failover from a new holder",
      { ...byOperator, phase: 'RELEASED' },
      'other',
      'none',
    ],
    [
      'a move onward from a holder that did not sign',
      { ...byOperator, phase: 'RELEASED' },
      'one',
      'automatic',
    ],
    ['a move whose fence has begun', { phase: 'FENCING' }, 'other', 'none'],
    ['a move whose holder is fenced', { phase: 'FENCED' }, 'other', 'none'],
    ['a new term for the holder', { candidate: amber }, 'enrol', 'none'],
  ])('%s', (_, change, claim, scope) => {
    const planned = { ...plan, ...change };
    expect(getLastCheckScope(planned, makeLease({ phase: planned.phase, claim: run(claim) }))).toBe(
      scope,
    );
  });
  test.each([undefined, makeLease({ term: t(2) }), makeLease({ phase: 'RELEASED' })])(
    'a lease that no longer matches the plan is left to the conditional write (%#)',
    (lease) => {
      expect(getLastCheckScope(plan, lease)).toBe('none');
    },
  );
});

describe('the rehearsal of the release', () => {
  const fix = 'baton doctor hub-1';
  const cause = JSON.stringify({ errorMessage: 'it broke' });
  test('refuses nothing if it passed', () => {
    expect(checkReleaseFailure(plan, 'planned', undefined)).toBeNull();
  });
  test.each(['KeyMissing', 'KeyServiceFailed', 'CandidateNotReady'])(
    '%s refuses even an automatic failover',
    (error) => {
      expect(checkReleaseFailure(plan, 'automatic', { error, cause })?.toJSON()).toEqual({
        code: error,
        message: 'it broke',
        fix,
      });
    },
  );
  test.each([
    ['LeaseUnreachable', cause],
    ['States.Timeout', ''],
  ])('%s refuses only a planned move', (error, cause) => {
    expect(checkReleaseFailure(plan, 'automatic', { error, cause })).toBeNull();
    const refusal = checkReleaseFailure(plan, 'planned', { error, cause });
    expect(refusal).toMatchObject({ code: 'KeyServiceFailed', fix });
    expect(refusal?.message).toMatchSnapshot();
  });
});

describe('whether a proof is possible', () => {
  const check = (evidence: EvidenceKind[], change: Partial<OutlookInput>) => {
    const config = makeConfig(withCedar);
    return checkProofPossible({
      config: { ...config, policy: { ...config.policy, evidence } },
      lease: makeLease(),
      reports: { [amber]: makeReport() },
      silent: [],
      confirmedSwitches: [],
      to: birch,
      fences: uncheckedFences,
      ...change,
    });
  };
  const tested = (kind: EvidenceKind, code: string, node = amber) => ({
    fences: { ...uncheckedFences, tests: [{ node, kind, code }] },
  });
  const unverifiable = { fences: { ...uncheckedFences, hasStopObstacle: true } };

  test.each<[EvidenceKind, string, Partial<OutlookInput>]>([
    ['relinquished', 'the guard responds', {}],
    ['stopped', 'only the guard is silent', { silent: [amber] }],
    ['stopped', 'its fence test passed', tested('stopped', 'works')],
    ['stopped', "another node's fence test failed", tested('stopped', 'offline', birch)],
    ['stopped', 'the test of the power switch failed', tested('powered-off', 'denied')],
    ['powered-off', 'no stop can be verified', unverifiable],
    ['lapsed', 'the guard is armed for its term', {}],
    ['attested', 'nothing is known of the holder', { reports: {}, silent: [amber] }],
  ])('%s is possible if %s', (kind, _, change) => {
    expect(check([kind], change)).toBeNull();
  });
  test.each<[EvidenceKind, string, Partial<OutlookInput>]>([
    ['relinquished', 'its guard is silent', { silent: [amber] }],
    ['relinquished', 'its unit is unknown', unverifiable],
    ['stopped', 'its unit is unknown', unverifiable],
    ['stopped', 'its last fence test failed with offline', tested('stopped', 'offline')],
    ['powered-off', 'its last fence test failed with denied', tested('powered-off', 'denied')],
    ['powered-off', 'it has no power switch', { lease: makeLease({ holder: cedar }) }],
    [
      'powered-off',
      'it has no power switch',
      { lease: makeLease({ holder: 'i-0dead000' as typeof amber }) },
    ],
    ['lapsed', 'its guard is not armed', { reports: {} }],
    ['lapsed', 'its guard is not armed', { reports: { [amber]: makeReport({ armed: false }) } }],
    ['lapsed', 'its guard is not armed', { lease: makeLease({ releasedTerm: t(2) }) }],
  ])('%s is impossible if %s (%#)', (kind, _, change) => {
    expect(check([kind], change)?.code).toBe('EvidenceImpossible');
  });
  test('one possible kind is enough, and a refusal gives the reason for each', () => {
    const change = { ...unverifiable, silent: [amber] };
    expect(check(['relinquished', 'stopped', 'powered-off'], change)).toBeNull();
    expect(check(['relinquished', 'stopped'], change)?.toJSON()).toMatchSnapshot();
  });
});

describe('an approved failover', () => {
  const check = (change: Partial<HolderObservation>) =>
    checkStillFailing(plan, {
      verdict: 'failing',
      waitsFor: null,
      report: makeReport(),
      isSilent: false,
      ...change,
    });

  test.each<Partial<HolderObservation>>([
    { verdict: 'failing' },
    { verdict: 'halted', waitsFor: 'validator' },
    { verdict: 'unobservable', isSilent: true },
    { verdict: 'unobservable', report: makeReport({ signing: false }) },
  ])('goes ahead while the holder still fails (%#)', (change) => {
    expect(check(change)).toBeNull();
  });
  test('is refused for a validator that was jailed meanwhile, as Assess would refuse it', () => {
    const refusal = check({ verdict: 'inactive', isSilent: true });
    expect(assessRequest(makeAssessInput({ verdict: 'inactive' }))).toMatchObject({
      code: refusal?.code,
      sentence: `${refusal?.message}.`,
    });
  });
  test.each<[Partial<HolderObservation>, string]>([
    [{ verdict: 'healthy' }, 'Recovered'],
    [{ verdict: 'suspect' }, 'Recovered'],
    [{ verdict: 'halted' }, 'ChainHalted'],
    [{ verdict: 'halted', waitsFor: 'others' }, 'ChainHalted'],
    [{ verdict: 'unobservable' }, 'Unobservable'],
  ])('is refused after %j as %s', (change, code) => {
    expect(check(change)).toMatchObject({ code, fix: 'baton status hub-1' });
    expect(check(change)?.message).toMatchSnapshot();
  });
});
