import * as z from 'zod';
import { BatonError } from '../../core/errors.ts';
import { keyOf, readParsed, type Table } from './items.ts';
import { readModifyWrite, sameVersion, type ConditionalPut } from './read-modify-write.ts';

/**
 * Who has taken which message of the topic: a message that is delivered again goes to the others
 * alone. One item, of the newest messages.
 */

const mostMessages = 50;
const mostTries = 5;

const message = z.strictObject({
  id: z.string().min(1).max(100),
  taken: z.array(z.string().min(1).max(40)).max(10),
  /** What it is about, when it was published, and whether it closes that. */
  key: z.string().optional(),
  at: z.string().optional(),
  over: z.boolean().optional(),
});
const log = z.strictObject({
  version: z.number().int().min(1),
  messages: z.array(message).max(mostMessages),
});
type Log = z.infer<typeof log>;

type LoggedMessage = Omit<z.infer<typeof message>, 'taken'>;

/**
 * The destinations that have this message, or a newer one that says the opposite of the same thing.
 */
export const servedBy = (
  messages: Log['messages'],
  { id, key, at = '', over }: LoggedMessage,
): string[] =>
  messages
    .filter(
      (one) =>
        one.id === id ||
        (one.key === key && one.over !== over && Date.parse(one.at ?? '') > Date.parse(at)),
    )
    .flatMap(({ taken }) => taken);

const pk = keyOf.relay();

export class RelayLog {
  readonly #table: Table;

  constructor(table: Table) {
    this.#table = table;
  }

  /**
   * Names of the destinations that need this message no more.
   * @throws BatonError LeaseUnreachable, or LeaseInvalid.
   */
  async takenBy(alert: LoggedMessage, signal?: AbortSignal): Promise<readonly string[]> {
    return servedBy((await this.#read(signal))?.messages ?? [], alert);
  }

  /**
   * Adds these; the oldest message makes room.
   * @returns whether it is noted: others may write at the same time, and it is not tried for ever.
   * @throws BatonError LeaseUnreachable, or LeaseInvalid.
   */
  async note(
    alert: LoggedMessage,
    names: readonly string[],
    signal?: AbortSignal,
  ): Promise<boolean> {
    const prepare = async (): Promise<ConditionalPut> => {
      const stored = await this.#read(signal);
      return { item: withNames(stored, alert, names), condition: sameVersion(stored) };
    };
    try {
      return await readModifyWrite(this.#table, pk, prepare, { signal, maxTries: mostTries });
    } catch (error) {
      if (error instanceof BatonError && error.reason === 'WriteContention') return false;
      throw error;
    }
  }

  #read(signal: AbortSignal | undefined): Promise<Log | undefined> {
    return readParsed(this.#table, pk, log, signal);
  }
}

const withNames = (
  found: Log | undefined,
  { id, key, at, over }: LoggedMessage,
  names: readonly string[],
): Log => {
  const { version, messages } = found ?? { version: 0, messages: [] };
  const before = messages.find((one) => one.id === id);
  const others = messages.filter((one) => one.id !== id).slice(1 - mostMessages);
  const taken = [...new Set([...(before?.taken ?? []), ...names])];
  return {
    ...found,
    version: version + 1,
    messages: [...others, { ...before, id, key, at, over, taken }],
  };
};
