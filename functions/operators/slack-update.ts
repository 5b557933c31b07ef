import type { SlackMessageRef } from '../../core/config/slack-names.ts';
import { isOpen, buildSlackMessage } from '../../core/slack/message.ts';
import type { Deps } from '../middleware/deps.ts';

/** Updates Slack messages to match the current approval record. */

type UpdateDeps = Pick<Deps, 'clock' | 'approvals' | 'slack' | 'stateMachine'>;

/** How many concurrent decisions are tolerated while the messages are being updated. */
const maxRounds = 4;

export interface UpdateResult {
  /** Slack accepted every edit. */
  readonly accepted: boolean;
  /** The request still accepts decisions. */
  readonly open: boolean;
}

/**
 * Re-reads the record after each edit, so that when two edits race, the one that lands last is
 * followed by the newest state. Returns undefined if the record does not exist.
 */
export const updateMessages = async (
  options: {
    readonly approval: string;
    readonly at: readonly SlackMessageRef[];
    readonly over?: boolean;
    readonly status?: string | undefined;
  },
  deps: UpdateDeps,
  signal: AbortSignal,
): Promise<UpdateResult | undefined> => {
  let edited: UpdateResult | undefined;
  let shownVersion = 0;
  for (let round = 0; round < maxRounds; round += 1) {
    const record = await deps.approvals.readForDisplay(options.approval, signal);
    if (record === undefined || record.version === shownVersion) return edited;
    const display = {
      nowMs: deps.clock.epochMs(),
      link: buildExecutionUrl(deps.stateMachine, record.execution),
      over: options.over === true,
      status: options.status,
    };
    const message = buildSlackMessage(record, display);
    const accepted = await Promise.all(
      options.at.map((at) => deps.slack.update(at, message, signal)),
    );
    shownVersion = record.version;
    edited = { accepted: !accepted.includes(false), open: isOpen(record, display) };
  }
  return edited;
};

const consoleHosts: Readonly<Record<string, string>> = {
  'aws-cn': 'console.amazonaws.cn',
  'aws-us-gov': 'console.amazonaws-us-gov.com',
};

/** @param stateMachine the state machine's ARN. Its partition and Region select the AWS console. */
export const buildExecutionUrl = (stateMachine: string, execution: string): string => {
  const [, partition = '', , region = ''] = stateMachine.split(':');
  const arn = `${stateMachine.replace(':stateMachine:', ':execution:')}:${execution}`;
  return `https://${region}.${consoleHosts[partition] ?? 'console.aws.amazon.com'}/states/home?region=${region}#/v2/executions/details/${arn}`;
};
