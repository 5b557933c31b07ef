import { logFailure } from '../../adapters/os/failure-log.ts';
import type { ValidatorConfig } from '../../core/config/config.ts';
import { BatonError } from '../../core/errors.ts';
import type { PendingOrders } from '../../core/failover/fencing/power-order.ts';
import { getActivePause, type Pause } from '../../core/failover/limits/pause.ts';
import type { PlacementFacts } from '../../core/failover/placement/placement.ts';
import type { ReportSnapshot } from '../../core/fleet/survey.ts';
import { deriveVerdict, type StoredHealth } from '../../core/health/stored.ts';
import type { WaitingRecord } from '../../core/safety/approval.ts';
import type { NodeId, ValidatorId } from '../../core/safety/ids.ts';
import type { Lease } from '../../core/safety/lease.ts';
import { homeVantage } from '../../core/watch/shard.ts';
import type { Sample, VerdictState } from '../../core/watch/verdict.ts';
import { readReports } from './reports.ts';
import type { Sources } from './sources.ts';
import { readValidatorState } from './validator-state.ts';

/**
 * The stored items of one validator. A failed read is recorded here and does not stop the other
 * reads.
 */

export interface Reading extends Pick<PlacementFacts, 'loads'> {
  readonly validator: ValidatorId;
  /** When the reports were first read. */
  readonly atMs: number;
  readonly paused: boolean;
  /** The stored pause, even if it has expired. */
  readonly pause: Pause | undefined;
  readonly config: ValidatorConfig | undefined;
  readonly lease: Lease | undefined;
  readonly claimRunning: boolean;
  readonly open: WaitingRecord | undefined;
  readonly history: readonly { readonly execution: string; readonly atMs: number }[];
  /** Watch's last verdict. */
  readonly verdict: VerdictState;
  readonly samples?: readonly Sample[] | undefined;
  readonly dutyHealth: StoredHealth | undefined;
  readonly polls: ReportSnapshot[];
  /** Nodes that were fenced and have not rejoined. */
  readonly quarantined: readonly NodeId[];
  readonly pendingOrders?: PendingOrders | undefined;
  readonly readErrors: ReadErrors;
}

export interface ReadErrors {
  /** Describes an item that is malformed or missing. Only an operator can fix it. */
  malformed: string | null;
  /** A read failed, and may succeed in the next survey. */
  unreachable: boolean;
  /** The first error from the table. */
  error?: BatonError;
}

const recordError = (errors: ReadErrors, error: unknown): void => {
  if (error instanceof BatonError && error.code !== 'WorkflowFailed') errors.error ??= error;
  if (error instanceof BatonError && error.code === 'LeaseInvalid') {
    errors.malformed ??= error.message;
  } else {
    errors.unreachable = true;
  }
};

/** Returns the result of the read, or records the error and returns undefined. */
export const tryRead = async <T>(errors: ReadErrors, read: Promise<T>): Promise<T | undefined> => {
  try {
    return await read;
  } catch (error) {
    recordError(errors, error);
    logFailure('Reading the state of a validator', error);
    return undefined;
  }
};

/** A malformed record needs no operator, because Watch replaces it. */
export const readDutyHealth = (
  { records }: Pick<Sources, 'records'>,
  validator: ValidatorId,
  signal: AbortSignal,
): Promise<StoredHealth | undefined> =>
  records.health.read(validator, signal).catch((error: unknown) => {
    if (!(error instanceof BatonError) || error.code !== 'LeaseInvalid') throw error;
    logFailure(`Reading the health of ${validator}`, error);
    return undefined;
  });

/** The last verdict of the home vantage. */
export const readVerdict = async (
  deps: Pick<Sources, 'records' | 'clock'>,
  validator: ValidatorId,
  signal: AbortSignal,
): Promise<VerdictState> => {
  const [watch, dutyHealth] = await Promise.all([
    deps.records.readWatch(validator, homeVantage, signal),
    readDutyHealth(deps, validator, signal),
  ]);
  return deriveVerdict(watch?.state, dutyHealth, deps.clock.epochMs());
};

export const getNodeIds = ({ config }: Pick<Reading, 'config'>): readonly NodeId[] =>
  config?.nodes.map(({ id }) => id) ?? [];

/** Reads the nodes' reports again and appends them to the reading. */
export const pollReports = async (
  deps: Pick<Sources, 'records'>,
  reading: Reading,
  signal: AbortSignal,
): Promise<void> => {
  const reports = await tryRead(
    reading.readErrors,
    readReports(deps, reading.validator, getNodeIds(reading), signal),
  );
  if (reports) reading.polls.push(reports);
};

export const readValidator = async (
  deps: Pick<Sources, 'clock' | 'records' | 'lease' | 'approvals' | 'workflow'>,
  options: {
    readonly validator: ValidatorId;
    readonly vantage: string;
  },
  signal: AbortSignal,
): Promise<Reading> => {
  const { validator } = options;
  const errors: ReadErrors = { malformed: null, unreachable: false };
  // This takes two reads. The others do not wait for it, so that the reads of a whole fleet
  // stay in the same batches.
  const openRequest = tryRead(errors, deps.approvals.waiting(validator, signal));
  const [pause, stored, lease, history, watch, dutyHealth] = await Promise.all([
    tryRead(errors, deps.records.readPause(validator, signal)),
    tryRead(errors, deps.records.readConfig(validator, signal)),
    tryRead(errors, deps.lease.read(validator, signal)),

    tryRead(errors, deps.records.readHistory(validator, signal)),
    tryRead(errors, deps.records.readWatch(validator, options.vantage, signal)),
    tryRead(errors, readDutyHealth(deps, validator, signal)),
  ]);
  // The validator is listed in the fleet, so it was enrolled and these items should exist.
  const needsLease = stored?.config.custody !== 'gate';
  if (!errors.unreachable && (!stored || (needsLease && !lease))) {
    errors.malformed ??= stored ? 'it has no lease' : 'it has no configuration';
  }
  const atMs = deps.clock.epochMs();
  const only = ['reports', 'quarantined', 'claimRunning'] as const;
  const [open, state] = await Promise.all([
    openRequest,
    stored && readValidatorState(deps, { config: stored.config, only, known: { lease } }, signal),
  ]);
  for (const error of Object.values(state?.unknown ?? {})) recordError(errors, error);
  return {
    validator,
    paused: getActivePause(pause, deps.clock.epochMs()) !== undefined,
    pause,
    config: stored?.config,
    lease,
    claimRunning: (lease?.phase ?? 'HELD') === 'HELD' || (state?.claimRunning ?? true),
    open,
    history: history ?? [],
    verdict: deriveVerdict(watch?.state, dutyHealth, atMs),
    ...(watch && { samples: watch.samples }),
    dutyHealth,
    atMs,
    polls: state?.unknown.reports ? [] : [state?.reports ?? {}],
    // `readErrors` reports a failed read, which must not show as a quarantine too.
    quarantined: state && !state.unknown.quarantined ? state.quarantined : [],
    loads: null,
    readErrors: errors,
  };
};
