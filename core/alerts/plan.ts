import { hasFailedDuring } from '../failover/endings.ts';
import { findMember, isAffected, type Incident } from '../failover/fencing/incident.ts';
import { problemKinds, type ProblemCode } from '../problems/kinds.ts';
import { getDueMs } from '../problems/obstacles/obstacle.ts';
import type { Problem } from '../problems/problem.ts';
import type { ValidatorSnapshot } from '../problems/snapshot.ts';
import type { TrackedProblem } from '../problems/survey-notes.ts';
import { minGroupSize } from '../view/fleet.ts';
import type { ValidatorStatus } from '../view/status.ts';
import { getOngoingOutage, getOutagePage, outageStages, type PagedState } from '../watch/outage.ts';
import { isOutOfSight } from '../watch/verdict.ts';

/**
 * Decides which messages a survey sends, as Alertmanager does: it inhibits, groups, repeats and
 * resolves. One cause is one alert, however many validators and chains it affects.
 */

/** One problem of one validator. */
export interface AlertMember {
  readonly snapshot: ValidatorSnapshot;
  readonly status: ValidatorStatus;
  readonly problem: Problem;
  readonly tracked: TrackedProblem;
}

export const downCodes: readonly ProblemCode[] = ['Down', 'KeptDown', 'Stuck'];

export type Group<Member> = readonly [Member, ...Member[]];

export const groupBy = <Member>(
  all: readonly Member[],
  getKey: (member: Member) => unknown,
): Group<Member>[] => [...Map.groupBy(all, getKey).values()] as [Member, ...Member[]][];

/** Validators that share a machine may each have a name of their own for it. */
const findMachine = ({ snapshot, problem }: AlertMember): string | undefined =>
  snapshot.config?.nodes.find(({ name }) => name === problem.node)?.id;

/** An alert that tells operators of a problem, from this stage on. */
export interface Cover {
  readonly page: string;
  readonly stage: number;
}

/** The state of which each problem is the report. */
export const outageStates: Readonly<Partial<Record<ProblemCode, PagedState>>> = {
  Unobservable: 'unobservable',
  Halted: 'halted',
  Down: 'failing',
  Stuck: 'failing',
};

/** The alerts under which Watch or the workflow may have reported the problem first. */
export const listCovers = (member: AlertMember, lostMachines: readonly Incident[]): Cover[] => {
  const { validator, lease, reports, attempts } = member.snapshot;
  const { code } = member.problem;
  if (code === 'GuardSilent') {
    return lostMachines
      .filter(({ members }) => members.some(({ node }) => node === findMachine(member)))
      .map(({ page }) => ({ page, stage: 0 }));
  }
  const state = outageStates[code];
  if (state === undefined) return [];
  const outage = getOngoingOutage(member.snapshot.outage);
  const hasFailed = outage && attempts.some((attempt) => hasFailedDuring(attempt, outage));
  const ofMachines = lostMachines
    .filter((incident) => {
      const lost = findMember(incident, validator);
      return lost !== undefined && isAffected(lost, { lease, report: reports[lost.node] });
    })
    .map(({ page }) => ({ page, stage: hasFailed ? outageStages.failing : 0 }));
  if (!outage) return ofMachines;
  const own = { page: getOutagePage(validator, outage), stage: outageStages[state] };
  // Watch's page about several validators has no stages.
  const { page = own.page, pagedAs } = outage;
  const isShared = page !== own.page && pagedAs === state;
  return [...ofMachines, own, ...(isShared ? [{ page, stage: 0 }] : [])];
};

/** What the sender's records show. */
export interface Told {
  readonly lostMachines: readonly Incident[];
  /** The stage of each cover at which operators have it. */
  readonly openStages: ReadonlyMap<string, number>;
}

const isCovered = (member: AlertMember, { lostMachines, openStages }: Told): boolean =>
  listCovers(member, lostMachines).some(({ page, stage }) => (openStages.get(page) ?? -1) >= stage);

/** A single inconclusive probe shows in the status, but is no reason to page. */
const isBrief = ({ problem, snapshot: { config, samples = [] } }: AlertMember): boolean =>
  problem.code === 'Unobservable' && !(config && isOutOfSight(samples, config.policy.verdict));

/**
 * What else is wrong with a validator that is down joins the incident of its outage. If
 * the message is about several validators, or that incident is, it would be another page instead.
 */
const dropSymptoms = (group: Group<AlertMember>, down: readonly AlertMember[]): AlertMember[] => {
  const isShared = group.some(({ snapshot }) => snapshot !== group[0].snapshot);
  return group.filter(({ snapshot, problem: { code } }) => {
    const known = down.find((other) => other.snapshot === snapshot);
    if (!known || !problemKinds[code].joinsOutage || downCodes.includes(code)) return true;
    return !isShared && known.tracked.sent?.isShared !== true;
  });
};

const getCause = (member: AlertMember): string => {
  const { code } = member.problem;
  if (problemKinds[code].alert?.groupBy === 'code') return code;
  return `${code} ${findMachine(member) ?? member.snapshot.validator}`;
};

/** Guards report at different moments, so surveys see one cause begin a little apart. */
const joinWithinMs = 150_000;

const findNew = (unsent: readonly AlertMember[], nowMs: number): Group<AlertMember>[] => {
  const candidates = unsent.filter(({ tracked }) => getDueMs(tracked) <= nowMs + joinWithinMs);
  const due = groupBy(candidates, getCause).filter((members) =>
    members.some(({ tracked }) => getDueMs(tracked) <= nowMs),
  );
  // So many at once have a common cause that Baton cannot see.
  return groupBy(due, ([{ problem }]) => problem.code).flatMap((groups) =>
    groups.length < minGroupSize ? groups : groupBy(groups.flat(), () => null),
  );
};

const isRepeatDue = ({ tracked: { code, sent } }: AlertMember, nowMs: number): boolean =>
  sent !== undefined && nowMs - sent.atMs >= (problemKinds[code].alert?.repeatMs ?? Infinity);

/** The pages come first. */
export const findDueAlerts = (
  members: readonly AlertMember[],
  { nowMs, ...told }: Told & { readonly nowMs: number },
): Group<AlertMember>[] => {
  const seen = members.filter(({ problem }) => !problem.isRecalled);
  const unsent = seen.filter(
    (member) => !member.tracked.sent && !isCovered(member, told) && !isBrief(member),
  );
  const down = seen.filter(({ problem }) => downCodes.includes(problem.code));
  const added = findNew(unsent, nowMs).flatMap((group) =>
    groupBy(dropSymptoms(group, down), () => null),
  );
  const repeats = groupBy(seen, ({ tracked }) => tracked.sent?.page).filter((group) =>
    group.some((member) => isRepeatDue(member, nowMs)),
  );
  const rank = ([{ problem }]: Group<AlertMember>): number =>
    problem.severity === 'critical' ? 0 : 1;
  return [...added, ...repeats].toSorted((a, b) => rank(a) - rank(b));
};

export interface OpenProblem {
  readonly validator: string;
  readonly tracked: TrackedProblem;
}

/** An alert is resolved with the last of its problems. */
export const findEndedAlerts = (
  before: readonly OpenProblem[],
  after: readonly OpenProblem[],
): Group<OpenProblem>[] => {
  const getPage = ({ tracked }: OpenProblem): string | undefined => tracked.sent?.page;
  const open = new Set(after.map(getPage));
  const ended = before.filter((member) => member.tracked.sent && !open.has(getPage(member)));
  return groupBy(ended, getPage);
};
