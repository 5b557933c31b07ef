import * as z from 'zod';
import { slackMessageAt, type SlackMessageAt } from '../../core/config/slack-names.ts';
import { keyOf, readParsed, type Table } from './items.ts';
import { readModifyWrite, sameVersion, type ConditionalPut } from './read-modify-write.ts';

/**
 * What Slack shows about each execution: its messages, and what was said already. No answer depends
 * on it.
 */

const message = slackMessageAt.extend({
  approval: z.string().regex(/^[a-f0-9]{32}$/),
  /** It shows how it ended, and is not edited again. */
  closed: z.boolean(),
});
export type ThreadMessage = z.infer<typeof message>;

const mostMessages = 10;
const mostSaid = 100;
/** As often as somebody else may write it in between. */
const maxTries = 6;

const thread = z.strictObject({
  messages: z.array(message).max(mostMessages),
  /** Marks of what was said, the newest last. */
  said: z.array(z.string().min(1).max(200)).max(mostSaid),
  version: z.number().int().min(1),
  /** Whose write it was: two that would write the same are still two. */
  attempt: z.string().min(1).max(64),
});
type StoredThread = z.infer<typeof thread>;
export type Thread = Pick<StoredThread, 'messages' | 'said'>;

export class SlackThreads {
  readonly #table: Table;
  readonly #randomHex: (bytes: number) => string;

  constructor(options: { readonly table: Table; readonly randomHex: (bytes: number) => string }) {
    this.#table = options.table;
    this.#randomHex = options.randomHex;
  }

  /** @param execution its name; empty for what is said about no execution. */
  async read(execution: string, signal?: AbortSignal): Promise<Thread> {
    const { messages, said } = (await this.#stored(execution, signal)) ?? {
      messages: [],
      said: [],
    };
    return { messages, said };
  }

  /** Keeps where a message is, once. */
  async add(
    execution: string,
    at: SlackMessageAt & { readonly approval: string },
    signal?: AbortSignal,
  ): Promise<void> {
    await this.#change(
      execution,
      ({ messages, said }) =>
        messages.some(({ ts }) => ts === at.ts)
          ? null
          : { said, messages: [...messages, { ...at, closed: false }].slice(-mostMessages) },
      signal,
    );
  }

  /** The message shows how it ended. */
  async close(execution: string, closed: string, signal?: AbortSignal): Promise<void> {
    await this.#change(
      execution,
      ({ messages, said }) =>
        messages.some((one) => one.ts === closed && !one.closed)
          ? {
              said,
              messages: messages.map((one) => (one.ts === closed ? { ...one, closed: true } : one)),
            }
          : null,
      signal,
    );
  }

  /** True for the one who may say it: whoever claims the same mark later may not. */
  claim(execution: string, mark: string, signal?: AbortSignal): Promise<boolean> {
    return this.#change(
      execution,
      ({ messages, said }) =>
        said.includes(mark) ? null : { messages, said: [...said, mark].slice(-mostSaid) },
      signal,
    );
  }

  /** It was not said after all: the next one may claim it. */
  async forget(execution: string, mark: string, signal?: AbortSignal): Promise<void> {
    await this.#change(
      execution,
      ({ messages, said }) =>
        said.includes(mark) ? { messages, said: said.filter((one) => one !== mark) } : null,
      signal,
    );
  }

  #stored(execution: string, signal: AbortSignal | undefined): Promise<StoredThread | undefined> {
    return readParsed(this.#table, keyOf.slack(execution), thread, signal);
  }

  /**
   * One conditional write; false when there is nothing to change.
   * @throws BatonError LeaseUnreachable.
   */
  async #change(
    execution: string,
    change: (thread: Thread) => Thread | null,
    signal: AbortSignal | undefined,
  ): Promise<boolean> {
    const attempt = this.#randomHex(8);
    let wroteEarlier = false;
    const prepare = async (): Promise<ConditionalPut | null> => {
      const stored = await this.#stored(execution, signal);
      // An earlier try succeeded, but its response was lost.
      wroteEarlier = stored?.attempt === attempt;
      const changed = wroteEarlier ? null : change(stored ?? { messages: [], said: [] });
      if (changed === null) return null;
      const { messages, said } = changed;
      const item = { ...stored, messages, said, version: (stored?.version ?? 0) + 1, attempt };
      return { item, condition: sameVersion(stored) };
    };
    const wrote = await readModifyWrite(this.#table, keyOf.slack(execution), prepare, {
      signal,
      maxTries,
      formatContention: (tries) => `${tries} other writes came in between`,
      fix: 'It is tried again.',
    });
    return wrote || wroteEarlier;
  }
}
