import type { Policy, ValidatorConfig } from '../config/config.ts';
import { findOpenWindow } from '../config/daily-window.ts';
import { drillName, isDrill } from '../failover/execution-names.ts';
import type { PlacementFacts } from '../failover/placement/placement.ts';
import { hasDistinctKeys } from '../failover/readiness/distinct-keys.ts';
import type { ExecutionName, NodeId, ValidatorId } from '../safety/ids.ts';
import type { Lease } from '../safety/lease.ts';
import { formatUtc, type EpochMs } from '../safety/time.ts';
import type { VerdictState } from '../watch/verdict.ts';
import { daysSince } from './survey.ts';

/**
 * Decides which drill to start now, if any. It keeps no state: the lease shows how far a drill has
 * got.
 *
 *     due ── drill-there ──▶ HELD, claimed by drill-there ── drill-back ──▶ HELD, claimed by
 * drill-back
 *
 * Both legs start within the daily window. Any other move in between ends the drill. An execution's
 * name contains the term and the day on which the window opened, so each leg is tried once a day,
 * however often it is started.
 */

export interface DrillSubject {
  readonly config: ValidatorConfig;
  readonly lease: Lease;
  readonly verdict: VerdictState;
  /** Its worst problem that rules out a drill. Completes "VALIDATOR is …". */
  readonly concern: string | null;
  readonly history: readonly { readonly atMs: number }[];
}

export interface DrillStart {
  readonly validator: ValidatorId;
  readonly way: 'there' | 'back';
  readonly execution: ExecutionName;
  /** For the return leg: the node that the first leg fenced. */
  readonly to?: NodeId;
  readonly reason: string;
}

/**
 * `starts` is in order of preference: later entries are fallbacks for a name that was already used.
 * If it is empty, `sentence` says why.
 */
export interface DrillsDue {
  readonly starts: readonly DrillStart[];
  readonly sentence: string;
}

/** Returns why this validator's state rules out any drill in the fleet, or null. */
const findDrillBlocker = ({ lease, verdict, concern }: DrillSubject): string | null => {
  if (concern !== null) return `is ${concern}`;
  // It may stay jailed for weeks, and loses nothing by another validator's drill.
  if (verdict === 'inactive') return null;
  if (lease.phase !== 'HELD') return `is being moved: term ${lease.term} is ${lease.phase}`;
  return verdict === 'healthy' ? null : `is ${verdict}`;
};

/** A validator whose policy has scheduled drills. */
type DrillCandidate = DrillSubject & { readonly drill: NonNullable<Policy['drill']> };

const listDrillCandidates = (subjects: readonly DrillSubject[]): DrillCandidate[] =>
  subjects.flatMap((subject) => {
    const { drill } = subject.config.policy;
    return drill && subject.verdict !== 'inactive' ? [{ ...subject, drill }] : [];
  });

/** The node to return to, if a drill moved the validator and nothing has moved it since. */
const findReturnNode = ({ config, lease }: DrillCandidate): NodeId | undefined => {
  const from = isDrill(lease.claim, 'there') ? lease.evidence?.node : undefined;
  return from !== lease.holder && config.nodes.some(({ id }) => id === from) ? from : undefined;
};

/**
 * Returns one start if the window stays open for longer than approvers have to decide, and
 * otherwise none.
 */
const planStart = (
  candidate: DrillCandidate,
  way: DrillStart['way'],
  nowMs: EpochMs,
  to?: NodeId,
): DrillStart[] => {
  const { config, lease, drill } = candidate;
  const window = findOpenWindow(drill.window, nowMs);
  if (window === null || window.leftMs <= config.policy.approvalMs) return [];
  const reason =
    way === 'there'
      ? `Scheduled drill: the validator has not moved for ${drill.everyDays} days.`
      : `Scheduled drill: the move back to ${String(to)}.`;
  const day = formatUtc(window.sinceMs).slice(0, 10).replaceAll('-', '');
  const execution = drillName({ validator: config.id, term: lease.term, way, suffix: day });
  return [{ validator: config.id, way, execution, reason, ...(to === undefined ? {} : { to }) }];
};

/** -Infinity for a validator that was never moved. */
const lastMovedMs = ({ history }: DrillSubject): number =>
  Math.max(-Infinity, ...history.map(({ atMs }) => atMs));

const isDue = (candidate: DrillCandidate, nowMs: EpochMs): boolean =>
  candidate.config.nodes.length > 1 &&
  !hasDistinctKeys(candidate.config) &&
  daysSince(lastMovedMs(candidate), nowMs) >= candidate.drill.everyDays;

const noDrill = (sentence: string): DrillsDue => ({ starts: [], sentence });

/**
 * @param fleet `seen` has the validators that were surveyed, `unseen` those that could not be, and
 * `running` the running executions.
 */
export const findDueDrills = (fleet: {
  readonly seen: readonly DrillSubject[];
  readonly unseen: readonly ValidatorId[];
  readonly running: readonly string[];
  readonly drains?: NonNullable<PlacementFacts['drains']> | undefined;
  readonly nowMs: EpochMs;
}): DrillsDue => {
  const { seen: subjects, nowMs, drains = {} } = fleet;
  if (fleet.running.length > 0)
    return noDrill(`No drill: ${fleet.running.slice(0, 5).join(', ')} runs.`);
  if (fleet.unseen.length > 0) {
    return noDrill(`No drill: ${fleet.unseen.slice(0, 5).join(', ')} could not be checked.`);
  }
  for (const subject of subjects) {
    const blocker = findDrillBlocker(subject);
    if (blocker !== null) return noDrill(`No drill: ${subject.config.id} ${blocker}.`);
  }
  // A drill could not go to a drained machine, or not come back to one.
  const candidates = listDrillCandidates(subjects).filter(({ config }) =>
    config.nodes.every(({ id }) => drains[id] === undefined),
  );
  const away = candidates.flatMap((candidate) => {
    const to = findReturnNode(candidate);
    return to === undefined ? [] : [{ one: candidate, to }];
  });
  if (away.length > 0) {
    const starts = away.flatMap(({ one: candidate, to }) =>
      planStart(candidate, 'back', nowMs, to),
    );
    const names = away.map(({ one: candidate }) => candidate.config.id).join(', ');
    return starts.length > 0
      ? { starts, sentence: `The way back is due: ${names}.` }
      : noDrill(`The way back waits for its window: ${names}.`);
  }
  const starts = candidates
    .filter((candidate) => isDue(candidate, nowMs))
    .toSorted((a, b) => lastMovedMs(a) - lastMovedMs(b))
    .flatMap((candidate) => planStart(candidate, 'there', nowMs));
  return starts.length > 0
    ? {
        starts,
        sentence: `Due: ${starts
          .map(({ validator }) => validator)
          .slice(0, 5)
          .join(', ')}.`,
      }
    : noDrill('No drill is due now.');
};
