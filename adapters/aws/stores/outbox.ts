import { ConditionalCheckFailedException } from '@aws-sdk/client-dynamodb';
import * as z from 'zod';
import { conditionParts, itemKeys, readParsed, updateItem, type Table } from './items.ts';

/**
 * The alerts that wait for one chat, and the lock of the invocation that sends them. Each alert is
 * an attribute of its own, so that a burst of writers does not contend, and a repeated write changes
 * nothing. The item also records whether its destination works, for pagers and webhooks too.
 */

export const slackOutbox = 'slack';
/** See functions/alerts/deferred-alerts.ts. */
export const topicOutbox = 'topic';
export const getRelayOutbox = (destination: string): string => `relay#${destination}`;

const prefix = 'alert:';

const item = z.looseObject({
  /** When the last message was sent. */
  sentMs: z.number().default(0),
  /** The ids of the newest alerts that were sent. */
  sent: z.array(z.string()).default([]),
});

const health = z.looseObject({
  /** The last message was not accepted. */
  isFailing: z.boolean().default(false),
  /** When the service last confirmed the credentials. */
  verifiedMs: z.number().default(0),
});
export type DeliveryHealth = z.infer<typeof health>;

export interface OutboxState {
  /** The encoded alerts, by id. */
  readonly waiting: ReadonlyMap<string, string>;
  readonly sent: readonly string[];
  readonly sentMs: number;
}

type Values = Record<string, unknown>;

/** Every method throws BatonError LeaseUnreachable or LeaseInvalid. */
export class Outbox {
  readonly #table: Table;

  constructor(table: Table) {
    this.#table = table;
  }

  async read(chat: string, signal: AbortSignal): Promise<OutboxState> {
    const stored =
      (await readParsed(this.#table, itemKeys.outbox(chat), item, signal)) ?? item.parse({});
    const waiting = Object.entries(stored)
      .filter(([name]) => name.startsWith(prefix))
      .map(([name, value]) => [name.slice(prefix.length), String(value)] as const);
    return { waiting: new Map(waiting), sent: stored.sent, sentMs: stored.sentMs };
  }

  async add(chat: string, id: string, alert: string, signal: AbortSignal): Promise<void> {
    await this.#update(
      chat,
      { text: 'SET #a0 = :alert', values: { ':alert': alert }, ids: [id] },
      signal,
    );
  }

  /** Returns false if another owner holds the lock. */
  lock(
    chat: string,
    { owner, nowMs, untilMs }: { owner: string; nowMs: number; untilMs: number },
    signal: AbortSignal,
  ): Promise<boolean> {
    const change = {
      text: 'SET #owner = :owner, #untilMs = :until',
      condition: 'attribute_not_exists(#owner) OR #owner = :owner OR #untilMs < :now',
      values: { ':owner': owner, ':now': nowMs, ':until': untilMs },
    };
    return this.#update(chat, change, signal);
  }

  async unlock(chat: string, owner: string, signal: AbortSignal): Promise<void> {
    const values = { ':owner': owner };
    await this.#update(
      chat,
      { text: 'REMOVE #owner', condition: '#owner = :owner', values },
      signal,
    );
  }

  /** Only the outbox's one sender calls this. */
  async remove(
    chat: string,
    { ids, sent, sentMs }: { ids: readonly string[] } & Omit<OutboxState, 'waiting'>,
    signal: AbortSignal,
  ): Promise<void> {
    const names = ids.map((_, index) => `#a${index}`).join(', ');
    const text = `SET #sent = :sent, #sentMs = :sentMs REMOVE ${names}`;
    await this.#update(chat, { text, values: { ':sent': sent, ':sentMs': sentMs }, ids }, signal);
  }

  async readHealth(chat: string, signal: AbortSignal): Promise<DeliveryHealth> {
    return (
      (await readParsed(this.#table, itemKeys.outbox(chat), health, signal)) ?? health.parse({})
    );
  }

  async noteDelivery(chat: string, isTaken: boolean, signal: AbortSignal): Promise<void> {
    const values = { ':isFailing': !isTaken };
    await this.#update(chat, { text: 'SET #isFailing = :isFailing', values }, signal);
  }

  async noteVerified(chat: string, atMs: number, signal: AbortSignal): Promise<void> {
    await this.#update(chat, { text: 'SET #verifiedMs = :at', values: { ':at': atMs } }, signal);
  }

  async #update(
    chat: string,
    change: { text: string; condition?: string; values: Values; ids?: readonly string[] },
    signal: AbortSignal,
  ): Promise<boolean> {
    const { text, condition, values, ids = [] } = change;
    const parts = conditionParts({ text: `${text} ${condition ?? ''}`, values });
    const update = {
      ...parts,
      UpdateExpression: text,
      ConditionExpression: condition,
      ExpressionAttributeNames: {
        ...parts.ExpressionAttributeNames,
        ...Object.fromEntries(ids.map((id, index) => [`#a${index}`, `${prefix}${id}`])),
      },
    };
    try {
      await updateItem(this.#table, itemKeys.outbox(chat), update, { what: 'write', signal });
      return true;
    } catch (error) {
      if (error instanceof ConditionalCheckFailedException) return false;
      throw error;
    }
  }
}
