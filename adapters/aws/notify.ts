import { PublishCommand, type SNSClient } from '@aws-sdk/client-sns';
import { logFailure } from '../os/failure-log.ts';
import type { Notice } from '../../core/approvals/notice.ts';
import { toPrintable, toOneLine } from '../../core/safety/text.ts';
import { withSignal } from './signal.ts';

const maxSubjectLength = 100;

/** Subscribers route a notice by these attributes, never by parsing its text. */
const toMessageAttributes = ({
  kind,
  validator,
  execution,
  test,
  page,
  over,
}: Notice): Record<string, { DataType: 'String'; StringValue: string }> =>
  Object.fromEntries(
    Object.entries({ kind, validator, execution, test, page, over }).flatMap(([name, value]) =>
      value === undefined
        ? []
        : [[name, { DataType: 'String' as const, StringValue: String(value) }]],
    ),
  );

/**
 * Publishes notices to operators. A failure never interrupts the caller's work: `send` returns
 * whether the notice was published.
 */
export class Notify {
  readonly #client: SNSClient;
  readonly #topic: string;

  constructor(options: { client: SNSClient; topic: string }) {
    this.#client = options.client;
    this.#topic = options.topic;
  }

  async send(notice: Notice, signal?: AbortSignal): Promise<boolean> {
    try {
      await this.#client.send(
        new PublishCommand({
          TopicArn: this.#topic,
          Subject: toOneLine(notice.subject).slice(0, maxSubjectLength),
          Message: toPrintable(notice.message),
          MessageAttributes: toMessageAttributes(notice),
        }),
        withSignal(signal),
      );
      return true;
    } catch (error) {
      logFailure(`Publishing a notice of kind ${notice.kind}`, error);
      return false;
    }
  }
}
