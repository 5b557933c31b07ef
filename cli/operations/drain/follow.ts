import { setMaxListeners } from 'node:events';
import { isRefusal } from '../../../adapters/aws/poll.ts';
import { logAndReturn, logFailure } from '../../../adapters/os/failure-log.ts';
import { mapConcurrently } from '../../../adapters/os/map-concurrently.ts';
import { getDecisionCommands } from '../../../core/approvals/decision.ts';
import {
  getDrainProgress,
  type DrainFacts,
  type DrainProgress,
} from '../../../core/drain/progress.ts';
import { findDrain, type DrainRecord } from '../../../core/drain/record.ts';
import { BatonError } from '../../../core/errors.ts';
import { getMoveExecution } from '../../../core/failover/requests/batch.ts';
import {
  listUnrecordedEnds,
  toExecutionStatus,
  type ExecutionStatuses,
} from '../../../core/reconcile/executions.ts';
import type { WaitingRecord } from '../../../core/safety/approval.ts';
import type { BatchId } from '../../../core/safety/ids.ts';
import { durationMs } from '../../../core/safety/time.ts';
import { endWithPeriod, formatNext, pluralize } from '../../../core/format.ts';
import {
  describePendingRequest,
  formatPendingRequest,
} from '../../../core/problems/pending-request.ts';
import { readDrainFacts } from '../../../functions/queries/drain.ts';
import { maxWatchShards, readWatchers } from '../../../functions/queries/snapshot.ts';
import { findOpenQuestion } from '../move/failover.ts';
import { offerAnswer } from '../move/offer-answer.ts';
import type { Context } from '../context.ts';
import { describeMoveEnd, type NodeNamer } from './format.ts';

/** Follows a list of moves. It only reads: Watch starts the waves, whether or not anyone follows. */

export interface ListState {
  readonly record: DrainRecord;
  readonly progress: DrainProgress;
}

const pollMs = durationMs(1_000);
const readMs = durationMs(60_000);
/** Longer than a list may run. */
const maxPolls = 108_000;
/** How often to look for what is rare: a stopped Watch or execution, or a move's own request. */
const pollsPerSlowCheck = 10;
const reportAfterFailures = 5;
const concurrency = 20;

const addUnrecordedEnds = (facts: DrainFacts, statuses: ExecutionStatuses): DrainFacts => {
  const moves = new Map(facts.moves);
  for (const move of facts.batch.moves) {
    const execution = getMoveExecution(facts.batch, move);
    const status = statuses.get(execution);
    const known = moves.get(move.validator);
    if (!status || !known?.lease) continue;
    const journal = { lease: known.lease, attempts: known.attempt ? [known.attempt] : [] };
    const [attempt] = listUnrecordedEnds(journal, new Map([[execution, status]]));
    if (attempt) moves.set(move.validator, { ...known, attempt });
  }
  return { ...facts, moves };
};

/**
 * @param statuses are older than this read, so the leases show all that an ended execution did.
 * @throws BatonError MoveUnknown, LeaseUnreachable or LeaseInvalid.
 */
export const readListState = async (
  context: Context,
  id: BatchId,
  statuses: ExecutionStatuses = new Map(),
): Promise<ListState> => {
  const signal = context.clock.timeout(readMs);
  setMaxListeners(0, signal);
  const record = await context.records.drains.read(signal);
  const drain = findDrain(record, id);
  if (!drain) {
    throw new BatonError('MoveUnknown', `no drain or return has the id ${id}`, {
      fix: 'baton status',
    });
  }
  const facts = await readDrainFacts(context, { record, drain }, signal);
  return { record, progress: getDrainProgress(addUnrecordedEnds(facts, statuses)) };
};

/**
 * An execution that is aborted or cannot reach the table records no end. Watch records it instead,
 * but only while the list runs.
 */
const readRemainingExecutions = async (
  { workflow, clock }: Context,
  { drain, moves }: DrainProgress,
): Promise<ExecutionStatuses> => {
  const moving = drain.end ? moves.filter(({ state }) => state === 'moving') : [];
  const entries = await mapConcurrently(moving, concurrency, async ({ execution }) => {
    const found = await workflow
      .find(execution, clock.timeout(readMs))
      .catch(logAndReturn(`Reading the execution ${execution}`, undefined));
    return found ? [[execution, toExecutionStatus(found, clock.epochMs())] as const] : [];
  });
  return new Map(entries.flat());
};

/** After a failure, the other moves of its wave still finish. */
export const isOver = ({ drain, moves }: DrainProgress): boolean =>
  drain.end !== undefined && moves.every(({ state }) => state !== 'moving');

interface Follower {
  readonly context: Context;
  readonly getName: NodeNamer;
  readonly signal: AbortSignal;
  /** Prints the line unless one with this key has been printed. Returns true if it did. */
  readonly printOnce: (key: string, line: string) => boolean;
}

const reportMoves = ({ printOnce, getName }: Follower, progress: DrainProgress): void => {
  const { moves, waves } = progress;
  for (const [wave, members] of Map.groupBy(moves, (move) => move.wave)) {
    // The first wave starts before it has requested approval, so it is not announced.
    if (wave > 1 && members.some(({ state }) => state === 'moving')) {
      const line = `Wave ${wave} of ${waves}: moving ${pluralize(members.length, 'validator')}.`;
      printOnce(`wave ${wave}`, line);
    }
    for (const move of members) {
      const text = describeMoveEnd(move, getName);
      if (text !== null) printOnce(`${move.execution} ${move.state}`, `  ${text}`);
    }
  }
  if (progress.state === 'checking' && progress.drain.kind === 'drain') {
    printOnce('checking', 'Checking that no validator depends on what is drained…');
  }
};

const reportQuestion = async (
  { context, printOnce, signal }: Follower,
  open: WaitingRecord,
  { isForList }: { readonly isForList: boolean },
): Promise<void> => {
  const question = describePendingRequest({ config: undefined }, open, context.clock.epochMs());
  // The list itself has just been printed.
  const subject = isForList
    ? `Waiting for approval. ${question.deadline}`
    : [`${open.validator}:`, ...formatPendingRequest(question)].join('\n  ');
  const line = `${subject}\n  an approver types: ${getDecisionCommands(open).yes}`;
  if (printOnce(`${open.execution} ${open.purpose} ${open.expiresAtMs}`, line)) {
    await offerAnswer(context, open, signal);
  }
};

/** A move needs its own answer if its holder fails meanwhile, and must be powered off or attested. */
const runSlowChecks = async (follower: Follower, progress: DrainProgress): Promise<void> => {
  const { context, printOnce } = follower;
  const watchers = await readWatchers(
    { ...context, watchShards: maxWatchShards },
    context.clock.timeout(readMs),
  ).catch(logAndReturn('Reading the watchers', undefined));
  if (watchers?.watchAlive === false) {
    const line = `! Watch is not running, so this cannot finish.\n${formatNext('baton doctor')}`;
    printOnce('watch', line);
  }
  const moving = progress.moves.filter(({ state }) => state === 'moving');
  const questions = await mapConcurrently(moving, concurrency, ({ execution }) =>
    findOpenQuestion(context, execution),
  );
  for (const open of questions) {
    if (open) await reportQuestion(follower, open, { isForList: false });
  }
};

/**
 * Prints what happens until the list is over, or Ctrl-C is pressed. A failed read is repeated.
 * @returns the last state that was read.
 * @throws BatonError if none could be read, or if repeating a read cannot help.
 */
export const followList = async (
  context: Context,
  id: BatchId,
  getName: NodeNamer,
): Promise<ListState> => {
  const { clock, output } = context;
  const signal = context.interrupted();
  const printed = new Set<string>();
  const printOnce = (key: string, line: string): boolean => {
    if (printed.has(key)) return false;
    printed.add(key);
    output.progress(line);
    return true;
  };
  const follower = { context, getName, signal, printOnce };
  let state: ListState | undefined;
  let statuses: ExecutionStatuses = new Map();
  let failures: BatonError[] = [];
  for (let poll = 1; ; poll += 1) {
    try {
      state = await readListState(context, id, statuses);
      failures = [];
      const { progress } = state;
      reportMoves(follower, progress);
      if (isOver(progress)) return state;
      if (progress.approval && !progress.drain.end) {
        await reportQuestion(follower, progress.approval, { isForList: true });
      }
      if (poll % pollsPerSlowCheck === 0) {
        await runSlowChecks(follower, progress);
        statuses = new Map([...statuses, ...(await readRemainingExecutions(context, progress))]);
      }
    } catch (error) {
      if (!(error instanceof BatonError) || error.code !== 'LeaseUnreachable') throw error;
      if (isRefusal(error)) throw error;
      logFailure('Following a list of moves', error);
      failures.push(error);
      if (failures.length === reportAfterFailures) {
        output.progress(`! ${endWithPeriod(error.message)} This command keeps trying.`);
      }
    }
    await clock.sleep(pollMs, signal).catch((error: unknown) => {
      if (!signal.aborted) throw error;
    });
    if (!signal.aborted && poll < maxPolls) continue;
    if (state) return state;
    throw new BatonError('WorkflowFailed', `${id} continues, but its progress could not be read`, {
      cause: failures.at(-1),
      reason: 'StillRunning',
      fix: 'baton status',
    });
  }
};
