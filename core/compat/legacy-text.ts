import type { ClientInfo } from '../guard/client.ts';
import {
  type DistressCode,
  type DistressTrait,
  listDistressTraits,
} from '../guard/distress-codes.ts';
import { formatDistress, type Distress } from '../guard/distress.ts';
import type { GuardFacts } from '../guard/facts.ts';
import type { ApprovalRecord } from '../safety/approval.ts';
import { nodeId, type NodeId } from '../safety/ids.ts';
import type { DownKind, NodeReport } from '../safety/report.ts';

/**
 * The only module that recovers data from Baton's own messages. It reads what earlier releases
 * stored as text alone, and the items that cannot gain a field while those releases are supported.
 */

type Report = Pick<NodeReport, 'distress'> | undefined;

/** The code of a `Code: message` text, or null. */
const parseCode = (text: string): string | null => /^(\w+):/.exec(text)?.[1] ?? null;

export const parseDistressCode = (report: Report): string | null =>
  parseCode(report?.distress ?? '');

export const reportsDistress = (report: Report, code: DistressCode): boolean =>
  parseDistressCode(report) === code;

/** False while its unit is masked, because the guard has not said yet whether the client may start. */
export const reportsClientToStart = (report: Report): boolean =>
  /^ValidatorDown: (?!\S+ is masked\b)/.test(report?.distress ?? '');

/** What Verify has seen of the new holder, from the reason that the state Reassess gives. */
export const parseNewHolderFailure = (reason: string): 'reported' | 'silent' | null => {
  if (reason.endsWith('the new holder fell silent.')) return 'silent';
  return reason.includes('the new holder reported a failure') ? 'reported' : null;
};

export const hasDistressTrait = (report: Report, trait: DistressTrait): boolean =>
  typeof report?.distress === 'string' &&
  listDistressTraits(parseDistressCode(report)).includes(trait);

export const reportsNodeFault = (report: NonNullable<Report>): boolean =>
  report.distress !== null && !hasDistressTrait(report, 'faultless');

/** Whether an active-active member would keep its validator signing without the others. */
export const reportsWorkingMember = (report: NodeReport | undefined): boolean =>
  report?.signing === true && report.synced && !reportsNodeFault(report);

/** Before a hand-over, this code follows that of the key inventory. */
export const reportsCannotSign = (report: Report): boolean =>
  /^(\w+: )?CannotSign:/.test(report?.distress ?? '');

/** The nodes whose guards report that their active-active membership is void. */
export const findVoidNodes = (
  reports: Readonly<Record<NodeId, NodeReport | undefined>>,
): NodeId[] =>
  (Object.keys(reports) as NodeId[]).filter((node) =>
    reportsDistress(reports[node], 'TableReplaced'),
  );

/** Releases up to 0.4.0 write exactly this for the kind `dead`, and recognise nothing else. */
export const unitDead: Distress = {
  code: 'ValidatorDown',
  kind: 'dead',
  message: 'systemd cannot keep the node running.',
};
export const releasedUnitDead = formatDistress(unitDead);

const releasedCrashLoop = /^ValidatorDown: \S+ (has crashed( again)?,|keeps (crashing|restarting))/;
const releasedInterruption =
  /^ValidatorDown: \S+ (is inactive|is deactivating|was stopped|has crashed once)\b/;

/** For the guards of releases up to 0.4.0, which report no kind. */
export const parseDownKind = (distress: string): DownKind => {
  if (distress === releasedUnitDead) return 'dead';
  if (releasedCrashLoop.test(distress)) return 'crash-loop';
  return releasedInterruption.test(distress) ? 'interrupted' : 'other';
};

/** Between two crashes, an Ethereum standby's guard of release 0.5.0 reports only this. */
export const reportsFailedUnit = (report: Report): boolean =>
  /^ValidatorDown: \S+ is failed\./.test(report?.distress ?? '');

/**
 * The prefix of a `setting` that explains why the node cannot prove a stop. This has no field of
 * its own, because released CLIs reject unknown fields.
 */
export const noProofPrefix = 'No stop can be proven: ';

export const toStopSetting = ({
  cause,
  fix,
}: NonNullable<GuardFacts['stopObstacle']>): NonNullable<ClientInfo['setting']> => ({
  state: 'on',
  sentence: `${noProofPrefix}${cause}.`,
  fix: `On that machine, ${fix} (docs/operations/machines.md#containers-and-start-scripts).`,
});

/** Whether a client `setting` explains why the node cannot prove a stop. */
export const isStopObstacle = (setting: ClientInfo['setting']): boolean =>
  setting?.sentence.startsWith(noProofPrefix) === true;

/**
 * The name and the id of the node that an attestation is about, or nothing for an approval. The name
 * is only in the message, because IAM policies list the attributes of a request that roles may read.
 */
export const parseAttestedNode = ({
  node,
  sentence,
}: Pick<ApprovalRecord, 'node' | 'sentence'>): readonly string[] => {
  if (node === undefined) return [];
  const beforeId = sentence.slice(0, Math.max(0, sentence.indexOf(` (${node})`)));
  const name = /[a-z0-9-]+$/.exec(beforeId)?.[0];
  return name === undefined ? [node] : [name, node];
};

/** The code of the refusal or error that ended an attempt. Older items have it only in `what`. */
export const parseEndCode = ({
  code,
  what,
}: {
  readonly code?: string | null | undefined;
  readonly what: string;
}): string | null => (code === undefined ? parseCode(what) : code);

/** Whether a refusal says that this node did not answer Assess. Conclude's input cannot gain a field. */
export const reportsSilentNode = (refusal: string, name: string): boolean =>
  [`${name}: its guard is silent`, `${name} is not ready: its guard is silent`].some((words) =>
    refusal.includes(` ${words}`),
  );

/** The sealed key is missing or damaged. A rehearsal stores the reason of a refusal as text alone. */
export const reportsLostKey = (reason: string): boolean =>
  /^no key of \S+ is sealed|InvalidCiphertextException/.test(reason);

/** The validator whose move stopped a list. Release 0.3.0 names it only in the message. */
export const parseFailedMove = (end: {
  readonly failed?: string | undefined;
  readonly message: string;
}): string | undefined => end.failed ?? /The move of (\S+) /.exec(end.message)?.[1];

/** The words of a `next` that is a command line. Empty if it is advice in prose. */
export const parseCommand = (next: string): readonly string[] =>
  /^(baton|sudo) /.test(next) ? next.split(' ') : [];

/** The nodes in the message of an Assess that did not return `nodes` yet. */
export const parsePlanNodes = (message: string): { name: string; id: NodeId }[] => {
  const plan = /^Plan: .*?(?= Reason: |$)/s.exec(message)?.[0] ?? '';
  return [...plan.matchAll(/([a-z0-9-]+) \(([\w-]+)\)/g)].flatMap(([, name = '', text]) => {
    const id = nodeId.safeParse(text).data;
    return id ? [{ name, id }] : [];
  });
};

/** The parts of an execution's final message, for a history that lacks the output of Conclude. */
export const parseEnding = (
  message: string,
): { what: string; who: string | null; next: string | null } => {
  const [, what = message, who = null, next = null] =
    /^(.*) Who may sign now: (.*)\. Next: (.*) \(execution [\w.-]+\)$/s.exec(message) ?? [];
  return { what, who, next };
};

export const upgradeReasonPrefix = 'Upgrade with Baton';

/** An upgrade's list of moves is stored as a return, because earlier releases reject a new kind. */
export const isUpgradeList = (list: { readonly kind: string; readonly reason: string }): boolean =>
  list.kind === 'return' && list.reason.startsWith(upgradeReasonPrefix);
