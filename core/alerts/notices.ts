import type { Notice } from '../approvals/notice.ts';
import { hashJson } from '../canonical.ts';
import { formatDuration, formatList } from '../format.ts';
import { dayMs, formatUtc } from '../safety/time.ts';
import { describeObstacle } from '../problems/obstacles/describe.ts';
import { getDueMs, type TrackedObstacle } from '../problems/obstacles/obstacle.ts';

/** One notice for each cause, however many validators share it. It repeats daily until it resolves. */

export interface Affected {
  readonly validator: string;
  /** From `networkLabel`. Unknown for a validator that has been retired. */
  readonly network: string | undefined;
  readonly obstacle: TrackedObstacle;
}

type Members = readonly [Affected, ...Affected[]];

export interface ObstacleNotice {
  readonly members: Members;
  readonly notice: Notice & { readonly page: string };
}

/** Guards report at different moments, so surveys see one cause begin a little apart. */
const joinWithinMs = 150_000;
const maxParagraphs = 20;

const groupBy = (all: readonly Affected[], getKey: (member: Affected) => unknown): Members[] =>
  [...Map.groupBy(all, getKey).values()] as [Affected, ...Affected[]][];

const listValidators = (members: Members): string[] => [
  ...new Set(members.map(({ validator }) => validator)),
];

const formatWho = (members: Members): string => {
  const { length } = listValidators(members);
  return length === 1 ? members[0].validator : `${length} validators`;
};

const address = (members: Members): Omit<ObstacleNotice['notice'], 'subject' | 'message'> => {
  const [{ validator, network, obstacle }] = members;
  const { code, node = '', sinceMs, sent } = obstacle;
  const validators = listValidators(members);
  const isOneChain = network !== undefined && members.every((other) => other.network === network);
  return {
    kind: 'trouble',
    cause: code,
    severity: code === 'CustodyKeyDeleted' ? 'critical' : 'warning',
    // Deterministic, so that a notice that is resent after a lost note has the same key.
    page: sent?.page ?? hashJson([validator, code, node, sinceMs]).slice(0, 32),
    ...(validators.length === 1 && { validator }),
    ...(isOneChain && { scope: { chain: network, validators } }),
  };
};

const formatParagraph = (members: Members): string => {
  const validators = listValidators(members);
  const [{ validator, obstacle }] = members;
  const { text, command } = describeObstacle(
    validators.length === 1 ? validator : 'VALIDATOR',
    obstacle,
  );
  return `${formatList(validators)} ${text}\nNext: ${command}`;
};

const buildNotice = (members: Members): ObstacleNotice => {
  const describe = ({ validator, obstacle }: Affected) => describeObstacle(validator, obstacle);
  const { summary, runbook } = describe(members[0]);
  const paragraphs = groupBy(members, (member) => describe(member).text).map(formatParagraph);
  const sinceMs = Math.min(...members.map(({ obstacle }) => obstacle.sinceMs));
  const message = [
    ...paragraphs.slice(0, maxParagraphs),
    ...(members.length > 1 ? ['All of them: baton status'] : []),
    `Seen since ${formatUtc(sinceMs)}. Baton repeats this daily until it is resolved.`,
  ].join('\n');
  const subject = `Baton: ${formatWho(members)} ${summary}`;
  return { members, notice: { ...address(members), subject, message, runbook } };
};

/** @param seen the obstacles that this survey has confirmed. */
export const findDueNotices = (seen: readonly Affected[], nowMs: number): ObstacleNotice[] => {
  const candidates = seen.filter(
    ({ obstacle }) => obstacle.sent || getDueMs(obstacle) <= nowMs + joinWithinMs,
  );
  const isDue = ({ obstacle }: Affected): boolean =>
    (obstacle.sent ? obstacle.sent.atMs + dayMs : getDueMs(obstacle)) <= nowMs;
  return groupBy(candidates, ({ obstacle }) => obstacle.sent?.page ?? obstacle.code)
    .filter((members) => members.some(isDue))
    .map(buildNotice);
};

const buildResolution = (members: Members, nowMs: number): ObstacleNotice => {
  const [{ validator, obstacle }] = members;
  const { cause } = describeObstacle(validator, obstacle);
  const { scope, ...rest } = address(members);
  const notice = {
    ...rest,
    // Other validators of a shared notice may have recovered earlier.
    ...(scope && { scope: obstacle.sent?.isShared ? { chain: scope.chain } : scope }),
    over: true,
    subject: `Baton: resolved for ${formatWho(members)}: ${cause}`,
    message: `Resolved for ${formatList(listValidators(members))} after ${formatDuration(nowMs - obstacle.sinceMs)}: ${cause}.`,
  };
  return { members, notice };
};

/** A shared notice is resolved with the last of its obstacles. */
export const findResolutions = (
  { before, after }: { readonly before: readonly Affected[]; readonly after: readonly Affected[] },
  nowMs: number,
): ObstacleNotice[] => {
  const getPage = ({ obstacle }: Affected): string | undefined => obstacle.sent?.page;
  const open = new Set(after.map(getPage));
  const ended = before.filter((member) => member.obstacle.sent && !open.has(getPage(member)));
  return groupBy(ended, getPage).map((members) => buildResolution(members, nowMs));
};
