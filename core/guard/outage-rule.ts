import { elapsedMs, type MonotonicMs } from '../safety/time.ts';

/**
 * When a guard that cannot read the lease gives up its key.
 *
 * Such a guard does not learn that the key has moved. An operator who finds its client down may
 * attest that, so the guard carries the key over one quick restart, and over nothing else.
 */

export const maxDownMs = 15_000;
const maxRestMs = 600_000;
/** A run of this length earns another restart. */
export const renewalMs = 600_000;
/** A client that has run for this long has recovered, and its next crash counts as the first. */
export const stableMs = 60_000;
/** One restart may need this many. More look like a crash loop to an operator. */
const maxGuardStops = 2;

export type RunState =
  /** Also while it loads or shuts down. */
  | 'running'
  /** It failed, or got SIGKILL, which the kernel sends too. */
  | 'crashed'
  /** It shut down in order without a job of systemd, as after `kill` or its own exit command. */
  | 'exited'
  /** systemd stopped it on request, or it is masked. */
  | 'stopped'
  /** An operator has asked for a start, which the guard must carry out. */
  | 'start-requested';

export interface RunSample {
  readonly state: RunState;
  /** Changes with each start. Null if it is unknown. */
  readonly run: string | null;
}

export type GiveUpReason = 'StayedDown' | 'KeepsEnding' | 'EndedOnPurpose' | 'EndedAfterAdoption';

export interface ClientTraits {
  /** No other node can sign with its keys, so the guard may keep it down for as long as it must. */
  readonly hasDistinctKeys: boolean;
  /** How long the guard keeps it down between two runs. */
  readonly restMs: number;
}

export interface RunHistory extends ClientTraits {
  /** `idle`: the guard has stopped it, or has not seen it run. */
  readonly state: RunState | 'idle';
  readonly run: string | null;
  /** When it was first seen running, or first seen down. */
  readonly sinceMs: MonotonicMs;
  readonly seenMs: MonotonicMs;
  readonly isGuardStopping: boolean;
  /** Ends that the guard did not cause, and from which it had not returned at the last read. */
  readonly ends: number;
  /** Ends that the guard has caused since the last read. */
  readonly guardStops: number;
  /** Crashes without a stable run between them, also before the last read. */
  readonly crashes: number;
  /** Only an earlier guard knew the counts since the last read, so the one restart may be used up. */
  readonly isAdopted: boolean;
  /** Why the current run must not sign before the next read. */
  readonly fault: GiveUpReason | null;
}

export const createRunHistory = (
  nowMs: MonotonicMs,
  { hasDistinctKeys = false, restMs = 0 }: Partial<ClientTraits> = {},
): RunHistory => ({
  state: 'idle',
  run: null,
  sinceMs: nowMs,
  seenMs: nowMs,
  isGuardStopping: false,
  ends: 0,
  guardStops: 0,
  crashes: 0,
  isAdopted: false,
  fault: null,
  hasDistinctKeys,
  restMs,
});

/** @param run the last that the previous guard allowed to sign, or null if that is unknown. */
export const onRunAdopted = (history: RunHistory, run: string | null): RunHistory => ({
  ...history,
  state: 'running',
  run,
  isAdopted: true,
});

/** Only an operator may then restart it during an outage. */
export const isEndedOnPurpose = ({ state }: RunHistory): boolean =>
  state === 'exited' || state === 'stopped';

/** The rule. It applies while the last read of the lease has failed. */
export const findGiveUpReason = (history: RunHistory, nowMs: MonotonicMs): GiveUpReason | null => {
  const { state, sinceMs, ends, guardStops, crashes, fault, hasDistinctKeys } = history;
  if (fault !== null) return fault;
  if (history.isAdopted && ends > 0) return 'EndedAfterAdoption';
  if (ends > 1 || (ends > 0 && crashes > 1) || guardStops > maxGuardStops) return 'KeepsEnding';
  // An operator who has asked for a start expects it back. After a crash, a rest looks like its end.
  const restMs = state === 'start-requested' ? Math.min(history.restMs, maxRestMs) : 0;
  if (state === 'running' || elapsedMs(sinceMs, nowMs) < maxDownMs + restMs) return null;
  if (isEndedOnPurpose(history)) return 'EndedOnPurpose';
  return hasDistinctKeys ? null : 'StayedDown';
};

const endRun = (history: RunHistory, state: RunState, atMs: MonotonicMs): RunHistory => {
  const ranMs = elapsedMs(history.sinceMs, atMs);
  const ended = {
    ...history,
    sinceMs: atMs,
    isGuardStopping: false,
    ...(ranMs >= renewalMs && { ends: 0, guardStops: 0 }),
    crashes: ranMs < stableMs ? history.crashes : 0,
  };
  if (history.isGuardStopping) return { ...ended, state: 'idle', guardStops: ended.guardStops + 1 };
  const crashes = ended.crashes + (state === 'crashed' ? 1 : 0);
  return { ...ended, state, ends: ended.ends + 1, crashes };
};

const beginRun = (history: RunHistory, nowMs: MonotonicMs): RunHistory => ({
  ...history,
  state: 'running',
  sinceMs: nowMs,
  fault: findGiveUpReason(history, nowMs),
});

/** A whole run may lie between two samples. Its id shows that. */
export const onSample = (
  history: RunHistory,
  { state, run }: RunSample,
  nowMs: MonotonicMs,
): RunHistory => {
  const isNewRun = run !== null && history.run !== null && run !== history.run;
  let next = history;
  if (next.state === 'running' && isNewRun) next = endRun(next, 'stopped', history.seenMs);
  if (next.state !== 'running' && (isNewRun || state === 'running')) next = beginRun(next, nowMs);
  if (next.state === 'running' && state !== 'running') next = endRun(next, state, nowMs);
  return {
    ...next,
    state: next.state === 'idle' ? 'idle' : state,
    run: run ?? history.run,
    seenMs: nowMs,
  };
};

/** The guard is about to stop the client, as part of a demotion or an activation. */
export const onGuardStop = (history: RunHistory): RunHistory => ({
  ...history,
  isGuardStopping: history.state === 'running',
});

/** The guard or systemd is about to start the client. */
export const onAutomaticStart = (history: RunHistory): RunHistory =>
  isEndedOnPurpose(history) ? { ...history, fault: 'EndedOnPurpose' } : history;

/** The lease still names this node, so no attestation has relied on an earlier end. */
export const onLeaseConfirmed = (history: RunHistory): RunHistory => ({
  ...history,
  ends: history.state === 'running' || history.state === 'idle' ? 0 : 1,
  guardStops: 0,
  isAdopted: false,
  fault: null,
});
