import { ConditionalCheckFailedException } from '@aws-sdk/client-dynamodb';
import * as z from 'zod';
import { BatonError } from '../../../core/errors.ts';
import { toOneLine } from '../../../core/safety/text.ts';
import { fromItem, itemKeys, readParsed, toItem, updateItem, type Table } from './items.ts';

const code = z.string().regex(/^[a-f0-9]{8}$/);
const callerName = z.string().overwrite(toOneLine).min(1).max(2_048);
const atMs = z.number().int().min(0);

/** The test's outcome at one relay destination. */
const relayResult = z.strictObject({
  kind: z.string().overwrite(toOneLine).min(1).max(40),
  taken: z.boolean(),
  how: z.string().overwrite(toOneLine).min(1).max(200),
  atMs,
});
export type RelayResult = z.infer<typeof relayResult>;

const alertTest = z.strictObject({
  /** Identifies the newest test. It is sent as a message attribute, where the relay reads it. */
  id: z
    .string()
    .regex(/^[a-f0-9]{16}$/)
    .optional(),
  /** The newest test's code. Operators can see it only in the message itself. */
  code,
  sentAtMs: atMs,
  by: callerName,
  /**
   * The last acknowledgement. It belongs to an older code while the newest test is still in flight.
   */
  acknowledged: z.strictObject({ code, atMs, by: callerName }).optional(),
  /**
   * When the oldest test since the last acknowledgement was sent. Absent if the newest test is
   * acknowledged.
   */
  unansweredSinceMs: atMs.optional(),
  /** By destination name. Absent until the relay has reported. */
  relays: z.record(z.string().max(40), relayResult).optional(),
});
export type AlertTest = z.infer<typeof alertTest>;
export type Acknowledgement = NonNullable<AlertTest['acknowledged']>;

const pk = itemKeys.alertTest();
const isCurrentCode = '#code = :code';
// An old message must not acknowledge a new test.
const isUnacknowledged = '(attribute_not_exists(#acknowledged) OR #acknowledged.#code <> :code)';

/** The test of the alert path. There is one item for the whole fleet. */
export class AlertTests {
  readonly #table: Table;

  constructor(table: Table) {
    this.#table = table;
  }

  read(signal?: AbortSignal): Promise<AlertTest | undefined> {
    return readParsed(this.#table, pk, alertTest, signal);
  }

  /**
   * Starts a new test, whose code is then the only valid one. The previous acknowledgement is kept.
   */
  async begin(
    test: Required<Pick<AlertTest, 'id' | 'code' | 'sentAtMs' | 'by'>>,
    signal?: AbortSignal,
  ): Promise<void> {
    const update = {
      UpdateExpression:
        'SET #id = :id, #code = :code, #sentAtMs = :sentAtMs, #by = :by, #since = if_not_exists(#since, :sentAtMs) REMOVE #relays',
      ExpressionAttributeNames: {
        '#id': 'id',
        '#code': 'code',
        '#sentAtMs': 'sentAtMs',
        '#by': 'by',
        '#since': 'unansweredSinceMs',
        '#relays': 'relays',
      },
      ExpressionAttributeValues: toItem({
        ':id': test.id,
        ':code': test.code,
        ':sentAtMs': test.sentAtMs,
        ':by': test.by,
      }),
    };
    await updateItem(this.#table, pk, update, { what: 'write', signal });
  }

  /**
   * Records the test's outcome at each relay destination, replacing earlier outcomes.
   * @returns false if another test has started in the meantime.
   * @throws BatonError LeaseUnreachable.
   */
  async recordRelayResults(
    id: string,
    relays: Readonly<Record<string, RelayResult>>,
    signal?: AbortSignal,
  ): Promise<boolean> {
    const update = {
      UpdateExpression: 'SET #relays = :relays',
      ConditionExpression: '#id = :id',
      ExpressionAttributeNames: { '#id': 'id', '#relays': 'relays' },
      ExpressionAttributeValues: toItem({ ':id': id, ':relays': relays }),
    };
    try {
      await updateItem(this.#table, pk, update, { what: 'write', signal });
      return true;
    } catch (cause) {
      if (cause instanceof ConditionalCheckFailedException) return false;
      throw cause;
    }
  }

  /**
   * Records that an operator received the message, with one conditional write.
   * @returns the stored acknowledgement, which is the earlier one if this code was already
   * acknowledged.
   * @throws BatonError AlertTestUnknown if the code is not that of the newest test.
   */
  async acknowledge(
    acknowledgement: Acknowledgement,
    signal?: AbortSignal,
  ): Promise<Acknowledgement> {
    const update = {
      UpdateExpression: 'SET #acknowledged = :acknowledged REMOVE #since',
      ConditionExpression: [isCurrentCode, isUnacknowledged].join(' AND '),
      ExpressionAttributeNames: {
        '#code': 'code',
        '#acknowledged': 'acknowledged',
        '#since': 'unansweredSinceMs',
      },
      ExpressionAttributeValues: toItem({
        ':code': acknowledgement.code,
        ':acknowledged': acknowledgement,
      }),
      ReturnValuesOnConditionCheckFailure: 'ALL_OLD' as const,
    };
    try {
      await updateItem(this.#table, pk, update, { what: 'write', signal });
      return acknowledgement;
    } catch (cause) {
      if (!(cause instanceof ConditionalCheckFailedException)) throw cause;
      const stored = cause.Item && fromItem(cause.Item, alertTest, pk);
      if (stored?.code === acknowledgement.code && stored.acknowledged) return stored.acknowledged;
      throw new BatonError('AlertTestUnknown', 'this is not the code of the newest alert test', {
        field: '--ack',
        fix: 'Enter the code from the newest test alert, or send another: baton alert-test',
      });
    }
  }
}
