import { hashJson } from '../canonical.ts';
import type { SurveyNote } from '../problems/survey-notes.ts';
import type { Notice } from '../approvals/notice.ts';
import { outageStages } from '../watch/outage.ts';
import { commonCause, minGroupSize } from '../view/fleet.ts';
import { type Concern, type StatusFinding, runbookByConcern } from '../problems/findings.ts';
import type { ValidatorStatus } from '../view/status.ts';
import { formatList } from '../format.ts';

/** Each problem of a validator pages once, and the page is resolved when the problem is over. */

type Problems = SurveyNote['problems'];

/** These page at the second survey that finds them. A silent guard pages at the third. */
const pagesAfterMs: Partial<Record<Concern, number>> = {
  down: 45_000,
  'kept down': 45_000,
  stuck: 45_000,
  unreadable: 45_000,
  'in distress': 45_000,
  'missing a companion service': 45_000,
  'affected by a faulty companion service': 45_000,
  'missing a guard': 105_000,
};

/** A page is resolved only when the validator signs or has no duties, and no pause hides the problem. */
export const updateProblems = (
  status: ValidatorStatus,
  before: Problems,
  nowMs: number,
): Problems => {
  const isSigning = status.health === 'healthy' || status.health === 'inactive';
  const isMuted = (concern: string): boolean => status.paused && concern !== 'kept down';
  const problems = Object.fromEntries(
    Object.entries(before).filter(
      ([concern, { page }]) => page !== undefined && (!isSigning || isMuted(concern)),
    ),
  );
  for (const { concern } of status.remarks) {
    if (isMuted(concern)) continue;
    if (concern in pagesAfterMs) problems[concern] = before[concern] ?? { sinceMs: nowMs };
  }
  return problems;
};

/** A problem that outlasts its outage leaves that incident, and later pages by itself. */
export const leaveEndedOutage = (
  problems: Problems,
  { health }: ValidatorStatus,
  ongoingPage: string | undefined,
): Problems => {
  const isOver = (page: string | undefined): boolean =>
    health === 'healthy' || health === 'inactive' || (ongoingPage ?? page) !== page;
  return Object.fromEntries(
    Object.entries(problems).filter(([, { page, outage }]) => !outage || !isOver(page)),
  );
};

export interface Pageable {
  readonly status: ValidatorStatus;
  readonly problems: Problems;
  /** From `networkLabel`. Absent if the configuration cannot be read. */
  readonly network?: string | undefined;
  /** The incident of its outage, while it does not sign. */
  readonly outage?: { readonly page: string; readonly isDenied: boolean } | undefined;
}

export interface DuePage {
  readonly concern: Concern;
  readonly members: readonly Pageable[];
  readonly notice: Notice & { readonly page: string };
}

const formatPage = (
  { headline, outage }: ValidatorStatus,
  { text, command }: StatusFinding,
): string => [headline, outage, text, command && `Next: ${command}`].filter(Boolean).join('\n');

const downConcerns: readonly Concern[] = ['down', 'kept down', 'stuck'];
/** These come with a dead node. Distress may mean a second signer, so it always pages by itself. */
const sideEffects: readonly Concern[] = [
  'missing a guard',
  'missing a companion service',
  'affected by a faulty companion service',
];

/**
 * After a denial, operators know that the validator stays down, so its incident does not escalate:
 * a pager merges this notice into the request's alert. If the request had an alert of its own, the
 * denial has closed that, and this notice opens the incident.
 */
const joinOutage = ({ status, outage }: Pageable, concern: Concern): Partial<Notice> => {
  const isDown = status.remarks.some((finding) => downConcerns.includes(finding.concern));
  if (!outage || !isDown || ![...downConcerns, ...sideEffects].includes(concern)) return {};
  const isKnown = outage.isDenied && concern !== 'kept down';
  return { page: outage.page, stage: isKnown ? outageStages.approval : outageStages.failing };
};

const buildPage = (
  members: readonly Pageable[],
  first: Pageable,
  finding: StatusFinding,
): DuePage => {
  const { status, problems, network } = first;
  const { validator } = status;
  const validators = members.map((member) => member.status.validator);
  const scope = network !== undefined && { scope: { chain: network, validators } };
  const { concern } = finding;
  // Deterministic, so that a page that is resent after a lost note has the same key.
  const page = hashJson([validator, concern, problems[concern]?.sinceMs]).slice(0, 32);
  const message = formatPage(status, finding);
  const runbook = runbookByConcern[concern];
  if (members.length === 1) {
    return {
      concern,
      members,
      notice: {
        kind: 'trouble',
        page,
        validator,
        ...scope,
        ...joinOutage(first, concern),
        subject: `Baton: ${validator}${network === undefined ? '' : ` on ${network}`} is ${concern}`,
        message,
        runbook,
      },
    };
  }
  const title = commonCause(members.length, network ?? status.chain, concern);
  const names = formatList(validators);
  return {
    concern,
    members,
    notice: {
      kind: 'trouble',
      page,
      ...scope,
      subject: `Baton: ${title}`,
      message: `${title}: ${names}.\nAll of them: baton status\n${message}`,
      runbook,
    },
  };
};

export const findDuePages = (all: readonly Pageable[], nowMs: number): DuePage[] => {
  const due = all.flatMap((member) =>
    Object.entries(member.problems).flatMap(([concern, { sinceMs, page }]) => {
      const finding = member.status.remarks.find((other) => other.concern === concern);
      const isDue =
        finding &&
        page === undefined &&
        nowMs - sinceMs >= (pagesAfterMs[finding.concern] ?? Infinity);
      return isDue ? [{ ...member, remark: finding }] : [];
    }),
  );
  const groups = Map.groupBy(
    due,
    ({ status, network, remark: finding }) => `${network ?? status.chain} ${finding.concern}`,
  );
  return [...groups.values()].flatMap((members) =>
    members.length < minGroupSize
      ? members.map((member) => buildPage([member], member, member.remark))
      : members.slice(0, 1).map((first) => buildPage(members, first, first.remark)),
  );
};
