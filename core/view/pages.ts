import { hashOf } from '../canonical.ts';
import type { SurveyNote } from '../fleet/survey-notes.ts';
import type { Notice } from '../approvals/notice.ts';
import { commonCause, fewestInCommon } from './fleet.ts';
import { type Concern, type Remark, runbookOf } from './remarks.ts';
import type { ValidatorStatus } from './status.ts';
import { listOf } from './words.ts';

/** Each problem of each validator pages once, and closes its page when it is over. */

type Problems = SurveyNote['problems'];

/** These page at the second survey that finds them; a silent guard at the third. */
const pagesAfterMs: Partial<Record<Concern, number>> = {
  down: 45_000,
  stuck: 45_000,
  unreadable: 45_000,
  'in distress': 45_000,
  'missing a guard': 105_000,
};

/** A page closes only when the validator signs and nothing hides the problem. */
export const problemsOf = (status: ValidatorStatus, before: Problems, nowMs: number): Problems => {
  const isClear = status.health === 'healthy' && !status.paused;
  const problems = Object.fromEntries(
    Object.entries(before).filter(([, { page }]) => page !== undefined && !isClear),
  );
  for (const { concern } of status.paused ? [] : status.remarks) {
    if (concern in pagesAfterMs) problems[concern] = before[concern] ?? { sinceMs: nowMs };
  }
  return problems;
};

export interface Pageable {
  readonly status: ValidatorStatus;
  readonly problems: Problems;
}

export interface DuePage {
  readonly concern: Concern;
  readonly members: readonly Pageable[];
  readonly notice: Notice & { readonly page: string };
}

/** What a page says of one validator. */
export const pageText = (
  { headline, outage }: ValidatorStatus,
  { text, command, concern }: Remark,
): string =>
  [
    headline,
    outage,
    text,
    command && `Next: ${command}`,
    `Runbook: docs/runbooks/${runbookOf[concern]}.md`,
  ]
    .filter(Boolean)
    .join('\n');

const pageOf = (
  members: readonly Pageable[],
  { status, problems }: Pageable,
  remark: Remark,
): DuePage => {
  const { validator, chain } = status;
  const { concern } = remark;
  // A page that is sent again after a lost note has the same name.
  const page = hashOf([validator, concern, problems[concern]?.sinceMs]).slice(0, 32);
  const message = pageText(status, remark);
  if (members.length === 1) {
    return {
      concern,
      members,
      notice: {
        kind: 'trouble',
        page,
        validator,
        subject: `Baton: ${validator} is ${concern}`,
        message,
      },
    };
  }
  const title = commonCause(members.length, chain, concern);
  const names = listOf(members.map((one) => one.status.validator));
  return {
    concern,
    members,
    notice: {
      kind: 'trouble',
      page,
      subject: `Baton: ${title}`,
      message: `${title}: ${names}.\nAll of them: baton status\n${message}`,
    },
  };
};

export const duePages = (all: readonly Pageable[], nowMs: number): DuePage[] => {
  const due = all.flatMap((one) =>
    Object.entries(one.problems).flatMap(([concern, { sinceMs, page }]) => {
      const remark = one.status.remarks.find((found) => found.concern === concern);
      const isDue =
        remark &&
        page === undefined &&
        nowMs - sinceMs >= (pagesAfterMs[remark.concern] ?? Infinity);
      return isDue ? [{ ...one, remark }] : [];
    }),
  );
  const groups = Map.groupBy(due, ({ status, remark }) => `${status.chain} ${remark.concern}`);
  return [...groups.values()].flatMap((members) =>
    members.length < fewestInCommon
      ? members.map((one) => pageOf([one], one, one.remark))
      : members.slice(0, 1).map((first) => pageOf(members, first, first.remark)),
  );
};
