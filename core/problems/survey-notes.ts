import type { ReportNotes } from '../guard/report-age.ts';
import type { ProblemCode } from './kinds.ts';
import type { Sighting } from './problem.ts';

/** What one survey stores for the next, and for every view of a validator. */

export interface TrackedProblem extends Sighting {
  readonly code: ProblemCode;
  /** When a survey first saw it. */
  readonly sinceMs: number;
  /** The last message about it. */
  readonly sent?:
    | {
        /** The key of its alert. */
        readonly page: string;
        readonly atMs: number;
        /** That alert is about several validators. */
        readonly isShared: boolean;
        /** That alert is the incident of the validator's outage. */
        readonly isOutage?: boolean | undefined;
      }
    | undefined;
}

export interface SurveyNote {
  readonly reports: ReportNotes;
  /** The holder's height at this survey and at the previous one. */
  readonly heads: readonly (number | null)[];
  readonly problems: readonly TrackedProblem[];
  /** IAM has shown enough approvers at some time. */
  readonly hadQuorum?: boolean | undefined;
}

/** Releases up to 0.5.0 stored a page without its node. */
export const findTracked = (
  known: readonly TrackedProblem[],
  { code, node }: Pick<TrackedProblem, 'code' | 'node'>,
): TrackedProblem | undefined => {
  const candidates = known.filter((tracked) => tracked.code === code);
  return (
    candidates.find((tracked) => tracked.node === node) ??
    candidates.find((tracked) => tracked.node === undefined)
  );
};
