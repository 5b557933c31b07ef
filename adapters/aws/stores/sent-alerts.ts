import * as z from 'zod';
import { severities } from '../../../core/health/reading.ts';
import { validatorId } from '../../../core/safety/ids.ts';
import { itemKeys, putIf, readParsed, type Table } from './items.ts';
import { sameVersion } from './read-modify-write.ts';

const sentAlert = z.strictObject({
  /** The last message. */
  severity: z.enum(severities),
  over: z.boolean(),
  stage: z.number().optional(),
  /** What the messages of the open alert have reported. */
  news: z.array(z.string()).optional(),
  /** Null until the first message has been published. */
  sentMs: z.number().nullable(),
  /** A sender has been publishing a message since then. */
  claimedMs: z.number().nullable(),
  /**
   * Random, because a write that finds exactly its own item counts as done. It stays after a
   * publication that has failed, because that may have arrived all the same.
   */
  claimedBy: z.string().optional(),
  /** The validators that an alert of duty health has covered, over all shards. */
  validators: z.array(validatorId),
  version: z.number().int(),
});
export type SentAlert = z.infer<typeof sentAlert>;

/** The stage at which operators have the alert, or -1 if they do not. */
export const getOpenStage = (sent: SentAlert | undefined): number =>
  sent === undefined || sent.over ? -1 : (sent.stage ?? 0);

export interface AlertKey {
  readonly key: string;
  /** A vantage stack has a topic of its own. */
  readonly vantage: string;
}

/** What was last published about each alert. */
export class SentAlerts {
  readonly #table: Table;

  constructor(table: Table) {
    this.#table = table;
  }

  read({ key, vantage }: AlertKey, signal?: AbortSignal): Promise<SentAlert | undefined> {
    return readParsed(this.#table, itemKeys.sentAlert(key, vantage), sentAlert, signal);
  }

  /** @returns false if the stored item is no longer `before`. */
  write(
    { key, vantage }: AlertKey,
    { before, after }: { readonly before: SentAlert | undefined; readonly after: SentAlert },
    signal?: AbortSignal,
  ): Promise<boolean> {
    return putIf(this.#table, itemKeys.sentAlert(key, vantage), after, sameVersion(before), signal);
  }
}
