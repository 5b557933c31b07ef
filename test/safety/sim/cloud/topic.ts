import { listOpenPages, type TopicMessage } from '../../../support/pages.ts';
import type { Input } from './clients.ts';
import { topic } from './lambda.ts';
import type { SimValidator } from '../node/validator.ts';
import { alertingEnds } from './workflow.ts';
import type { World } from '../world.ts';

export interface Published extends TopicMessage {
  readonly atMs: number;
}

type TopicHost = Pick<World, 'scheduler' | 'faults' | 'table' | 'log' | 'checkOutput' | 'checker'>;

/** Above this rate, SNS suspends an email subscription until somebody confirms it again. */
const maxPerSecond = 10;

/** SNS: what operators are notified of. */
export class SimTopic {
  readonly published: Published[] = [];
  readonly #world: TopicHost;
  #isSuspended = false;

  constructor(world: TopicHost) {
    this.#world = world;
  }

  publish(input: Input): unknown {
    const subject = String(input['Subject']);
    const message = String(input['Message']);
    this.#world.checkOutput(subject);
    this.#world.checkOutput(message);
    const typed = input['MessageAttributes'] as Record<string, { StringValue: string }>;
    const attributes = Object.fromEntries(
      Object.entries(typed).map(([name, { StringValue }]) => [name, StringValue]),
    );
    this.published.push({ atMs: this.#world.scheduler.nowMs, subject, message, attributes });
    this.#world.log(`People are told: ${subject}.`);
    this.#checkRate();
    return { MessageId: '1' };
  }

  serve(action: string, input: Input): unknown {
    if (action !== 'ListSubscriptionsByTopic') return this.publish(input);
    const SubscriptionArn = this.#isSuspended ? 'PendingConfirmation' : `${topic}:email`;
    return { Subscriptions: [{ Protocol: 'email', SubscriptionArn }] };
  }

  #checkRate(): void {
    const { scheduler, checker } = this.#world;
    const earlierMs = this.published.at(-1 - maxPerSecond)?.atMs ?? -Infinity;
    if (this.#isSuspended || scheduler.nowMs - earlierMs >= 1_000) return;
    this.#isSuspended = true;
    checker.violateLiveness(`more than ${maxPerSecond} messages in a second suspend the email`);
  }

  listOpenPages(): Published[] {
    return listOpenPages(this.published);
  }

  /**
   * An execution that fails after TakeTerm must alert an operator, unless a fault was injected into
   * that alert.
   */
  requireAlert({ id, checker }: SimValidator, error: string): void {
    const failed = this.#world.faults.struck.some((fault) => fault.startsWith('task CallPerson'));
    // Of the failovers of a lost machine that end alike, only the first notifies.
    const isIncident = [...this.#world.table.items.keys()].some((pk) =>
      pk.endsWith(`#reported#${error}`),
    );
    if (
      alertingEnds.has(error) &&
      !failed &&
      !isIncident &&
      !this.published.some(({ subject }) => subject === `Baton: ${error} ${id}`)
    ) {
      checker.violateLiveness(`it ended in ${error}, and nobody was called`);
    }
  }
}
