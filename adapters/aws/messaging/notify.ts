import { PublishCommand, type SNSClient } from '@aws-sdk/client-sns';
import { formatRunbookLine } from '../../../core/approvals/runbook.ts';
import { logFailure } from '../../os/failure-log.ts';
import { getNoticeAttributes, type Notice } from '../../../core/approvals/notice.ts';
import { toPrintable, toOneLine } from '../../../core/safety/text.ts';
import { withSignal } from '../signal.ts';
import type { TopicPace } from './pace.ts';

const maxSubjectLength = 100;

const toMessageAttributes = (
  notice: Notice,
): Record<string, { DataType: 'String'; StringValue: string }> =>
  Object.fromEntries(
    Object.entries(getNoticeAttributes(notice)).map(([name, StringValue]) => [
      name,
      { DataType: 'String', StringValue },
    ]),
  );

/**
 * Publishes notices to operators. A failure never interrupts the caller's work: `send` returns
 * whether the notice was published.
 */
export class Notify {
  readonly #client: SNSClient;
  readonly #topic: string;
  readonly #runbooksUrl: string | undefined;
  readonly #pace: TopicPace | undefined;

  /** @param options.pace a command, which sends a single message, has none. */
  constructor(options: {
    client: SNSClient;
    topic: string;
    runbooksUrl?: string;
    pace?: TopicPace;
  }) {
    this.#pace = options.pace;
    this.#client = options.client;
    this.#topic = options.topic;
    this.#runbooksUrl = options.runbooksUrl;
  }

  /** Like `send`, but rejects with the error of SNS. */
  async publish(notice: Notice, signal?: AbortSignal): Promise<void> {
    const { message, runbook } = notice;
    const lines = runbook ? [message, formatRunbookLine(runbook, this.#runbooksUrl)] : [message];
    await this.#pace?.awaitTurn(notice, signal);
    await this.#client.send(
      new PublishCommand({
        TopicArn: this.#topic,
        Subject: toOneLine(notice.subject).slice(0, maxSubjectLength),
        Message: toPrintable(lines.join('\n')),
        MessageAttributes: toMessageAttributes(notice),
      }),
      withSignal(signal),
    );
  }

  async send(notice: Notice, signal?: AbortSignal): Promise<boolean> {
    try {
      await this.publish(notice, signal);
      return true;
    } catch (error) {
      logFailure(`Publishing a notice of kind ${notice.kind}`, error);
      return false;
    }
  }
}
