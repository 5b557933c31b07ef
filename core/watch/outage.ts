import * as z from 'zod';
import { hashJson } from '../canonical.ts';
import { reportNotes, getGuardLiveness, estimateReportAge } from '../guard/report-age.ts';
import type { NodeReport } from '../safety/report.ts';
import { gap } from './gap.ts';
import { probation } from './probation.ts';
import {
  type Observation,
  type StoredVerdictState,
  unobservableRounds,
  verdictStates,
} from './verdict.ts';

/** What Watch records for operators while a validator is unhealthy. The last outage is kept. */

const maxChecks = 40;

export const outage = z.object({
  /** `healthy` once it is over. */
  state: z.enum(verdictStates),
  /** Set if it ended because the validator left the active set. */
  inactive: z.literal(true).optional(),
  beganMs: z.number(),
  /** The first check after the last signature that showed a missed duty or a halted chain. */
  sinceMs: z.number().nullable(),
  /** The first later check that showed a signature. */
  backMs: z.number().nullable(),
  /** The last height with a signature, or the head at `sinceMs` if no vantage reports it. */
  from: z.number().nullable(),
  head: z.number().nullable(),
  /** What the downtime is measured from. Earlier releases did not record it. */
  gap: gap.optional(),
  /** Oldest first. */
  checks: z.array(z.enum(['signing', 'failing', 'halted', 'unobservable'])).max(maxChecks),
  reports: reportNotes.optional(),
  /**
   * Ethereum: the head at which each node that was down, a standby or paused during this outage was
   * first seen signing. Null until then. See recovery.ts.
   */
  recoveries: z.record(z.string(), z.number().nullable()).optional(),
  /** The newest signature that Watch has seen, before this outage or during it. */
  lastSigned: z.number().optional(),
  /** What keeps it open once the validator signs. Absent after a move. */
  probation: probation.optional(),
  /** The term in which it began, or 0 if a move was under way. */
  term: z.number().optional(),
  /** During a hand-over: when the first holder was last seen getting ready. */
  readyingMs: z.number().optional(),
  /** Why Watch leaves the holder alone for now. */
  excuse: z.enum(['HandOver', 'PlannedRestart']).optional(),
  /** The key of the page that Watch sent about it, so that a later watcher can resolve it. */
  page: z.string().max(40).optional(),
  /** The verdict that Watch last paged about. Earlier releases did not record it. */
  pagedAs: z.enum(verdictStates).optional(),
});
export type Outage = z.infer<typeof outage>;

export interface OutageRound {
  readonly state: StoredVerdictState;
  /** What the last rounds observed, ending with this one. */
  readonly checks: readonly Observation[];
  readonly head: number | null;
  readonly lastSigned: number | null;
  readonly nowMs: number;
}

export const getOngoingOutage = (recorded: Outage | undefined): Outage | undefined =>
  recorded?.state === 'healthy' ? undefined : recorded;

/** Whether the holder's guard has not reported for a while during this outage. */
export const isSilentHolder = (
  recorded: Outage | undefined,
  report: NodeReport | undefined,
  nowMs: number,
): boolean =>
  report !== undefined &&
  recorded?.reports !== undefined &&
  getGuardLiveness(estimateReportAge(report, [recorded.reports], nowMs), true) === 'silent';

/** The key of the outage's incident. Watch, the workflow and the survey all report under it. */
export const getOutagePage = (validator: string, { beganMs }: Outage): string =>
  hashJson(['outage', validator, beganMs]).slice(0, 32);

/**
 * The stages of that incident. They are fixed, so that no sender needs to know what the others have
 * sent. Duty health sends `penalty`, and resolves it.
 */
export const outageStages = {
  unobservable: 0,
  halted: 1,
  approval: 2,
  attestation: 3,
  failing: 4,
  penalty: 5,
} as const;

/** The verdicts about which Watch pages. */
export type PagedState = 'unobservable' | 'halted' | 'failing';

/**
 * A round without a new block is inconclusive and changes the verdict. Operators should still see
 * the validator as down.
 */
const staysDown = (before: Outage | undefined, { checks }: OutageRound): boolean => {
  const lastConclusive = checks
    .slice(-unobservableRounds)
    .findLast((observation) => observation !== 'unobservable');
  return before?.state === 'failing' && lastConclusive === 'failing';
};

/** Each round finds these anew. */
const withoutExcuse = ({ readyingMs: _ms, excuse: _excuse, ...rest }: Outage): Outage => rest;

export const updateOutage = (before: Outage | undefined, round: OutageRound): Outage => {
  const { head, nowMs } = round;
  const state = staysDown(before, round) ? 'failing' : round.state;
  const next: Outage = before
    ? {
        ...withoutExcuse(before),
        state,
        head: head ?? before.head,
        checks: [...before.checks, ...round.checks.slice(-1)].slice(-maxChecks),
      }
    : {
        state,
        head,
        beganMs: nowMs,
        sinceMs: null,
        backMs: null,
        from: null,
        checks: round.checks.slice(-maxChecks),
      };
  const check = round.checks.at(-1);
  const isSilent = next.sinceMs !== null && next.backMs === null;
  if (isSilent) return check === 'signing' ? { ...next, backMs: nowMs } : next;
  if (check !== 'failing' && check !== 'halted') return next;
  return { ...next, sinceMs: nowMs, backMs: null, from: round.lastSigned ?? head };
};
