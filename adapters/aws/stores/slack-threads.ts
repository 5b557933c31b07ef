import * as z from 'zod';
import { slackMessageRef, type SlackMessageRef } from '../../../core/config/slack-names.ts';
import { itemKeys, readParsed, type Table } from './items.ts';
import { readModifyWrite, sameVersion, type ConditionalPut } from './read-modify-write.ts';

/**
 * Tracks each execution's Slack messages and what has already been posted. No approval depends on
 * it.
 */

const message = slackMessageRef.extend({
  approval: z.string().regex(/^[a-f0-9]{32}$/),
  /** The message shows its final state and is not edited again. */
  closed: z.boolean(),
});

const maxMessages = 10;
const maxDedupeKeys = 100;
/** Limits the retries after concurrent writes. */
const maxTries = 6;

const thread = z.strictObject({
  messages: z.array(message).max(maxMessages),
  /** The dedupe keys of what was posted, oldest first. */
  said: z.array(z.string().min(1).max(200)).max(maxDedupeKeys),
  version: z.number().int().min(1),
  /** Identifies the writer, so that two identical writes can be told apart. */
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

  /** @param execution the execution name, or empty for messages about no execution. */
  async read(execution: string, signal?: AbortSignal): Promise<Thread> {
    const { messages, said } = (await this.#stored(execution, signal)) ?? {
      messages: [],
      said: [],
    };
    return { messages, said };
  }

  /** Stores a message's location, once. */
  async add(
    execution: string,
    at: SlackMessageRef & { readonly approval: string },
    signal?: AbortSignal,
  ): Promise<void> {
    await this.#change(
      execution,
      ({ messages, said }) =>
        messages.some(({ ts }) => ts === at.ts)
          ? null
          : { said, messages: [...messages, { ...at, closed: false }].slice(-maxMessages) },
      signal,
    );
  }

  /** Marks a message as showing its final state. */
  async close(execution: string, closed: string, signal?: AbortSignal): Promise<void> {
    await this.#change(
      execution,
      ({ messages, said }) =>
        messages.some((entry) => entry.ts === closed && !entry.closed)
          ? {
              said,
              messages: messages.map((entry) =>
                entry.ts === closed ? { ...entry, closed: true } : entry,
              ),
            }
          : null,
      signal,
    );
  }

  /** Returns true only for the first caller with this key, which may then post. */
  claim(execution: string, dedupeKey: string, signal?: AbortSignal): Promise<boolean> {
    return this.#change(
      execution,
      ({ messages, said }) =>
        said.includes(dedupeKey)
          ? null
          : { messages, said: [...said, dedupeKey].slice(-maxDedupeKeys) },
      signal,
    );
  }

  /** Releases the key after a failed post, so that the next caller can claim it. */
  async forget(execution: string, dedupeKey: string, signal?: AbortSignal): Promise<void> {
    await this.#change(
      execution,
      ({ messages, said }) =>
        said.includes(dedupeKey)
          ? { messages, said: said.filter((entry) => entry !== dedupeKey) }
          : null,
      signal,
    );
  }

  #stored(execution: string, signal: AbortSignal | undefined): Promise<StoredThread | undefined> {
    return readParsed(this.#table, itemKeys.slack(execution), thread, signal);
  }

  /**
   * One conditional write. Returns false if there is nothing to change.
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
    const wrote = await readModifyWrite(this.#table, itemKeys.slack(execution), prepare, {
      signal,
      maxTries,
      formatContention: (tries) => `the write conflicted with other writes ${tries} times`,
      fix: 'Baton will retry.',
    });
    return wrote || wroteEarlier;
  }
}
