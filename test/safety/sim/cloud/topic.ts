import { listOpenPages, type TopicMessage } from '../../../support/pages.ts';
import type { Input } from './clients.ts';
import type { SimValidator } from '../node/validator.ts';
import { alertingEnds } from './workflow.ts';
import type { World } from '../world.ts';

export interface Published extends TopicMessage {
  readonly atMs: number;
}

type TopicHost = Pick<World, 'scheduler' | 'faults' | 'table' | 'log' | 'checkOutput'>;

/** SNS: what operators are notified of. */
export class SimTopic {
  readonly published: Published[] = [];
  readonly #world: TopicHost;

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
    return { MessageId: '1' };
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
