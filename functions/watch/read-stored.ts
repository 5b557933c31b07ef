import { logAndReturn } from '../../adapters/os/failure-log.ts';
import type { ValidatorConfig } from '../../core/config/config.ts';
import { getEndReason, hasYielded } from '../../core/failover/attempts.ts';
import { getActivePause } from '../../core/failover/limits/pause.ts';
import { unknownPlacement } from '../../core/failover/placement/placement.ts';
import { findSilentNodes } from '../../core/fleet/survey.ts';
import type { ExecutionName } from '../../core/safety/ids.ts';
import { isMidMove } from '../../core/safety/resumption.ts';
import { durationMs, elapsedMs, type MonotonicMs } from '../../core/safety/time.ts';
import type { Observed } from '../../core/reconcile/decide.ts';
import {
  listOpenExecutions,
  toExecutionStatus,
  type ExecutionFacts,
  type ExecutionStatus,
} from '../../core/reconcile/executions.ts';
import type { Deps } from '../middleware/deps.ts';
import type { Reports } from '../queries/reports.ts';
import { readValidatorState } from '../queries/validator-state.ts';

/** Reads the stored state of a validator that is down, or has a move in progress. */

export type Stored = Pick<
  Observed,
  | 'lease'
  | 'paused'
  | 'attempts'
  | 'history'
  | 'reports'
  | 'silent'
  | 'quarantined'
  | 'pendingOrders'
  | 'drains'
  | 'loads'
>;

export const nothingStored: Stored = {
  lease: undefined,
  paused: false,
  attempts: [],
  history: [],
  reports: {},
  silent: [],
  quarantined: [],
  ...unknownPlacement,
};

export const readIsPaused = async (
  { records, clock }: Pick<Deps, 'records' | 'clock'>,
  { id }: ValidatorConfig,
  signal: AbortSignal,
): Promise<boolean> =>
  getActivePause(await records.readPause(id, signal), clock.epochMs()) !== undefined;

/**
 * Only the lease and the pause must be readable. The rest decides when to try again, and must not
 * keep the first failover from starting.
 * @param options.previousReports the last round's, to tell which guards still report.
 */
export const readStored = async (
  deps: Pick<Deps, 'records' | 'lease' | 'clock'>,
  { config, previousReports }: { config: ValidatorConfig; previousReports: Reports },
  signal: AbortSignal,
): Promise<Stored> => {
  const nodes = config.nodes.map(({ id }) => id);
  const only = ['lease', 'paused', 'attempts', 'history', 'reports', 'quarantined'] as const;
  const state = await readValidatorState(
    deps,
    { config, only, required: ['lease', 'paused'] },
    signal,
  );
  const { lease, attempts, history, reports, quarantined } = state;
  const unchanged = findSilentNodes(nodes, [previousReports, reports]);
  const silent = nodes.filter((node) => !previousReports[node] || unchanged.includes(node));
  // Only a retry depends on the machines, and a first failover must not wait for these reads.
  const last = attempts.find((attempt) => !hasYielded(attempt));
  const awaitsCandidate =
    (lease && isMidMove(lease)) ||
    last?.move?.askedFor !== undefined ||
    (last && getEndReason(last) === 'CandidateNotReady');
  const { drains, loads, pendingOrders } = awaitsCandidate
    ? await readValidatorState(
        deps,
        { config, only: ['drains', 'loads', 'pendingOrders'], known: { lease } },
        signal,
      )
    : nothingStored;
  const paused = state.paused !== null;
  return {
    lease,
    paused,
    attempts,
    history,
    reports,
    silent,
    quarantined,
    pendingOrders,
    drains,
    loads,
  };
};

/** Each status with the time of its lookup. */
export type CheckedExecutions = ReadonlyMap<
  ExecutionName,
  ExecutionStatus & { readonly checkedMs: MonotonicMs }
>;

/** Step Functions allows few lookups a second, and the journal shows an ordinary end at once. */
const recheckMs = durationMs(14_000);

/** Looks up the executions whose end the journal does not show. */
export const checkExecutions = async (
  { executions, clock }: Pick<Deps, 'executions' | 'clock'>,
  { facts, known }: { facts: ExecutionFacts; known: CheckedExecutions },
  signal: AbortSignal,
): Promise<CheckedExecutions> => {
  const checkedMs = clock.monotonicMs();
  const open = listOpenExecutions(facts);
  const isRecorded = (name: ExecutionName): boolean =>
    facts.attempts.some(({ execution, end }) => execution === name && end !== undefined);
  // An end is remembered until the journal shows it, so that retries continue without a journal.
  const checked = new Map(
    [...known].filter(([name, status]) =>
      status.state === 'ended'
        ? !isRecorded(name)
        : open.includes(name) && elapsedMs(status.checkedMs, checkedMs) < recheckMs,
    ),
  );
  const check = async (name: ExecutionName): Promise<void> => {
    const found = await executions
      .find(name, signal)
      .catch(logAndReturn(`Reading the status of ${name}`, null));
    // Lookups are eventually consistent, so an execution that has just started may be missing.
    if (found === null || (found === undefined && name !== facts.lease.claim)) return;
    checked.set(name, { ...toExecutionStatus(found, facts.nowMs), checkedMs });
  };
  await Promise.all(open.filter((name) => !checked.has(name)).map(check));
  return checked;
};
