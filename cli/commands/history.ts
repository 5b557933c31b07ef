import { z } from 'zod';
import { mostAttempts, type Attempt } from '../../core/failover/attempts.ts';
import { evidenceOf } from '../../core/failover/history.ts';
import { parseWith } from '../../core/parse.ts';
import type { EvidenceKind } from '../../core/safety/evidence.ts';
import { executionName } from '../../core/safety/ids.ts';
import { utcOf } from '../../core/safety/time.ts';
import { attemptLines } from '../../core/view/attempt.ts';
import { endingIn } from '../../core/view/standing.ts';
import { mapConcurrently } from '../../adapters/os/map-concurrently.ts';
import { configOf, parseValidator, type Context } from '../context.ts';
import type { CommandResult } from '../output.ts';

export interface HistoryOptions {
  /** How many, as it was typed. */
  readonly last: string;
}

/**
 * One time that the right to sign was moved. Null is what Step Functions does not tell, or no
 * longer: it forgets after 90 days.
 */
interface Moved {
  readonly execution: string;
  /** When it was settled, by the clock of the function that noted it. */
  readonly settledMs: number;
  readonly status: string | null;
  /** The named end, where it ended otherwise than well. */
  readonly end: string | null;
  readonly sentence: string | null;
  readonly tookMs: number | null;
  readonly evidence: EvidenceKind | null;
}

/** Executions asked about at a time. */
const most = 4;
const last = z.coerce.number().int().min(1).max(mostAttempts);
const lookUp = async (
  context: Context,
  of: { execution: string; atMs: number },
): Promise<Moved> => {
  const nothing = {
    execution: of.execution,
    settledMs: of.atMs,
    status: null,
    end: null,
    sentence: null,
    tookMs: null,
    evidence: null,
  };
  const name = executionName.safeParse(of.execution);
  const found = name.success ? await context.workflow.find(name.data) : undefined;
  if (!name.success || !found) return nothing;
  const { startedMs, stoppedMs } = found;
  return {
    ...nothing,
    status: found.status,
    end: found.error ?? null,
    sentence: found.sentence ?? found.cause ?? null,
    tookMs: startedMs === undefined || stoppedMs === undefined ? null : stoppedMs - startedMs,
    evidence: evidenceOf(await context.workflow.history(name.data)),
  };
};

const linesOf = (one: Moved): string[] => {
  const at = utcOf(one.settledMs);
  if (one.status === null)
    return [`${at}  ${one.execution}: Step Functions no longer has its history`];
  const parts = [
    one.end === null ? one.status : `${one.status} (${one.end})`,
    ...(one.tookMs === null ? [] : [`${(one.tookMs / 1_000).toFixed(1)} s`]),
    one.evidence === null ? 'no fence in it' : `fenced by ${one.evidence}`,
  ];
  return [
    `${at}  ${one.execution}: ${parts.join(', ')}`,
    ...(one.sentence === null ? [] : [`    ${endingIn(one.sentence).what}`]),
  ];
};

/** Of one that has noted no end, Step Functions tells whether it runs or was stopped. */
const endOf = async ({ workflow }: Context, { end, execution }: Attempt): Promise<string> => {
  if (end) return end.name;
  const found = await workflow.find(execution);
  return found?.error ?? found?.status ?? 'UNKNOWN';
};

/** The last attempts and moves, newest first. */
export const history = async (
  context: Context,
  name: string,
  options: HistoryOptions,
): Promise<CommandResult<'history'>> => {
  const { config } = await configOf(context, parseValidator(name));
  const wanted = parseWith(last, options.last, {
    what: '--last',
    code: 'InputInvalid',
    fix: `Give a whole number from 1 to ${mostAttempts}.`,
  });
  const noted = (await context.records.readHistory(config.id))
    .toSorted((a, b) => b.atMs - a.atMs)
    .slice(0, wanted);
  const moves = await mapConcurrently(noted, most, (one) => lookUp(context, one));
  const tried = (await context.records.journal.readAttempts(config.id)).slice(0, wanted);
  const attempts = await mapConcurrently(tried, most, async (attempt) => ({
    execution: attempt.execution,
    startedMs: attempt.startedMs,
    askedBy: attempt.askedBy,
    answeredBy: attempt.end?.answeredBy ?? [],
    end: await endOf(context, attempt),
    sentence: attempt.end?.what ?? null,
    downMs: attempt.end?.downMs ?? null,
  }));

  const ofAttempts = tried.map((one, index) => {
    const move = moves.find(
      ({ execution, status }) => execution === one.execution && status !== null,
    );
    const [head = `${utcOf(one.startedMs)}  ${one.execution}: ${attempts[index]?.end}`] = move
      ? linesOf(move)
      : [];
    return {
      atMs: move?.settledMs ?? one.startedMs,
      lines: [head, ...attemptLines(one).map((line) => `    ${line}`)],
    };
  });
  const ofMoves = moves
    .filter((one) => !tried.some(({ execution }) => execution === one.execution))
    .map((one) => ({ atMs: one.settledMs, lines: linesOf(one) }));
  const shown = [...ofAttempts, ...ofMoves].sort((a, b) => b.atMs - a.atMs).slice(0, wanted);
  return {
    lines:
      shown.length === 0
        ? [`No failover of ${config.id} has been tried.`]
        : shown.flatMap(({ lines }) => lines),
    json: { validator: config.id, attempts, moves },
  };
};
