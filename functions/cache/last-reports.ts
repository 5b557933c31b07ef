import type { ReportSnapshot } from '../../core/fleet/survey.ts';
import type { ValidatorId } from '../../core/safety/ids.ts';
import { durationMs, elapsedMs, type SteadyMs } from '../../core/safety/time.ts';
import { uncalledMs } from '../queries/reports.ts';

/** One survey that fails may lie between two. */
const oldestMs = durationMs(150_000);

/**
 * What each survey saw first, kept over the calls of one process: a guard that has reported since
 * lives, and is not waited for. In a new process the survey looks until it has seen each guard
 * report.
 */
export class LastReports {
  readonly #looks = new Map<
    ValidatorId,
    { readonly look: ReportSnapshot; readonly atMs: SteadyMs }
  >();

  /**
   * The look before: so long ago that every guard that lives has reported since, and no longer than
   * that its report tells of now.
   */
  before(validator: ValidatorId, nowMs: SteadyMs): ReportSnapshot | undefined {
    const kept = this.#looks.get(validator);
    if (!kept) return undefined;
    const agoMs = elapsedMs(kept.atMs, nowMs);
    return agoMs >= uncalledMs && agoMs <= oldestMs ? kept.look : undefined;
  }

  keep(validator: ValidatorId, look: ReportSnapshot, atMs: SteadyMs): void {
    this.#looks.set(validator, { look, atMs });
  }
}
