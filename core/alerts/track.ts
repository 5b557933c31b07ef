import type { Problem } from '../problems/problem.ts';
import { problemKinds } from '../problems/kinds.ts';
import { findTracked, type TrackedProblem } from '../problems/survey-notes.ts';

/** Carries a validator's problems from one survey to the next. */

export interface TrackingFacts {
  /** It signs, or has no duties. */
  readonly isSigning: boolean;
  /** The key of its outage's incident, while there is one. */
  readonly outagePage: string | undefined;
  readonly nowMs: number;
}

/** A problem that outlasts its outage leaves that incident, and later pages by itself. */
const hasLeftOutage = ({ sent }: TrackedProblem, facts: TrackingFacts): boolean =>
  sent?.isOutage === true && (facts.isSigning || (facts.outagePage ?? sent.page) !== sent.page);

/** A problem that a move or a failed probe only hides must not close its page. */
const staysOpen = ({ code, sent }: TrackedProblem, { isSigning }: TrackingFacts): boolean =>
  sent !== undefined && !isSigning && problemKinds[code].alert?.groupBy === 'subject';

/**
 * A node's distress has not ended while a risk of two signers takes its place. Releases up to 0.6.0
 * paged most such risks as distress.
 */
const isSuperseded = (
  { code, node, sent }: TrackedProblem,
  problems: readonly Problem[],
): boolean =>
  code === 'Distress' &&
  sent !== undefined &&
  problems.some((risk) => risk.code === 'TwoSignersRisk' && risk.node === (node ?? risk.node));

export interface Tracking {
  /** Those that are in the list now, each with its entry in `all`. */
  readonly current: readonly { readonly problem: Problem; readonly tracked: TrackedProblem }[];
  readonly all: readonly TrackedProblem[];
}

export const trackProblems = (
  before: readonly TrackedProblem[],
  problems: readonly Problem[],
  facts: TrackingFacts,
): Tracking => {
  let unmatched = before.filter((tracked) => !hasLeftOutage(tracked, facts));
  const current = problems.flatMap((problem) => {
    const { code, node, detail, isExpected, hasSpare, excusedUntilMs = 0 } = problem;
    const { alert } = problemKinds[code];
    if (!alert || alert.groupBy === 'request') return [];
    const known = findTracked(unmatched, problem);
    unmatched = unmatched.filter((tracked) => tracked !== known);
    const { sinceMs = facts.nowMs, sent } = known ?? {};
    // Its delay begins when the planned work ends.
    if (excusedUntilMs > facts.nowMs && !sent) return [];
    return [{ problem, tracked: { code, node, detail, isExpected, hasSpare, sinceMs, sent } }];
  });
  const lingering = unmatched.filter(
    (tracked) => staysOpen(tracked, facts) || isSuperseded(tracked, problems),
  );
  return { current, all: [...current.map(({ tracked }) => tracked), ...lingering] };
};
