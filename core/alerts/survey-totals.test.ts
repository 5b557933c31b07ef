import { describe, expect, test } from 'vitest';
import { amber, birch } from '../../test/support/core.ts';
import { wording } from '../../test/support/message-matchers.ts';
import { makeSurveyResult } from '../../test/support/survey-reports.ts';
import type { ValidatorId } from '../safety/ids.ts';
import { formatSurveySummary, computeTotals, type FleetFacts } from './survey-totals.ts';

const fleetFacts = (options: Partial<FleetFacts> = {}): FleetFacts => ({
  unseen: [],
  alertTestAgeDays: 3,
  frozen: null,
  table: { state: 'safe', sentence: 'The table has one Region.' },
  ...options,
});
const withFindings = makeSurveyResult({
  guardsSilent: [amber, birch],
  guardUnarmed: true,
  standbyNotReady: true,
  signers: [amber, birch],
  needsPerson: 'term 2 is FENCED and one has ended',
  approvalWaitingSeconds: 61,
  drillAgeDays: 12,
});
const hub2 = 'hub-2' as ValidatorId;

describe('the metrics', () => {
  test('of a healthy fleet', () => {
    expect(computeTotals([makeSurveyResult(), makeSurveyResult()], fleetFacts())).toStrictEqual({
      SurveyDone: 1,
      Validators: 2,
      ValidatorsPaused: 0,
      FleetPaused: 0,
      GuardsSilent: 0,
      GuardsUnarmed: 0,
      StandbysNotReady: 0,
      TwoSigners: 0,
      NeedsPerson: 0,
      ApprovalWaitingSeconds: 0,
      DrillAgeDays: 0,
      AlertTestAgeDays: 3,
      TableUnsafe: 0,
    });
  });
  test('count each guard, each validator once, and the longest wait', () => {
    const other = makeSurveyResult({
      guardsSilent: [amber],
      approvalWaitingSeconds: 70,
      drillAgeDays: 5,
    });
    expect(
      computeTotals(
        [withFindings, other],
        fleetFacts({ table: { state: 'unsafe', sentence: 'x' } }),
      ),
    ).toStrictEqual({
      SurveyDone: 1,
      Validators: 2,
      ValidatorsPaused: 0,
      FleetPaused: 0,
      GuardsSilent: 3,
      GuardsUnarmed: 1,
      StandbysNotReady: 1,
      TwoSigners: 1,
      NeedsPerson: 1,
      ApprovalWaitingSeconds: 70,
      DrillAgeDays: 12,
      AlertTestAgeDays: 3,
      TableUnsafe: 1,
    });
  });
  test('do not report an empty fleet as paused', () => {
    expect(computeTotals([], fleetFacts())).toMatchObject({
      Validators: 0,
      FleetPaused: 0,
      SurveyDone: 1,
      ApprovalWaitingSeconds: 0,
      DrillAgeDays: 0,
    });
  });
  test('of a fully or partly paused fleet', () => {
    const paused = makeSurveyResult({ paused: true });
    expect(computeTotals([paused, paused], fleetFacts())).toMatchObject({
      ValidatorsPaused: 2,
      FleetPaused: 1,
    });
    expect(computeTotals([paused, makeSurveyResult()], fleetFacts())).toMatchObject({
      ValidatorsPaused: 1,
      FleetPaused: 0,
    });
  });
  test('of an incomplete survey report it as not done, and count no unseen validator as paused', () => {
    expect(
      computeTotals([makeSurveyResult({ paused: true })], fleetFacts({ unseen: ['hub-2'] })),
    ).toMatchObject({
      SurveyDone: 0,
      Validators: 2,
      ValidatorsPaused: 1,
      FleetPaused: 0,
    });
  });
  test('do not report a table in an unknown state as unsafe', () => {
    expect(
      computeTotals([], fleetFacts({ table: { state: 'unknown', sentence: 'x' } })).TableUnsafe,
    ).toBe(0);
  });
});

describe('the summary', () => {
  test('of a healthy fleet is short', () => {
    expect(formatSurveySummary([makeSurveyResult(), makeSurveyResult()], fleetFacts())).toEqual(
      wording(),
    );
  });
  test('lists every finding, worst first', () => {
    const table = { state: 'unsafe', sentence: 'The table is no lock.' } as const;
    expect(
      formatSurveySummary(
        [makeSurveyResult({ validator: hub2, paused: true }), withFindings],
        fleetFacts({ unseen: ['hub-3'], table }),
      ),
    ).toEqual(
      wording(
        'hub-1',
        amber,
        birch,
        'The table is no lock.',
        'term 2 is FENCED and one has ended',
        'hub-3',
        '61 s',
      ),
    );
  });
  test("says that the table's state is unknown", () => {
    expect(
      formatSurveySummary(
        [],
        fleetFacts({ table: { state: 'unknown', sentence: 'Nobody knows.' } }),
      ),
    ).toEqual(wording('Nobody knows.'));
  });
  test('names five validators per finding and counts the rest', () => {
    const many = (count: number): string[] =>
      Array.from({ length: count }, (_, index) => `hub-${index}`);
    expect(formatSurveySummary([], fleetFacts({ unseen: many(5) }))).toEqual(
      wording('hub-0, hub-1, hub-2, hub-3, hub-4'),
    );
    expect(formatSurveySummary([], fleetFacts({ unseen: many(7) }))).not.toContain('hub-5');
  });
  test("never exceeds the contract's length limit", () => {
    expect(
      formatSurveySummary([makeSurveyResult({ needsPerson: 'x'.repeat(3_000) })], fleetFacts()),
    ).toMatch(/hub-1 \(x{1900,}$/);
    expect(
      formatSurveySummary([makeSurveyResult({ needsPerson: 'x'.repeat(3_000) })], fleetFacts())
        .length,
    ).toBe(2_000);
  });
});
