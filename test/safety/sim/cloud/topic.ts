import type { Input } from './clients.ts';
import type { SimValidator } from '../node/validator.ts';
import { alertingEnds } from './workflow.ts';
import type { World } from '../world.ts';

/** A message to the topic. Its attributes are those of core/approvals/notice.ts. */
export interface Published {
  readonly atMs: number;
  readonly subject: string;
  readonly message: string;
  readonly attributes: Readonly<Record<string, string | undefined>>;
}

const pagingKinds = ['waiting', 'trouble', 'ended'];

/** Whether it wakes an operator. */
export const isPage = ({ attributes }: Published): boolean => {
  const { kind = '', severity = 'critical', over, update } = attributes;
  return (
    pagingKinds.includes(kind) && severity === 'critical' && over !== 'true' && update !== 'true'
  );
};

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

  /** The notices that have woken an operator, and that Baton has not resolved since. */
  listOpenPages(): Published[] {
    const open = new Map<string, Published>();
    for (const notice of this.published) {
      const { page, over } = notice.attributes;
      const key = page ?? notice.subject;
      if (over === 'true') open.delete(key);
      else if (isPage(notice)) open.set(key, notice);
    }
    return [...open.values()];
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
      checker.violate(`it ended in ${error}, and nobody was called`);
    }
  }
}
