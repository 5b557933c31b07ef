import { findMember, isAffected, type Incident } from '../failover/fencing/incident.ts';
import { problemKinds } from '../problems/kinds.ts';
import { getDueMs } from '../problems/obstacles/obstacle.ts';
import type { Problem } from '../problems/problem.ts';
import type { ValidatorSnapshot } from '../problems/snapshot.ts';
import type { TrackedProblem } from '../problems/survey-notes.ts';
import { minGroupSize } from '../view/fleet.ts';
import type { ValidatorStatus } from '../view/status.ts';
import { getOngoingOutage } from '../watch/outage.ts';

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

export type Group<Member> = readonly [Member, ...Member[]];

export const groupBy = <Member>(
  all: readonly Member[],
  getKey: (member: Member) => unknown,
): Group<Member>[] => [...Map.groupBy(all, getKey).values()] as [Member, ...Member[]][];

/** Validators that share a machine may each have a name of their own for it. */
const findMachine = ({ snapshot, problem }: AlertMember): string | undefined =>
  snapshot.config?.nodes.find(({ name }) => name === problem.node)?.id;

/** Watch has seen the cause first, and its page is open. */
const isInhibited = (member: AlertMember, lostMachines: readonly Incident[]): boolean => {
  const { validator, lease, reports, outage } = member.snapshot;
  const { code } = member.problem;
  const paged = lostMachines.filter(({ isPaged }) => isPaged);
  if (code === 'GuardSilent') {
    return paged.some(({ members }) => members.some(({ node }) => node === findMachine(member)));
  }
  if (code === 'Down' && getOngoingOutage(outage)?.pagedAs === 'failing') return true;
  if (code !== 'Down' && code !== 'Stuck') return false;
  return paged.some((incident) => {
    const lost = findMember(incident, validator);
    return lost !== undefined && isAffected(lost, { lease, report: reports[lost.node] });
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
  { lostMachines, nowMs }: { readonly lostMachines: readonly Incident[]; readonly nowMs: number },
): Group<AlertMember>[] => {
  const seen = members.filter(({ problem }) => !problem.isRecalled);
  const unsent = seen.filter(
    (member) => !member.tracked.sent && !isInhibited(member, lostMachines),
  );
  const repeats = groupBy(seen, ({ tracked }) => tracked.sent?.page).filter((group) =>
    group.some((member) => isRepeatDue(member, nowMs)),
  );
  const rank = ([{ problem }]: Group<AlertMember>): number =>
    problem.severity === 'critical' ? 0 : 1;
  return [...findNew(unsent, nowMs), ...repeats].toSorted((a, b) => rank(a) - rank(b));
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
