import { getDrillAgeDays } from '../fleet/survey.ts';
import { problemKinds, type ProblemKind } from '../problems/kinds.ts';
import { isObstacleCode } from '../problems/obstacles/kinds.ts';
import type { Problem } from '../problems/problem.ts';
import type { ValidatorSnapshot } from '../problems/snapshot.ts';
import type { SurveyNote } from '../problems/survey-notes.ts';
import type { ValidatorId } from '../safety/ids.ts';
import { epochMs } from '../safety/time.ts';

/** Summarizes a survey of the whole fleet, as the alarms' metrics and as text for the log. */

export interface SurveyResult {
  readonly snapshot: ValidatorSnapshot;
  readonly problems: readonly Problem[];
}

/** The nodes of one validator that appear to sign concurrently. */
export interface TwoSigners {
  readonly validator: ValidatorId;
  readonly signers: readonly string[];
}

/** Facts that do not come from the validators' problems. */
export interface FleetFacts {
  /**
   * Validators that could not be surveyed, because DynamoDB or Step Functions did not respond or
   * time ran out.
   */
  readonly unseen: readonly string[];
  /** Without its notes, the survey can neither tell that a guard is silent nor send a message. */
  readonly hasNotes: boolean;
  /** No pause silences this or the next. */
  readonly twoSigners: readonly TwoSigners[];
  /** Why the fleet is frozen, or null. */
  readonly frozen: string | null;
  readonly alertTestAgeDays: number;
  readonly table: { readonly state: 'safe' | 'unsafe' | 'unknown'; readonly sentence: string };
}

/** Keyed by metric name. */
export interface Totals {
  /** 0 after a partial survey, which must not silence the alarm for missing surveys. */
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

type Metric = NonNullable<ProblemKind['metric']>;

const max = (values: readonly number[]): number => Math.max(0, ...values);

/** The problems that an alarm counts. */
export const selectCounted = (problems: readonly Problem[], metric?: Metric): Problem[] =>
  problems.filter(({ code, expectedUntilMs, isRecalled, hasSpare }) => {
    const own = problemKinds[code].metric;
    const matches = own !== undefined && own === (metric ?? own);
    return matches && expectedUntilMs === null && !isRecalled && !hasSpare;
  });

// Records from older versions have no creation time.
const getWaitingSeconds = ({ snapshot, problems }: SurveyResult): number => {
  const { open, config, atMs } = snapshot;
  const isWaiting = problems.some(
    ({ code, expectedUntilMs }) => code === 'AwaitingAnswer' && expectedUntilMs === null,
  );
  if (!isWaiting || !open || !config) return 0;
  const sinceMs = open.createdAtMs ?? open.expiresAtMs - config.policy.approvalMs;
  return Math.max(0, Math.floor((atMs - sinceMs) / 1_000));
};

const getDrillAge = ({ snapshot }: SurveyResult): number => {
  const { config, lease, pause, atMs } = snapshot;
  if (!config || !lease || pause) return 0;
  return getDrillAgeDays({ ...snapshot, config, lease }, epochMs(atMs));
};

const countPaused = (results: readonly SurveyResult[]): number =>
  results.filter(({ snapshot }) => snapshot.pause).length;

/**
 * A table in an unknown state counts as safe here, because it was safe at enrolment. The summary
 * says that its state is unknown.
 */
export const computeTotals = (results: readonly SurveyResult[], fleet: FleetFacts): Totals => {
  const listCounted = (metric: Metric): Problem[][] =>
    results.map(({ problems }) => selectCounted(problems, metric)).filter(({ length }) => length);
  const paused = countPaused(results);
  const validators = results.length + fleet.unseen.length;
  return {
    SurveyDone: fleet.unseen.length === 0 && fleet.hasNotes ? 1 : 0,
    Validators: validators,
    ValidatorsPaused: paused,
    FleetPaused: validators > 0 && paused === validators ? 1 : 0,
    GuardsSilent: listCounted('GuardsSilent').flat().length,
    GuardsUnarmed: listCounted('GuardsUnarmed').length,
    StandbysNotReady: listCounted('StandbysNotReady').length,
    TwoSigners: fleet.twoSigners.length,
    NeedsPerson: listCounted('NeedsPerson').length + (fleet.frozen === null ? 0 : 1),
    ApprovalWaitingSeconds: max(results.map(getWaitingSeconds)),
    DrillAgeDays: max(results.map(getDrillAge)),
    AlertTestAgeDays: fleet.alertTestAgeDays,
    TableUnsafe: fleet.table.state === 'unsafe' ? 1 : 0,
  };
};

/** The validators with an obstacle that operators have been notified of. */
export const countUnready = (notes: ReadonlyMap<string, SurveyNote>): number =>
  [...notes.values()].filter(({ problems }) =>
    problems.some(({ code, sent }) => sent && isObstacleCode(code)),
  ).length;

const maxNamed = 5;
const maxSummaryLength = 2_000;

const formatLine = (label: string, names: readonly string[]): string[] => {
  if (names.length === 0) return [];
  const more = names.length > maxNamed ? ` and ${names.length - maxNamed} more` : '';
  return [`${label}: ${names.slice(0, maxNamed).join(', ')}${more}.`];
};

/** Lists what the alarms count. */
export const formatSurveySummary = (
  results: readonly SurveyResult[],
  fleet: FleetFacts,
): string => {
  const counted = results.flatMap(({ snapshot: { validator }, problems }) =>
    selectCounted(problems).map(({ code, node }) => ({
      code,
      name: node === undefined ? validator : `${validator} (${node})`,
    })),
  );
  const waiting = results.filter((result) => getWaitingSeconds(result) > 0);
  const lines = [
    ...formatLine(
      'Two signers suspected',
      fleet.twoSigners.map(({ validator, signers }) => `${validator} (${signers.join(', ')})`),
    ),
    ...(fleet.frozen === null ? [] : [fleet.frozen]),
    ...(fleet.table.state === 'safe' ? [] : [fleet.table.sentence]),
    ...formatLine('Could not be checked', fleet.unseen),
    ...[...Map.groupBy(counted, ({ code }) => code)].flatMap(([code, entries]) =>
      formatLine(
        code,
        entries.map(({ name }) => name),
      ),
    ),
    ...formatLine(
      'AwaitingAnswer',
      waiting.map(({ snapshot }) => snapshot.validator),
    ),
  ];
  const coverage = `Looked at ${results.length} of ${results.length + fleet.unseen.length} validators`;
  const paused = countPaused(results);
  return [`${coverage}${paused === 0 ? '' : `, ${paused} paused`}.`, ...lines]
    .join(' ')
    .slice(0, maxSummaryLength);
};
