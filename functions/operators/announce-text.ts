import type { Execution, WorkflowEvent } from '../../adapters/aws/workflow.ts';
import { findEvidenceKind } from '../../core/failover/history.ts';
import { formatDuration } from '../../core/format.ts';
import {
  escapeSlackText,
  markdownText,
  plainText,
  section,
  type SlackMessage,
} from '../../core/slack/message.ts';
import { downtimeLabel } from '../../core/view/downtime.ts';
import { signerLabel, findEnding } from '../../core/view/signing-status.ts';

/** Builds the Slack thread replies: notices, alarm summaries, and the result of a failover. */

const maxHeaderLength = 150;
const maxTextLength = 3_000;

const buildMessage = (
  header: string,
  text: string,
  lines: readonly string[],
  footer: string | undefined,
): SlackMessage => ({
  text: escapeSlackText(header, maxHeaderLength),
  blocks: [
    { type: 'header', text: plainText(header, maxHeaderLength) },
    ...(text.trim() === ''
      ? []
      : [{ type: 'section' as const, text: plainText(text, maxTextLength) }]),
    ...(lines.length === 0 ? [] : [section(lines.join('\n'))]),
    ...(footer === undefined
      ? []
      : [{ type: 'context' as const, elements: [markdownText(footer)] }]),
  ],
});

const formatLink = (execution: string, link: string): string =>
  `<${link}|${escapeSlackText(execution, 100)}>`;

export interface NoticeContent {
  readonly subject: string;
  readonly text: string;
  readonly execution?: { readonly name: string; readonly link: string };
}

export const buildNoticeMessage = ({ subject, text, execution }: NoticeContent): SlackMessage =>
  buildMessage(subject, text, [], execution && formatLink(execution.name, execution.link));

/** Slack takes 50 blocks. */
const maxParagraphs = 45;

/** Several alerts in one message, each in a section of its own. */
export const buildDigestMessage = ({ subject, text }: NoticeContent): SlackMessage => {
  const paragraphs = text.split('\n\n').filter((paragraph) => paragraph.trim() !== '');
  const sections = [
    ...paragraphs.slice(0, maxParagraphs),
    paragraphs.slice(maxParagraphs).join(' '),
  ]
    .filter((paragraph) => paragraph !== '')
    .map((paragraph) => ({ type: 'section' as const, text: plainText(paragraph, maxTextLength) }));
  const message = buildNoticeMessage({ subject, text: '' });
  return { ...message, blocks: [...message.blocks, ...sections] };
};

export interface EndedExecution {
  readonly validator: string;
  readonly execution: { readonly name: string; readonly link: string };
  readonly found: Execution;
  readonly events: readonly WorkflowEvent[];
}

/** Shows who signs now, what proved the fence, the downtime, and which command to run next. */
export const buildEndMessage = ({
  validator,
  execution,
  found,
  events,
}: EndedExecution): SlackMessage => {
  const { what, who, next, downMs } = findEnding(found, events);
  const evidence = findEvidenceKind(events);
  const statusCommand = `baton status ${validator}`;
  const line = (name: string, value: string): string => `*${name}* ${escapeSlackText(value, 500)}`;
  const isDone = found.status === 'SUCCEEDED';
  const unmoved = events.find(({ state }) => state === 'Cancelled' || state === 'Withdrawn');
  const done = unmoved?.state?.toLowerCase() ?? 'failed over';
  return buildMessage(
    `${validator}: ${isDone ? done : `${found.status} ${found.error ?? ''}`.trim()}`,
    what,
    [
      line(signerLabel, who ?? `ask: ${statusCommand}`),
      line(
        'What proved the fence',
        evidence ?? (isDone && !unmoved ? 'not in its history' : 'nothing'),
      ),
      ...(downMs === undefined ? [] : [line(downtimeLabel, formatDuration(downMs))]),
      line('Next', next ?? statusCommand),
    ],
    formatLink(execution.name, execution.link),
  );
};
