import * as z from 'zod';
import { BatonError } from '../../../core/errors.ts';
import { itemKeys, readParsed, type Table } from './items.ts';
import { readModifyWrite, sameVersion, type ConditionalPut } from './read-modify-write.ts';

/**
 * Records which destinations accepted each message of the topic, so that a redelivered message goes
 * only to the others. One item holds the newest messages.
 */

const maxMessages = 50;
const maxTries = 5;

const message = z.strictObject({
  id: z.string().min(1).max(100),
  taken: z.array(z.string().min(1).max(40)).max(10),
  /** The alert's key, its publication time, and whether it resolves the alert. */
  key: z.string().optional(),
  at: z.string().optional(),
  over: z.boolean().optional(),
  stage: z.number().optional(),
  /** Only releases up to 0.6.0 write it. */
  isPage: z.boolean().optional(),
});
const log = z.strictObject({
  version: z.number().int().min(1),
  messages: z.array(message).max(maxMessages),
});
type Log = z.infer<typeof log>;

type LoggedMessage = Omit<z.infer<typeof message>, 'taken'>;

const getTimeMs = ({ at = '' }: LoggedMessage): number => Date.parse(at);

/** A resolution closes no stage above its own. */
const supersedes = (entry: LoggedMessage, late: LoggedMessage): boolean => {
  if (entry.key !== late.key || !(getTimeMs(entry) > getTimeMs(late))) return false;
  if (late.over) return entry.over !== true;
  const rise = (entry.stage ?? 0) - (late.stage ?? 0);
  return entry.over ? rise >= 0 : rise > 0;
};

/** The destinations that have this message, or a newer one that contradicts it. */
export const findDelivered = (messages: Log['messages'], alert: LoggedMessage): string[] =>
  messages
    .filter((entry) => entry.id === alert.id || supersedes(entry, alert))
    .flatMap(({ taken }) => taken);

const pk = itemKeys.relay();

export class RelayLog {
  readonly #table: Table;

  constructor(table: Table) {
    this.#table = table;
  }

  /**
   * The destinations that no longer need this message.
   * @throws BatonError LeaseUnreachable or LeaseInvalid.
   */
  async takenBy(alert: LoggedMessage, signal?: AbortSignal): Promise<readonly string[]> {
    return findDelivered((await this.#read(signal))?.messages ?? [], alert);
  }

  /**
   * Adds these destinations, evicting the oldest message if needed.
   * @returns false if concurrent writes won every try.
   * @throws BatonError LeaseUnreachable or LeaseInvalid.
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
      return await readModifyWrite(this.#table, pk, prepare, { signal, maxTries });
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
  { id, key, at, over, stage }: LoggedMessage,
  names: readonly string[],
): Log => {
  const { version, messages } = found ?? { version: 0, messages: [] };
  const before = messages.find((entry) => entry.id === id);
  const others = messages.filter((entry) => entry.id !== id).slice(1 - maxMessages);
  const taken = [...new Set([...(before?.taken ?? []), ...names])];
  return {
    ...found,
    version: version + 1,
    messages: [...others, { ...before, id, key, at, over, stage, taken }],
  };
};
