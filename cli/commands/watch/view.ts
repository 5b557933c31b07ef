import type { Pause } from '../../../core/failover/limits/pause.ts';
import {
  summarizeHealth,
  type HealthSummary,
  type ValidatorHealth,
} from '../../../core/health/summary.ts';
import type { PausesByValidator } from './pauses.ts';

/** What the watcher's HTTP server shows, and when that is too old to be trusted. */

export interface WatchView {
  readonly validators: readonly ValidatorHealth[];
  readonly startedMs: number;
  /** When a round last finished, or null before the first has. */
  readonly lastRoundMs: number | null;
  /** Deliveries to alert destinations since the start, and the alerts that one of them still lacks. */
  readonly alerts: { readonly sent: number; readonly failed: number; readonly pending: number };
  readonly pauses: PausesByValidator;
  /** The last reload was refused, so the files differ from what is watched. */
  readonly hasReloadFailed: boolean;
}

/** Twice the longest `timing.probeMs`. */
const staleAfterMs = 120_000;

export const isStalled = ({ lastRoundMs, startedMs }: WatchView, nowMs: number): boolean =>
  nowMs - (lastRoundMs ?? startedMs) > staleAfterMs;

export const isProbeOutdated = ({ probedAtMs }: HealthSummary, nowMs: number): boolean =>
  probedAtMs !== null && nowMs - probedAtMs > staleAfterMs;

export interface WatchedSummary extends HealthSummary {
  readonly pause: Pause | undefined;
}

/** An old probe, such as one that was saved before a restart, does not show that all is well. */
export const summarizeCurrent = (
  { pauses }: WatchView,
  health: ValidatorHealth,
  nowMs: number,
): WatchedSummary => {
  const summary = summarizeHealth(health, nowMs);
  const level =
    summary.level === 'ok' && isProbeOutdated(summary, nowMs) ? 'unknown' : summary.level;
  return { ...summary, level, pause: pauses.get(summary.validator) };
};
