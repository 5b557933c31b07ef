import { z } from 'zod';
import type { ExecutionSummary } from '../../../adapters/aws/workflow/workflow.ts';
import { BatonError } from '../../../core/errors.ts';
import type { Attempt } from '../../../core/failover/attempts.ts';
import { isDrill } from '../../../core/failover/execution-names.ts';
import { wasWithdrawn } from '../../../core/failover/history.ts';
import { daysSince } from '../../../core/fleet/survey.ts';
import { formatDuration, formatNext, pluralize } from '../../../core/format.ts';
import { parseWith } from '../../../core/parse.ts';
import { executionName, type ValidatorId } from '../../../core/safety/ids.ts';
import { dayMs, formatUtc } from '../../../core/safety/time.ts';
import { downtimeLabel, findDowntimeMs } from '../../../core/view/downtime.ts';
import { mapConcurrently } from '../../../adapters/os/map-concurrently.ts';
import { requireConfig } from '../../../functions/queries/validator.ts';
import { parseValidator, type Context } from '../../operations/context.ts';
import type { CommandResult } from '../../io/output.ts';
import { overdueDays } from '../../operations/checks/check-fleet.ts';
import {
  computeFigures,
  sparkline,
  computeTrend,
  type Figures,
  type FailoverRun,
} from './figures.ts';
import { computeTimings } from '../../operations/timings.ts';
import type { reportJson } from './json.ts';

export interface ReportOptions {
  /** Both as typed. */
  readonly days: string;
  readonly objective: string;
}

const maxConcurrency = 4;
/** Older executions beyond this limit are counted as unread. */
const maxRuns = 300;
/** How long Step Functions keeps finished executions. */
const retentionDays = 90;
const daysSchema = z.coerce.number().int().min(1).max(365);
const objectiveSchema = z.coerce.number().min(1).max(86_400);

const classifyRun = (name: string): FailoverRun['kind'] => {
  if (isDrill(name)) return 'drill';
  return /^[a-z0-9-]+\.t\d+\.by-hand-/.test(name) ? 'by-hand' : 'failover';
};

const readRun = async (
  context: Context,
  execution: ExecutionSummary,
  attempts: readonly Attempt[],
): Promise<FailoverRun> => {
  const name = executionName.parse(execution.name);
  const found = await context.workflow.find(name);
  const events = found ? await context.workflow.history(name) : [];
  const { termTakenMs, signedMs, askedMs } = computeTimings(events);
  const end = wasWithdrawn(events)
    ? 'Withdrawn'
    : (found?.error ?? found?.status ?? execution.status);
  return {
    execution: name,
    kind: classifyRun(name),
    startedMs: execution.startedMs,
    end,
    tookTerm: termTakenMs !== null,
    toSignatureMs: signedMs,
    askedMs,
    downMs: findDowntimeMs(
      events,
      attempts.find((attempt) => attempt.execution === name),
    ),
  };
};

interface ValidatorReport {
  readonly validator: ValidatorId | null;
  readonly now: Figures;
  readonly before: Figures;
  readonly trend: ReturnType<typeof computeTrend>;
  /** Days since the last move, or null if it never moved. */
  readonly movedDays: number | null;
  readonly drillOverdue: boolean;
  /** Moves in this period whose history Step Functions no longer has. */
  readonly forgotten: number;
}

const formatDowntimes = ({ downtime }: Figures): string => {
  if (downtime === null) return 'none recorded';
  const { count, medianMs, longestMs, totalMs } = downtime;
  return count === 1
    ? `${formatDuration(totalMs)} in 1 outage`
    : `${formatDuration(totalMs)} in ${count} outages (median ${formatDuration(medianMs)}, longest ${formatDuration(longestMs)})`;
};

const trendDescriptions = {
  faster: 'faster than',
  slower: 'slower than',
  same: 'about as fast as',
} as const;

const formatObjective = ({ now, trend }: ValidatorReport, objectiveMs: number): string[] => {
  if (now.share === null) return [];
  const share = `${(now.share * 100).toFixed(0)} %`;
  const comparison =
    trend === null ? '' : ` Moves were ${trendDescriptions[trend]} in the previous period.`;
  return [
    `  Objective: ${now.within} of ${pluralize(now.recoveries, 'move')} (${share}) had a new signature within ${objectiveMs / 1_000} s of starting.${comparison}`,
  ];
};

const formatReport = (
  summary: ValidatorReport,
  runs: readonly FailoverRun[],
  objectiveMs: number,
): string[] => {
  const { validator, now, before, movedDays, forgotten } = summary;
  const ends = Object.entries(now.ends).map(([end, count]) => `${count} ${end}`);
  const drills = now.drills === 0 ? '' : `, including ${pluralize(now.drills, 'drill')}`;
  const bars = sparkline(runs);
  const moved =
    movedDays === null ? 'it has never moved' : `it last moved ${pluralize(movedDays, 'day')} ago`;
  return [
    `${validator ?? 'fleet'}: ${pluralize(now.runs, 'execution')}${drills}${ends.length === 0 ? '' : ` (${ends.join(', ')})`}`,
    `  ${downtimeLabel}: ${formatDowntimes(now)}. Previous period: ${formatDowntimes(before)}.`,
    ...(bars.length > 1
      ? [`  ${bars}  (oldest first${bars.includes('×') ? '; × did not restore signing' : ''})`]
      : []),
    ...formatObjective(summary, objectiveMs),
    ...(forgotten === 0
      ? []
      : [
          `  Not counted: ${pluralize(forgotten, 'move')} whose history Step Functions no longer has.`,
        ]),
    ...(summary.drillOverdue
      ? [
          `  A drill is overdue: ${moved}.` +
            formatNext(`baton drill --real --validator ${String(validator)}`, { indent: 3 }),
        ]
      : []),
  ];
};

interface Period {
  readonly nowMs: number;
  readonly lengthMs: number;
  readonly objectiveMs: number;
}

const comparePeriods = (
  runs: readonly FailoverRun[],
  { nowMs, lengthMs, objectiveMs }: Period,
): Pick<ValidatorReport, 'now' | 'before' | 'trend'> => {
  const fromMs = nowMs - lengthMs;
  const now = computeFigures(
    runs.filter(({ startedMs }) => startedMs >= fromMs),
    objectiveMs,
  );
  const before = computeFigures(
    runs.filter(({ startedMs }) => startedMs < fromMs),
    objectiveMs,
  );
  return { now, before, trend: computeTrend(now, before) };
};

const buildValidatorReport = async (
  context: Context,
  validator: ValidatorId,
  runs: readonly FailoverRun[],
  period: Period,
): Promise<ValidatorReport> => {
  const { config } = await requireConfig(context, validator);
  const history = await context.records.readHistory(validator);
  const { nowMs, lengthMs } = period;
  const known = new Set<string>(runs.map(({ execution }) => execution));
  const forgotten = history.filter(
    ({ execution, atMs }) => atMs >= nowMs - lengthMs && !known.has(execution),
  ).length;
  const lastMs = Math.max(-Infinity, ...history.map(({ atMs }) => atMs));
  const movedDays = lastMs === -Infinity ? null : daysSince(lastMs, context.clock.epochMs());
  const due = config.policy.drill?.everyDays ?? overdueDays.drill;
  return {
    validator,
    ...comparePeriods(runs, period),
    movedDays,
    drillOverdue:
      config.custody === 'release' && config.nodes.length > 1 && (movedDays ?? Infinity) >= due,
    forgotten,
  };
};

const listExecutions = async (
  context: Context,
  fleet: readonly ValidatorId[],
  sinceMs: number,
): Promise<ExecutionSummary[]> => {
  const all = await context.workflow.list({ sinceMs });
  return all.filter(
    ({ name }) =>
      fleet.some((validator) => name.startsWith(`${validator}.t`)) &&
      executionName.safeParse(name).success,
  );
};

/**
 * `baton report`: the downtime of each validator and of the fleet, in this period and the previous
 * one. Changes nothing.
 * @throws BatonError InputInvalid.
 */
export const report = async (
  context: Context,
  name: string | undefined,
  options: ReportOptions,
): Promise<CommandResult<typeof reportJson>> => {
  const days = parseWith(daysSchema, options.days, {
    what: '--days',
    code: 'InputInvalid',
    fix: 'Give a whole number from 1 to 365.',
  });
  const objectiveSeconds = parseWith(objectiveSchema, options.objective, {
    what: '--objective',
    code: 'InputInvalid',
    fix: 'Give a number of seconds from 1 to 86400.',
  });
  const fleet = name === undefined ? await context.records.readFleet() : [parseValidator(name)];
  if (fleet.length === 0) {
    throw new BatonError('ValidatorUnknown', 'no validator with nodes is configured', {
      fix: 'baton apply validators.yaml',
    });
  }
  const period = {
    nowMs: context.clock.epochMs(),
    lengthMs: days * dayMs,
    objectiveMs: objectiveSeconds * 1_000,
  };
  const executions = await listExecutions(context, fleet, period.nowMs - 2 * period.lengthMs);
  const recent = executions.slice(0, maxRuns);
  const moved = fleet.filter((id) => recent.some((entry) => entry.name.startsWith(`${id}.t`)));
  const journals = await mapConcurrently(moved, maxConcurrency, (validator) =>
    context.records.journal.readAttempts(validator),
  );
  const attempts = journals.flat();
  const runs = await mapConcurrently(recent, maxConcurrency, (execution) =>
    readRun(context, execution, attempts),
  );
  const validatorRuns = (validator: ValidatorId): FailoverRun[] =>
    runs.filter(({ execution }) => execution.startsWith(`${validator}.t`));
  const reports = await mapConcurrently(fleet, maxConcurrency, (validator) =>
    buildValidatorReport(context, validator, validatorRuns(validator), period),
  );
  const forgotten = reports.reduce((sum, summary) => sum + summary.forgotten, 0);
  const fleetReport: ValidatorReport = {
    validator: null,
    ...comparePeriods(runs, period),
    movedDays: null,
    drillOverdue: false,
    forgotten,
  };
  const unread = executions.length - Math.min(executions.length, maxRuns);
  const inPeriod = (list: readonly FailoverRun[]): FailoverRun[] =>
    list.filter(({ startedMs }) => startedMs >= period.nowMs - period.lengthMs);
  const knownSinceMs = period.nowMs - Math.min(2 * days, retentionDays) * dayMs;
  return {
    lines: [
      `The last ${pluralize(days, 'day')}, since ${formatUtc(period.nowMs - period.lengthMs)}, compared with the ${pluralize(days, 'day')} before.`,
      ...(2 * days > retentionDays
        ? [
            `Step Functions keeps executions for ${retentionDays} days, so those before ${formatUtc(knownSinceMs)} are missing.`,
          ]
        : []),
      ...reports.flatMap((summary) =>
        formatReport(
          summary,
          inPeriod(validatorRuns(summary.validator as ValidatorId)),
          period.objectiveMs,
        ),
      ),
      ...(reports.length > 1 ? formatReport(fleetReport, inPeriod(runs), period.objectiveMs) : []),
      ...(unread === 0
        ? []
        : [
            `Not read: ${pluralize(unread, 'older execution')}. Use a smaller --days, or name one validator.`,
          ]),
    ],
    json: {
      days,
      objectiveSeconds,
      knownSinceMs,
      unread,
      validators: reports,
      fleet: fleetReport,
      runs,
    },
  };
};
