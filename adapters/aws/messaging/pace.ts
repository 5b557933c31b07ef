import { ConditionalCheckFailedException } from '@aws-sdk/client-dynamodb';
import type { Notice } from '../../../core/approvals/notice.ts';
import { durationMs, type Clock } from '../../../core/safety/time.ts';
import { logAndReturn } from '../../os/failure-log.ts';
import { itemKeys, toItem, updateItem, type Table } from '../stores/items.ts';

/**
 * Spaces the messages of all functions, because SNS suspends an email subscription that gets more
 * than ten in a second. Each lane has a share of its own, so a request for approval waits behind no
 * page, and a page behind no notice. Together they leave two a second to the alarms and the workflow.
 */
const intervalsMs = { request: 350, page: 500, notice: 350 } as const;
type Lane = keyof typeof intervalsMs;

/** A function must not time out in the queue. A longer one starts again, at twice the rate. */
const maxQueueMs = 12_000;
/** A queue that began further in the future than this is an error, and holds up nothing. */
const maxClockLeadMs = 120_000;
const tableTimeoutMs = durationMs(1_000);

const getLane = ({ kind, severity = 'critical', over, update }: Notice): Lane => {
  if (kind === 'waiting' || kind === 'answered') return 'request';
  return severity === 'critical' && !over && !update ? 'page' : 'notice';
};

export class TopicPace {
  readonly #table: Table;
  readonly #clock: Clock;
  /** A process holds one turn of a lane at a time, so its own burst delays no other process. */
  readonly #queues = new Map<Lane, Promise<void>>();

  constructor(table: Table, clock: Clock) {
    this.#table = table;
    this.#clock = clock;
  }

  /** Rejects only if the signal aborts. Without the table, it spaces this process's messages. */
  awaitTurn(notice: Notice, signal?: AbortSignal): Promise<void> {
    const lane = getLane(notice);
    const isQueued = this.#queues.has(lane);
    const turn = (this.#queues.get(lane) ?? Promise.resolve()).then(async () => {
      signal?.throwIfAborted();
      const waitMs = await this.#reserve(lane).catch(
        logAndReturn('Reserving a turn on the topic', isQueued ? intervalsMs[lane] : 0),
      );
      if (waitMs > 0) await this.#clock.sleep(durationMs(Math.min(waitMs, maxQueueMs)), signal);
    });
    const leave = (): void => {
      if (this.#queues.get(lane) === queue) this.#queues.delete(lane);
    };
    const queue = turn.then(leave, leave);
    this.#queues.set(lane, queue);
    return turn;
  }

  /**
   * The lane's item holds the times of its queue's first turn and of the next free one.
   * @returns the wait for this message's turn.
   */
  async #reserve(lane: Lane): Promise<number> {
    const pk = itemKeys.topicLane(lane);
    const intervalMs = intervalsMs[lane];
    const nowMs = this.#clock.epochMs();
    const options = { what: 'update', signal: this.#clock.timeout(tableTimeoutMs) };
    const names = { '#nextMs': 'nextMs' };
    const isOver = 'attribute_not_exists(#nextMs) OR #nextMs <= :now';
    // To a clock that is behind, even a short queue ends far in the future.
    const isTooLong = '#nextMs > :max AND NOT (#firstMs > :now AND #firstMs <= :maxFirst)';
    const takeNow = {
      UpdateExpression: 'SET #firstMs = :now, #nextMs = :next',
      ConditionExpression: `${isOver} OR (${isTooLong})`,
      ExpressionAttributeNames: { ...names, '#firstMs': 'firstMs' },
      ExpressionAttributeValues: toItem({
        ':next': nowMs + intervalMs,
        ':now': nowMs,
        ':max': nowMs + maxQueueMs,
        ':maxFirst': nowMs + maxClockLeadMs,
      }),
    };
    try {
      await updateItem(this.#table, pk, takeNow, options);
      return 0;
    } catch (error) {
      if (!(error instanceof ConditionalCheckFailedException)) throw error;
    }
    const takeNext = {
      UpdateExpression: 'ADD #nextMs :interval',
      ExpressionAttributeNames: names,
      ExpressionAttributeValues: toItem({ ':interval': intervalMs }),
      ReturnValues: 'ALL_OLD' as const,
    };
    const before = await updateItem(this.#table, pk, takeNext, options);
    const readMs = (name: string): number => Number(before?.[name]?.N ?? 0);
    // The queue has begun, even if the clock that began it is ahead of this one.
    return readMs('nextMs') - Math.max(this.#clock.epochMs(), readMs('firstMs'));
  }
}
