import type { ReportSnapshot } from '../../core/fleet/survey.ts';
import type { ValidatorId } from '../../core/safety/ids.ts';
import { durationMs, elapsedMs, type MonotonicMs } from '../../core/safety/time.ts';
import { idleReportTimeoutMs } from '../queries/reports.ts';

/** Allows for one failed survey between two successful ones. */
const maxAgeMs = durationMs(150_000);

/**
 * The reports that each survey read first, cached across invocations of one process. A guard that
 * has reported since then is alive, so the next survey need not wait for it. In a new process, the
 * survey polls until it has seen every guard report.
 */
export class LastReports {
  readonly #snapshots = new Map<
    ValidatorId,
    { readonly snapshot: ReportSnapshot; readonly atMs: MonotonicMs }
  >();

  /**
   * The previous snapshot, if it is old enough that every live guard has reported since, and recent
   * enough that a newer report shows that the guard is alive now.
   */
  getPrevious(validator: ValidatorId, nowMs: MonotonicMs): ReportSnapshot | undefined {
    const entry = this.#snapshots.get(validator);
    if (!entry) return undefined;
    const agoMs = elapsedMs(entry.atMs, nowMs);
    return agoMs >= idleReportTimeoutMs && agoMs <= maxAgeMs ? entry.snapshot : undefined;
  }

  save(validator: ValidatorId, snapshot: ReportSnapshot, atMs: MonotonicMs): void {
    this.#snapshots.set(validator, { snapshot, atMs });
  }
}
