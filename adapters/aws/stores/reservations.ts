import { ConditionalCheckFailedException } from '@aws-sdk/client-dynamodb';
import * as z from 'zod';
import { reservation, type Reservation } from '../../../core/failover/placement/capacity.ts';
import type { NodeId, ValidatorId } from '../../../core/safety/ids.ts';
import { itemKeys, readItem, fromItem, toItem, updateItem, type Table } from './items.ts';

export interface MachineReservations {
  /** How many reservations were ever written. */
  readonly count: number;
  /** Each validator's latest, which may be long over. */
  readonly byValidator: ReadonlyMap<string, Reservation>;
}

const prefix = 'for:';
const storedItem = z.looseObject({ count: z.number().int().min(0) });

/** One item for each machine whose validators could exceed its capacity. */
export class Reservations {
  readonly #table: Table;

  constructor(table: Table) {
    this.#table = table;
  }

  async read(machine: NodeId, signal?: AbortSignal): Promise<MachineReservations> {
    const pk = itemKeys.reservations(machine);
    const item = await readItem(this.#table, pk, signal, { eventual: false });
    const { count, ...fields } = item ? fromItem(item, storedItem, pk) : { count: 0 };
    const entries = Object.entries(fields).flatMap(([name, value]) => {
      const parsed = name.startsWith(prefix) ? reservation.safeParse(value).data : undefined;
      return parsed ? [[name.slice(prefix.length), parsed] as const] : [];
    });
    return { count, byValidator: new Map(entries) };
  }

  /**
   * Each write takes at most one place. So if `free` places were left when the count was read, one
   * is still left until `free` more writes have happened, and moves do not conflict before that.
   * @returns false if other moves may have taken all of those places.
   */
  async add(
    machine: NodeId,
    entry: { readonly validator: ValidatorId; readonly reservation: Reservation },
    seen: { readonly count: number; readonly free: number },
    signal?: AbortSignal,
  ): Promise<boolean> {
    const update = {
      UpdateExpression: 'SET #entry = :entry ADD #count :one',
      ConditionExpression: 'attribute_not_exists(#count) OR #count < :limit',
      ExpressionAttributeNames: { '#entry': `${prefix}${entry.validator}`, '#count': 'count' },
      ExpressionAttributeValues: toItem({
        ':entry': entry.reservation,
        ':one': 1,
        ':limit': seen.count + seen.free,
      }),
    };
    try {
      const pk = itemKeys.reservations(machine);
      await updateItem(this.#table, pk, update, { what: 'reserve a place in', signal });
      return true;
    } catch (error) {
      if (error instanceof ConditionalCheckFailedException) return false;
      throw error;
    }
  }
}
