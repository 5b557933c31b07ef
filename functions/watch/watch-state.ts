import type { WatchRecord } from '../../adapters/aws/stores/watch-records.ts';
import type { ValidatorConfig } from '../../core/config/config.ts';
import type { DutyResult } from '../../core/health/reading.ts';
import type { ExecutionName, ValidatorId } from '../../core/safety/ids.ts';
import type { MonotonicMs } from '../../core/safety/time.ts';
import type { Reason } from '../../core/reconcile/decide.ts';
import { getOngoingOutage } from '../../core/watch/outage.ts';
import type { VerdictState } from '../../core/watch/verdict.ts';
import type { Deps } from '../middleware/deps.ts';
import type { Reports } from '../queries/reports.ts';
import type { HoldReason } from './hourly-limit.ts';
import { emptyProbeHistory, type ProbeHistory } from './probe-history.ts';
import type { CheckedExecutions } from './read-stored.ts';
import type { TrackedOutage } from './record-outage.ts';
import type { HolderStatus } from './standstill.ts';

export type WatchDeps =
  | 'clock'
  | 'randomHex'
  | 'records'
  | 'lease'
  | 'limits'
  | 'workflow'
  | 'executions'
  | 'approvals'
  | 'tableCheck'
  | 'taskCanceller'
  | 'notify'
  | 'outbox'
  | 'chains'
  | 'inspectCommand'
  | 'metrics'
  | 'lastHeads';

/** A watcher's state for one validator between rounds. */
export interface WatchState extends ProbeHistory {
  readonly state: VerdictState;
  /** What the last probe saw decided, for duty health. */
  readonly duties: readonly DutyResult[];
  /** Whether each vantage followed the chain in that probe. */
  readonly responsive: Readonly<Record<string, boolean>>;
  /** See `ProbeRound`. */
  readonly isAbsent: boolean;
  /** Identifies the current streak of unhealthy rounds. Empty while healthy. */
  readonly episode: string;
  readonly paged: boolean;
  /** At the last probe it was unhealthy, and either paused or in a planned outage. */
  readonly paused: boolean;
  /** A running move explains its misses, so no alarm counts them. */
  readonly isMoving?: boolean;
  /** The last probe failed entirely, so `state` is stale. */
  readonly probeFailed: boolean;
  /** The execution that this watcher requested, until the journal shows it. */
  readonly requested: ExecutionName | null;
  readonly executions: CheckedExecutions;
  /** The nodes' reports, if the last round read them. */
  readonly reports: Reports;
  /** The lease is not HELD, or an execution is open. Then every round reads the stored state. */
  readonly unsettled: boolean;
  /** When the lease was last read, on this watcher's monotonic clock. Null before the first read. */
  readonly leaseReadMs: MonotonicMs | null;
  /** When this watcher took over a stored streak. Null if there was none. */
  readonly inheritedMs: MonotonicMs | null;
  /** The reason of the last decision, so that only changes are logged. */
  readonly reason: Reason;
  /** Why its failover was not started in the last round, or null. */
  readonly held: HoldReason | null;
  /**
   * When its guards were last sent a wake-up signal, on this watcher's monotonic clock. Null while
   * healthy.
   */
  readonly wokenMs: MonotonicMs | null;
  /** The holder's last report while the chain is halted. Null while the chain advances. */
  readonly holder: HolderStatus | null;
  /** The serialized record that is in the table, or null if there is none. */
  readonly stored: string | null;
  /** The outage shown to operators for this streak. Null while healthy. */
  readonly outage: TrackedOutage | null;
  /** The configuration and when it was read, on this watcher's monotonic clock. */
  readonly cachedConfig: { readonly config: ValidatorConfig; readonly atMs: MonotonicMs } | null;
}

export const initialWatchState: WatchState = {
  ...emptyProbeHistory,
  state: 'healthy',
  duties: [],
  responsive: {},
  isAbsent: false,
  episode: '',
  paged: false,
  paused: false,
  probeFailed: false,
  requested: null,
  executions: new Map(),
  reports: {},
  unsettled: false,
  leaseReadMs: null,
  inheritedMs: null,
  reason: 'Healthy',
  held: null,
  wokenMs: null,
  holder: null,
  stored: null,
  outage: null,
  cachedConfig: null,
};

export const serializeRecord = ({ samples, state, episode, paged }: WatchRecord): string =>
  JSON.stringify([samples, state, episode, paged]);

/** Restores the previous watcher's state. Nothing is stored while all is well. */
export const loadWatchState = async (
  deps: Pick<Deps, 'records' | 'clock'>,
  validator: ValidatorId,
  vantage: string,
  signal: AbortSignal,
): Promise<WatchState> => {
  const stored = await deps.records.readWatch(validator, vantage, signal);
  if (!stored) return initialWatchState;
  const { samples, state, episode, paged } = stored;
  const record = getOngoingOutage(
    await deps.records.journal.readOutage(validator, vantage, signal),
  );
  const hasResumed = record?.gap?.resume !== undefined;
  const outage = record ? { record, stored: { state: record.state, atMs: 0, hasResumed } } : null;
  return {
    ...initialWatchState,
    samples,
    state,
    episode,
    paged,
    outage,
    inheritedMs: deps.clock.monotonicMs(),
    stored: serializeRecord(stored),
  };
};
