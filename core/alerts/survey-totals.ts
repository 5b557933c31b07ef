import type { SurveyResult } from '../fleet/survey.ts';

/** Summarizes a survey of the whole fleet, as metrics and as text. */

/** Facts that do not belong to a single validator. */
export interface FleetFacts {
  /**
   * Validators that could not be surveyed, because DynamoDB or Step Functions did not respond or
   * time ran out.
   */
  readonly unseen: readonly string[];
  readonly alertTestAgeDays: number;
  /** Why the fleet is frozen, or null. No validator's pause silences this. */
  readonly frozen: string | null;
  readonly table: { readonly state: 'safe' | 'unsafe' | 'unknown'; readonly sentence: string };
}

/** Keyed by metric name. */
export interface Totals {
  /**
   * 0 if any validator was not surveyed, so that a partial survey does not silence the alarm for
   * missing surveys.
   */
  readonly SurveyDone: number;
  readonly Validators: number;
  readonly ValidatorsPaused: number;
  readonly FleetPaused: number;
  readonly GuardsSilent: number;
  readonly GuardsUnarmed: number;
  readonly StandbysNotReady: number;
  readonly TwoSigners: number;
  readonly NeedsPerson: number;
  readonly ApprovalWaitingSeconds: number;
  readonly DrillAgeDays: number;
  readonly AlertTestAgeDays: number;
  readonly TableUnsafe: number;
}

const max = (values: readonly number[]): number => Math.max(0, ...values);

/**
 * A table in an unknown state counts as safe here, because it was safe at enrolment. The summary
 * says that its state is unknown.
 */
export const computeTotals = (results: readonly SurveyResult[], fleet: FleetFacts): Totals => {
  const count = (predicate: (result: SurveyResult) => boolean): number =>
    results.filter(predicate).length;
  const paused = count((result) => result.paused);
  const validators = results.length + fleet.unseen.length;
  return {
    SurveyDone: fleet.unseen.length === 0 ? 1 : 0,
    Validators: validators,
    ValidatorsPaused: paused,
    FleetPaused: validators > 0 && paused === validators ? 1 : 0,
    GuardsSilent: results.reduce((sum, result) => sum + result.guardsSilent.length, 0),
    GuardsUnarmed: count((result) => result.guardUnarmed),
    StandbysNotReady: count((result) => result.standbyNotReady),
    TwoSigners: count((result) => result.signers.length > 0),
    NeedsPerson: count((result) => result.needsPerson !== null) + (fleet.frozen === null ? 0 : 1),
    ApprovalWaitingSeconds: max(results.map((result) => result.approvalWaitingSeconds)),
    DrillAgeDays: max(results.map((result) => result.drillAgeDays)),
    AlertTestAgeDays: fleet.alertTestAgeDays,
    TableUnsafe: fleet.table.state === 'unsafe' ? 1 : 0,
  };
};

const maxNamed = 5;
const maxSummaryLength = 2_000;

const formatFinding = (label: string, names: readonly string[]): string[] => {
  if (names.length === 0) return [];
  const more = names.length > maxNamed ? ` and ${names.length - maxNamed} more` : '';
  return [`${label}: ${names.slice(0, maxNamed).join(', ')}${more}.`];
};

/** Lists the findings, worst first. */
export const formatSurveySummary = (
  results: readonly SurveyResult[],
  fleet: FleetFacts,
): string => {
  const where = (predicate: (result: SurveyResult) => boolean): string[] =>
    results.filter(predicate).map((result) => result.validator);
  const withDetails = (list: readonly string[], result: SurveyResult): string =>
    `${result.validator} (${list.join(', ')})`;
  const findings = [
    ...formatFinding(
      'Two signers suspected',
      results
        .filter(({ signers }) => signers.length > 0)
        .map((result) => withDetails(result.signers, result)),
    ),
    ...(fleet.frozen === null ? [] : [fleet.frozen]),
    ...(fleet.table.state === 'safe' ? [] : [fleet.table.sentence]),
    ...formatFinding(
      'Needs a person',
      results.flatMap((result) =>
        result.needsPerson === null ? [] : [withDetails([result.needsPerson], result)],
      ),
    ),
    ...formatFinding('Could not be checked', fleet.unseen),
    ...formatFinding(
      'Guards silent',
      results
        .filter(({ guardsSilent }) => guardsSilent.length > 0)
        .map((result) => withDetails(result.guardsSilent, result)),
    ),
    ...formatFinding(
      'Guard not armed',
      where((result) => result.guardUnarmed),
    ),
    ...formatFinding(
      'No standby ready',
      where((result) => result.standbyNotReady),
    ),
    ...formatFinding(
      'Waiting for a person',
      results.flatMap((result) =>
        result.approvalWaitingSeconds > 0
          ? [withDetails([`${result.approvalWaitingSeconds} s`], result)]
          : [],
      ),
    ),
  ];
  const coverage = `Looked at ${results.length} of ${results.length + fleet.unseen.length} validators`;
  const paused = where((result) => result.paused).length;
  return [`${coverage}${paused === 0 ? '' : `, ${paused} paused`}.`, ...findings]
    .join(' ')
    .slice(0, maxSummaryLength);
};
