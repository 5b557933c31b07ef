import { describe, expect, test } from 'vitest';
import { amber, birch, makeReport, robin, t } from '../../../test/support/core.ts';
import { wording } from '../../../test/support/message-matchers.ts';
import type { Plan } from '../plan.ts';
import {
  explainNeedsOperator,
  findHolderFault,
  getCurrentFault,
  isQuarantined,
} from './quarantine.ts';

test('a node is in quarantine from its fence until it is readmitted', () => {
  const record = { term: t(2), kind: 'stopped' as const, atMs: 5 };
  expect(isQuarantined(undefined)).toBe(false);
  expect(isQuarantined(record)).toBe(true);
  expect(isQuarantined({ ...record, ended: { by: robin, reason: 'Mended.', atMs: 9 } })).toBe(
    false,
  );
});

describe("the holder's fault", () => {
  const cause = { kind: 'verdict', by: 'watch', reason: 'Failing.' } as const;
  const failover = {
    kind: 'failover',
    cause,
    phase: 'HELD',
    holder: amber,
    candidate: birch,
  } as const;
  const byOperator = { cause: { ...cause, kind: 'operator' } } as const;
  const classify = (
    plan: Partial<Plan>,
    report: Parameters<typeof makeReport>[0],
    runsOnlyWithKey: boolean,
    isSilent = false,
  ) =>
    findHolderFault(
      { ...failover, ...plan },
      { report: makeReport(report), runsOnlyWithKey, isSilent, mayHaveRecovered: false },
    );

  test.each([
    [{}, null, 'visible'],
    [{ phase: 'RELEASED' }, null, 'visible'],
    [{}, 'BlockNotApplied: old', 'hidden'],
    [byOperator, null, undefined],
  ] as const)(
    'with a silent guard, the plan %j and the distress %j, is %s',
    (plan, distress, kind) => {
      expect(classify(plan, { distress }, true, true)?.kind).toBe(kind);
    },
  );

  test.each([
    ['BlockNotApplied: old', true, 'hidden'],
    ['BlockNotApplied: old', false, 'visible'],
    ['HealthUnknown: no response', true, 'visible'],
    ['Starting: x.service is starting', true, 'visible'],
    ['ValidatorDown: x.service is deactivating.', true, 'visible'],
    ['ValidatorDown: x.service keeps crashing.', true, 'hidden'],
    ['ValidatorDown: x.service has crashed once, and', true, 'visible'],
    ['ValidatorDown: x.service has crashed again, and', true, 'hidden'],
    ['HealthCheckFailed: it printed Starting: never', true, 'hidden'],
    ['RecordLost: no file', true, 'visible'],
    ['OpenInterrupted: it restarted', true, 'visible'],
  ])(
    'with the distress %j, if the daemon needs the key (%s), is %s',
    (distress, needsKey, kind) => {
      expect(classify({}, { distress }, needsKey)).toEqual({ kind, message: distress });
      expect(classify({ kind: 'switchover' }, { distress }, needsKey)).toEqual({
        kind,
        message: distress,
      });
    },
  );
  test.each([
    [true, 'unexplained'],
    [false, 'visible'],
  ])('without distress, if the daemon needs the key (%s), is %s', (needsKey, kind) => {
    expect(classify({}, {}, needsKey)).toEqual({ kind, message: wording() });
  });
  test.each([
    [true, false, 'unexplained'],
    [false, true, 'unexplained'],
    [false, false, 'visible'],
  ])('of a new holder (gate open: %s, needs the key: %s) is %s', (signing, needsKey, kind) => {
    expect(classify({ ...byOperator, phase: 'RELEASED' }, { signing }, needsKey)).toEqual({
      kind,
      message: wording(),
    });
  });
  test.each([
    ['fell silent', true, 'visible'],
    ['fell silent', false, 'visible'],
    ['reported a failure', true, 'unexplained'],
    ['reported a failure', false, 'visible'],
    ['reported a failure or fell silent', false, 'visible'],
  ])('of a new holder that %s (needs the key: %s) is %s', (seen, needsKey, kind) => {
    const plan = { phase: 'RELEASED', cause: { ...cause, reason: `the new holder ${seen}.` } };
    expect(classify(plan, { signing: true }, needsKey)?.kind).toBe(kind);
  });
  test.each<[string, Partial<Plan>, string | null]>([
    ['the fence has begun', { phase: 'FENCING' }, 'BlockNotApplied: old'],
    ['it is fenced', { phase: 'FENCED' }, 'BlockNotApplied: old'],
    ['it keeps the key', { candidate: amber }, 'BlockNotApplied: old'],
    ['the move is planned', { kind: 'switchover' }, null],
    ['an operator moves a holder without distress', byOperator, null],
  ])('is not recorded if %s', (_, plan, distress) => {
    expect(classify(plan, { distress }, true)).toBeNull();
  });
  test('is not recorded without a report', () => {
    expect(
      findHolderFault(failover, { report: undefined, runsOnlyWithKey: true, isSilent: false }),
    ).toBeNull();
  });
});

test('a fault counts until the node has held a term again', () => {
  const fault = { kind: 'hidden', term: t(3), message: 'It exited.' } as const;
  expect(getCurrentFault({ fault }, makeReport({ armedTerm: t(2) }))).toEqual(fault);
  expect(getCurrentFault({ fault }, undefined)).toEqual(fault);
  expect(getCurrentFault({ fault }, makeReport({ armedTerm: t(3) }))).toBeUndefined();
  expect(getCurrentFault({}, makeReport())).toBeUndefined();
  expect(getCurrentFault(undefined, makeReport())).toBeUndefined();
});

test.each([
  ['hidden', 'relinquished', false, wording()],
  ['hidden', 'powered-off', true, wording()],
  ['unexplained', 'relinquished', false, wording()],
  ['unexplained', 'relinquished', true, null],
  ['unexplained', 'powered-off', false, null],
  ['visible', 'relinquished', false, null],
  [undefined, 'relinquished', false, null],
] as const)(
  'fault %s, proof %s, validator down %s: whether it needs an operator',
  (kind, proof, isDown, reason) => {
    const fault = kind && { kind, term: t(2), message: 'it stopped' };
    expect(explainNeedsOperator({ term: t(2), kind: proof, atMs: 5 }, fault, isDown)).toEqual(
      reason,
    );
  },
);
