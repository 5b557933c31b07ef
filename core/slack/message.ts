import type {
  ActionsBlock,
  Button,
  ConfirmationDialog,
  KnownBlock,
  MrkdwnElement,
  PlainTextElement,
  SectionBlock,
} from '@slack/types';
import {
  getDecisionCommands,
  planPrefixLength,
  isPending,
  isWithdrawn,
  withdrawalReasons,
} from '../approvals/decision.ts';
import { pluralize } from '../format.ts';
import { describeMissingApprovals } from '../approvals/missing.ts';
import { utcTimestampPattern } from '../approvals/timestamps.ts';
import {
  getPrincipalName,
  isSelfApproval,
  type Decision,
  type DisplayRecord,
} from '../safety/approval.ts';
import type { EvidenceKind } from '../safety/evidence.ts';
import { toOneLine } from '../safety/text.ts';
import { formatUtc } from '../safety/time.ts';
import { falseAttestationWarning } from '../watch/still-signing.ts';
import { approveAction, attestAction, encodeButtonValue, denyAction } from './request.ts';

/**
 * The Slack message for an approval or attestation request. It is a pure function of the record in
 * every state, so editing the message cannot lose anything.
 */

const maxTextLength = 3_000;
const maxHeaderLength = 150;
const maxConfirmLength = 300;
/** A quorum is at most ten, plus one denial. */
const maxDecisionsShown = 11;

const entities: Readonly<Record<string, string>> = { '&': '&amp;', '<': '&lt;', '>': '&gt;' };

/**
 * Escapes untrusted text as one line of at most `maxLength` characters. It cannot start Slack
 * markup or forge one of Baton's lines.
 */
export const escapeSlackText = (text: string, maxLength: number): string => {
  const letters = [...toOneLine(text).replaceAll(/\s+/g, ' ')].map(
    (letter) => entities[letter] ?? letter,
  );
  let result = '';
  for (const letter of letters) {
    if (result.length + letter.length >= maxLength) return `${result}…`;
    result += letter;
  }
  return result;
};

/** Slack shows this in each reader's time zone, and falls back to UTC. */
export const formatSlackDate = (atMs: number): string =>
  `<!date^${Math.floor(atMs / 1_000)}^{date_short_pretty} {time_secs}|${formatUtc(atMs)}>`;

const withLocalTimes = (text: string): string =>
  text.replaceAll(utcTimestampPattern, (utc) => `${utc} (${formatSlackDate(Date.parse(utc))})`);

const evidenceLabels = {
  relinquished: 'the guard gave up its term',
  stopped: 'stopped by command',
  'powered-off': 'power cut',
  lapsed: 'lease ran out',
  attested: 'a person',
};
const formatEvidence = (accepts: readonly EvidenceKind[]): string =>
  accepts.map((kind) => `${kind} (${evidenceLabels[kind]})`).join(', ');

const effects = {
  approval:
    'Baton fences the current holder. Once it has proof that the holder cannot sign, the other node gets the key and signs in a new term. ' +
    'In between nobody signs.',
  attestation:
    'Baton takes your statement as proof. The other node then gets the key and signs in a new term. Until then nobody signs.',
};
const batchEffect =
  'Baton makes every move of this list, and no other, without asking again. For each one it fences the holder, ' +
  'and gives the key to the listed node once it has proof that the holder cannot sign. In between that validator does not sign.';
const batchRisk =
  'A validator stays down until Baton has a proof that its policy accepts. Without proof, its key is not released. First make sure that no other machine has these keys.';
const risks = {
  approval:
    'The validator stays down until Baton has one of these proofs. Without proof, no key is released. First make sure that no other machine has this key.',
  attestation: `${falseAttestationWarning} Attest only what you did and checked yourself.`,
};

/** No formatting or emoji, so that a reason cannot pose as anything else. */
export const plainText = (text: string, maxLength: number): PlainTextElement => ({
  type: 'plain_text',
  text: escapeSlackText(text, maxLength),
  emoji: false,
});
/** `verbatim` keeps Slack from turning untrusted text into links or mentions. */
export const markdownText = (text: string): MrkdwnElement => ({
  type: 'mrkdwn',
  text,
  verbatim: true,
});
/** Baton's own text with markup. The caller must escape any untrusted parts. */
export const section = (text: string): SectionBlock => ({
  type: 'section',
  text: markdownText(text),
});

export interface SlackMessage {
  /** The fallback for notifications and for clients that show no blocks. */
  readonly text: string;
  readonly blocks: readonly KnownBlock[];
}

const labels = {
  approval: { yes: 'Approved', asked: 'Approve or deny', have: 'approved' },
  attestation: { yes: 'Attested', asked: 'Attestation needed', have: 'attested' },
};

const formatDecision =
  ({ purpose, requester }: DisplayRecord) =>
  ({ by, answer, atMs }: Decision): string => {
    const { yes, have } = labels[purpose];
    const agreed = isSelfApproval({ by, answer }, requester) ? `Self-${have}` : yes;
    return `${answer === 'approve' ? agreed : 'Denied'} by ${escapeSlackText(getPrincipalName(by), 100)}, ${formatSlackDate(atMs)}`;
  };

const formatSubject = ({ validator, batch }: DisplayRecord): string =>
  batch ? `a list of ${pluralize(batch.moves, 'move')}` : validator;

const buildConfirmDialog = (record: DisplayRecord, action: string): ConfirmationDialog => ({
  title: plainText(`${action} ${formatSubject(record)}?`, 100),
  text: plainText(
    `Plan ${record.planHash.slice(0, planPrefixLength)}. ${record.sentence}`,
    maxConfirmLength,
  ),
  confirm: plainText(action, 30),
  deny: plainText('Cancel', 30),
});

type ButtonFields = Omit<Button, 'type' | 'value'>;

/** Attest needs no confirmation, because it opens a dialog. */
const buildButtons = (record: DisplayRecord): ActionsBlock => {
  const value = encodeButtonValue(record);
  const button = (fields: ButtonFields): Button => ({ type: 'button', ...fields, value });
  const yes: ButtonFields =
    record.purpose === 'approval'
      ? {
          action_id: approveAction,
          style: 'primary',
          text: plainText('Approve', 75),
          confirm: buildConfirmDialog(record, 'Approve'),
        }
      : { action_id: attestAction, style: 'primary', text: plainText('Attest…', 75) };
  return {
    type: 'actions',
    elements: [
      button(yes),
      button({
        action_id: denyAction,
        style: 'danger',
        text: plainText('Deny', 75),
        confirm: buildConfirmDialog(record, 'Deny'),
      }),
    ],
  };
};

export interface MessageContext {
  /** A pending record counts as expired after its deadline. */
  readonly nowMs: number;
  /** The execution's URL, for operators who have access to it. */
  readonly link: string;
  /** True if the execution has ended, so nothing is pending even if the record says so. */
  readonly over?: boolean;
  /** Whether the validator signs and which node may, as core/view formats it. */
  readonly status?: string | undefined;
}

const formatHeader = (record: DisplayRecord, context: MessageContext): string => {
  if (isWithdrawn(record)) return `Withdrawn: ${formatSubject(record)}`;
  const isLate = context.nowMs >= record.expiresAtMs;
  const label = labels[record.purpose];
  const inTime = context.over === true ? 'Withdrawn' : label.asked;
  const headers = {
    pending: isLate ? 'Expired' : inTime,
    expired: 'Replaced by a newer question',
    approved: label.yes,
    denied: 'Denied',
  };
  return `${headers[record.state]}: ${formatSubject(record)}`;
};

const minuteMs = 60_000;
const formatTimeLeft = (leftMs: number): string =>
  leftMs < minuteMs ? 'in less than a minute' : `in about ${Math.floor(leftMs / minuteMs)} min`;

const buildPendingBlocks = (record: DisplayRecord, { nowMs }: MessageContext): KnownBlock[] => [
  section(`*What will happen* ${record.batch ? batchEffect : effects[record.purpose]}`),
  // The validators of a list may accept different evidence.
  ...(record.purpose === 'approval' && record.accepts && !record.batch
    ? [section(`*Accepted evidence* ${formatEvidence(record.accepts)}`)]
    : []),
  section(`*What can go wrong* ${record.batch ? batchRisk : risks[record.purpose]}`),
  section(
    `*Until* ${formatSlackDate(record.expiresAtMs)}, ${formatTimeLeft(record.expiresAtMs - nowMs)}`,
  ),
  buildButtons(record),
  section(
    `Or type \`${getDecisionCommands(record).yes}\`, or \`${getDecisionCommands(record).no}\`.`,
  ),
];

/** True while a decision could still count. */
export const isOpen = (
  record: DisplayRecord,
  { nowMs, over }: Pick<MessageContext, 'nowMs' | 'over'>,
): boolean => isPending(record, nowMs) && over !== true;

/** Builds the message for the record's current state. Every caller gets the same result. */
export const buildSlackMessage = (record: DisplayRecord, context: MessageContext): SlackMessage => {
  const open = isOpen(record, context);
  const header = formatHeader(record, context);
  // A denial would have closed the request, so every decision so far is an approval.
  const progress =
    open && record.quorum > 1
      ? [`${record.decisions.length} of ${record.quorum} have ${labels[record.purpose].have}`]
      : [];
  const lines = [
    ...progress,
    ...(open && record.batch && record.batch.policies.length > 1
      ? [escapeSlackText(describeMissingApprovals(record, record.batch.policies), 1_000)]
      : []),
    ...(isWithdrawn(record) ? [`${withdrawalReasons[record.purpose]}.`] : []),
    ...record.decisions.slice(-maxDecisionsShown).map(formatDecision(record)),
  ];
  const requestedBy = `Asked by ${escapeSlackText(getPrincipalName(record.requester), 100)}`;
  return {
    text: escapeSlackText(header, maxHeaderLength),
    blocks: [
      { type: 'header', text: plainText(header, maxHeaderLength) },
      ...(open && context.status
        ? [section(withLocalTimes(escapeSlackText(context.status, 1_000)))]
        : []),
      { type: 'section', text: plainText(record.sentence, maxTextLength) },
      ...(open ? buildPendingBlocks(record, context) : []),
      ...(lines.length === 0 ? [] : [section(lines.join('\n'))]),
      {
        type: 'context',
        elements: [
          markdownText(
            `${requestedBy} · plan \`${record.planHash.slice(0, planPrefixLength)}\` · <${context.link}|${escapeSlackText(record.execution, 100)}>`,
          ),
        ],
      },
    ],
  };
};
