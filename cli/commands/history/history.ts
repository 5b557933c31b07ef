import { z } from 'zod';
import { maxAttempts, type Attempt } from '../../../core/failover/attempts.ts';
import { findEvidenceKind } from '../../../core/failover/history.ts';
import { parseWith } from '../../../core/parse.ts';
import type { EvidenceKind } from '../../../core/safety/evidence.ts';
import { executionName } from '../../../core/safety/ids.ts';
import { formatUtc } from '../../../core/safety/time.ts';
import { formatAttempt } from '../../../core/view/attempt.ts';
import { findDowntimeMs, formatDowntime } from '../../../core/view/downtime.ts';
import { findEnding } from '../../../core/view/signing-status.ts';
import { mapConcurrently } from '../../../adapters/os/map-concurrently.ts';
import { requireConfig } from '../../../functions/queries/validator.ts';
import { parseValidator, type Context } from '../../operations/context.ts';
import type { CommandResult } from '../../io/output.ts';
import type { historyJson } from './json.ts';

export interface HistoryOptions {
  /** How many entries to show, as typed. */
  readonly last: string;
}

/**
 * One completed move of the right to sign. A field is null if Step Functions does not report it,
 * for example after its 90 days of retention.
 */
interface Move {
  readonly execution: string;
  /** By the clock of the function that recorded it. */
  readonly settledMs: number;
  readonly status: string | null;
  /** The name of the failure state, if it did not succeed. */
  readonly end: string | null;
  readonly sentence: string | null;
  /** What happened, without the advice that `sentence` ends with. Not part of the JSON. */
  readonly summary: string | null;
  /** How long the execution ran, including the quarantine. */
  readonly tookMs: number | null;
  /** Not part of the JSON, where each attempt has it. */
  readonly downMs: number | null;
  readonly evidence: EvidenceKind | null;
}

const maxConcurrency = 4;
const countSchema = z.coerce.number().int().min(1).max(maxAttempts);
const readMove = async (
  context: Context,
  entry: { execution: string; atMs: number },
): Promise<Move> => {
  const unknownMove = {
    execution: entry.execution,
    settledMs: entry.atMs,
    status: null,
    end: null,
    sentence: null,
    summary: null,
    tookMs: null,
    downMs: null,
    evidence: null,
  };
  const name = executionName.safeParse(entry.execution);
  const found = name.success ? await context.workflow.find(name.data) : undefined;
  if (!name.success || !found) return unknownMove;
  const { startedMs, stoppedMs } = found;
  const events = await context.workflow.history(name.data);
  return {
    ...unknownMove,
    status: found.status,
    end: found.error ?? null,
    sentence: found.sentence ?? found.cause ?? null,
    summary: findEnding(found, events).what || null,
    tookMs: startedMs === undefined || stoppedMs === undefined ? null : stoppedMs - startedMs,
    downMs: findDowntimeMs(events),
    evidence: findEvidenceKind(events),
  };
};

const formatMove = (move: Move): string[] => {
  const at = formatUtc(move.settledMs);
  if (move.status === null)
    return [`${at}  ${move.execution}: Step Functions no longer has its history`];
  const parts = [
    move.end === null ? move.status : `${move.status} (${move.end})`,
    move.evidence === null ? 'no node was fenced' : `fence proof: ${move.evidence}`,
  ];
  return [
    `${at}  ${move.execution}: ${parts.join(', ')}`,
    ...(move.summary === null ? [] : [`    ${move.summary}`]),
    ...(move.downMs === null ? [] : [`    ${formatDowntime(move.downMs)}`]),
  ];
};

/** If an attempt has recorded no end, Step Functions shows whether it is running or was stopped. */
const readEndName = async ({ workflow }: Context, { end, execution }: Attempt): Promise<string> => {
  if (end) return end.name;
  const found = await workflow.find(execution);
  return found?.error ?? found?.status ?? 'UNKNOWN';
};

/** `baton history`: the latest attempts and moves, newest first. */
export const history = async (
  context: Context,
  name: string,
  options: HistoryOptions,
): Promise<CommandResult<typeof historyJson>> => {
  const { config } = await requireConfig(context, parseValidator(name));
  const count = parseWith(countSchema, options.last, {
    what: '--last',
    code: 'InputInvalid',
    fix: `Give a whole number from 1 to ${maxAttempts}.`,
  });
  const entries = (await context.records.readHistory(config.id))
    .toSorted((a, b) => b.atMs - a.atMs)
    .slice(0, count);
  const moves = await mapConcurrently(entries, maxConcurrency, (entry) => readMove(context, entry));
  const journal = (await context.records.journal.readAttempts(config.id)).slice(0, count);
  const attempts = await mapConcurrently(journal, maxConcurrency, async (attempt) => ({
    execution: attempt.execution,
    startedMs: attempt.startedMs,
    askedBy: attempt.askedBy,
    answeredBy: attempt.end?.answeredBy ?? [],
    end: await readEndName(context, attempt),
    sentence: attempt.end?.what ?? null,
    downMs: attempt.end?.downMs ?? null,
  }));

  const attemptRows = journal.map((attempt, index) => {
    const move = moves.find(
      ({ execution, status }) => execution === attempt.execution && status !== null,
    );
    const [
      head = `${formatUtc(attempt.startedMs)}  ${attempt.execution}: ${attempts[index]?.end}`,
    ] = move ? formatMove(move) : [];
    return {
      atMs: move?.settledMs ?? attempt.startedMs,
      lines: [head, ...formatAttempt(attempt).map((line) => `    ${line}`)],
    };
  });
  const moveRows = moves
    .filter((move) => !journal.some(({ execution }) => execution === move.execution))
    .map((move) => ({ atMs: move.settledMs, lines: formatMove(move) }));
  const shown = [...attemptRows, ...moveRows].sort((a, b) => b.atMs - a.atMs).slice(0, count);
  return {
    lines:
      shown.length === 0
        ? [`No failover of ${config.id} has been attempted.`]
        : shown.flatMap(({ lines }) => lines),
    json: {
      validator: config.id,
      attempts,
      moves: moves.map(({ summary: _summary, downMs: _downMs, ...move }) => move),
    },
  };
};
