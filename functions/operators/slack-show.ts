import type { SlackMessageAt } from '../../core/config/slack-names.ts';
import { isOpen, slackMessageOf } from '../../core/slack/message.ts';
import type { Deps } from '../middleware/deps.ts';

/** Edits messages into what their record says now. */

type ShowDeps = Pick<Deps, 'clock' | 'approvals' | 'slack' | 'stateMachine'>;

/** So often somebody may answer while we edit. */
const maxRounds = 4;

export interface Edited {
  /** Slack took every edit. */
  readonly taken: boolean;
  /** An answer could still count. */
  readonly open: boolean;
}

/**
 * Whoever edits looks at the record again afterwards: of two edits that overtake each other, the
 * one that lands last is followed by the newest. Undefined when there is no such record.
 */
export const show = async (
  of: {
    readonly approval: string;
    readonly at: readonly SlackMessageAt[];
    readonly over?: boolean;
    readonly standing?: string | undefined;
  },
  deps: ShowDeps,
  signal: AbortSignal,
): Promise<Edited | undefined> => {
  let edited: Edited | undefined;
  let shownVersion = 0;
  for (let round = 0; round < maxRounds; round += 1) {
    const record = await deps.approvals.shown(of.approval, signal);
    if (record === undefined || record.version === shownVersion) return edited;
    const shown = {
      nowMs: deps.clock.epochMs(),
      link: linkOf(deps.stateMachine, record.execution),
      over: of.over === true,
      standing: of.standing,
    };
    const message = slackMessageOf(record, shown);
    const taken = await Promise.all(of.at.map((at) => deps.slack.update(at, message, signal)));
    shownVersion = record.version;
    edited = { taken: !taken.includes(false), open: isOpen(record, shown) };
  }
  return edited;
};

const hosts: Readonly<Record<string, string>> = {
  'aws-cn': 'console.amazonaws.cn',
  'aws-us-gov': 'console.amazonaws-us-gov.com',
};

/** @param stateMachine its ARN: the partition and Region in it say which console. */
export const linkOf = (stateMachine: string, execution: string): string => {
  const [, partition = '', , region = ''] = stateMachine.split(':');
  const arn = `${stateMachine.replace(':stateMachine:', ':execution:')}:${execution}`;
  return `https://${region}.${hosts[partition] ?? 'console.aws.amazon.com'}/states/home?region=${region}#/v2/executions/details/${arn}`;
};
