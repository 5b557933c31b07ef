import * as z from 'zod';
import { reportNotes } from '../guard/report-age.ts';
import { type Observation, type VerdictState, verdictStates } from './verdict.ts';

/** What the watch notes for people while a validator is not healthy. The last one stays. */

const mostChecks = 40;

export const outage = z.object({
  /** `healthy` once it is over. */
  state: z.enum(verdictStates),
  beganMs: z.number(),
  /** The first check after the last signature that showed a missed duty or a halted chain. */
  sinceMs: z.number().nullable(),
  /** The first check that showed a signature after that. */
  backMs: z.number().nullable(),
  /** The last height with a signature; the head at `sinceMs` where no vantage tells it. */
  from: z.number().nullable(),
  head: z.number().nullable(),
  /** Oldest first. */
  checks: z.array(z.enum(['signing', 'failing', 'halted', 'unobservable'])).max(mostChecks),
  reports: reportNotes.optional(),
});
export type Outage = z.infer<typeof outage>;

export interface OutageRound {
  readonly state: VerdictState;
  /** What the last rounds saw, this one last. */
  readonly checks: readonly Observation[];
  readonly head: number | null;
  readonly lastSigned: number | null;
  readonly nowMs: number;
}

export const ongoing = (noted: Outage | undefined): Outage | undefined =>
  noted?.state === 'healthy' ? undefined : noted;

/** As many as the watch takes before it tells people that it is blind. */
const recentChecks = 6;

/** A round without a new block cannot tell, and changes the verdict. For people it stays down. */
const staysDown = (before: Outage | undefined, { checks }: OutageRound): boolean => {
  const told = checks.slice(-recentChecks).findLast((one) => one !== 'unobservable');
  return before?.state === 'failing' && told === 'failing';
};

export const withRound = (before: Outage | undefined, round: OutageRound): Outage => {
  const { head, nowMs } = round;
  const state = staysDown(before, round) ? 'failing' : round.state;
  const next: Outage = before
    ? {
        ...before,
        state,
        head: head ?? before.head,
        checks: [...before.checks, ...round.checks.slice(-1)].slice(-mostChecks),
      }
    : {
        state,
        head,
        beganMs: nowMs,
        sinceMs: null,
        backMs: null,
        from: null,
        checks: round.checks.slice(-mostChecks),
      };
  const check = round.checks.at(-1);
  const isSilent = next.sinceMs !== null && next.backMs === null;
  if (isSilent) return check === 'signing' ? { ...next, backMs: nowMs } : next;
  if (check !== 'failing' && check !== 'halted') return next;
  return { ...next, sinceMs: nowMs, backMs: null, from: round.lastSigned ?? head };
};
