import type * as z from 'zod';
import { BatonError } from '../../../core/errors.ts';
import {
  lastFenceCommand,
  type LastFenceCommand,
} from '../../../core/failover/fencing/late-command.ts';
import { powerOrder, type PowerOrder } from '../../../core/failover/fencing/power-order.ts';
import type { NodeId, Term, ValidatorId } from '../../../core/safety/ids.ts';
import { logFailure } from '../../os/failure-log.ts';
import { absent, itemKeys, putIf, putItem, readParsed, type Table } from './items.ts';

interface NodeKey {
  readonly validator: ValidatorId;
  readonly node: NodeId;
}

/** The power orders and fence commands that may still take effect on a node. */
export class OrderRecords {
  readonly #table: Table;

  constructor(table: Table) {
    this.#table = table;
  }

  /** @returns null if it is malformed. Such an item names no end, and must not block for ever. */
  async #read<S extends z.ZodType>(
    pk: string,
    schema: S,
    signal?: AbortSignal,
  ): Promise<z.output<S> | null | undefined> {
    try {
      return await readParsed(this.#table, pk, schema, signal);
    } catch (error) {
      if (!(error instanceof BatonError) || error.code !== 'LeaseInvalid') throw error;
      logFailure(`Reading ${pk}`, error);
      return null;
    }
  }

  readPower(node: NodeId, signal?: AbortSignal): Promise<PowerOrder | null | undefined> {
    return this.#read(itemKeys.powerOrder(node), powerOrder, signal);
  }

  /** @returns false unless `stored` is still what `readPower` returns. */
  replacePower(
    node: NodeId,
    stored: PowerOrder | null | undefined,
    order: PowerOrder,
    signal?: AbortSignal,
  ): Promise<boolean> {
    const unchanged = stored
      ? { text: '#revision = :revision', values: { ':revision': stored.revision } }
      : absent;
    const condition = stored === null ? null : unchanged;
    return putIf(this.#table, itemKeys.powerOrder(node), order, condition, signal);
  }

  readCommand(
    { validator, node }: NodeKey,
    signal?: AbortSignal,
  ): Promise<LastFenceCommand | null | undefined> {
    return this.#read(itemKeys.lastFenceCommand(validator, node), lastFenceCommand, signal);
  }

  async addCommand(
    { validator, node }: NodeKey,
    command: { readonly term: Term; readonly dueMs: number },
    signal?: AbortSignal,
  ): Promise<void> {
    const pk = itemKeys.lastFenceCommand(validator, node);
    await putItem(this.#table, pk, { ...command, isClosed: false }, null, signal);
  }

  /** Has no effect if no command is recorded, or one of a later term. */
  async updateCommand(
    { validator, node }: NodeKey,
    command: LastFenceCommand,
    signal?: AbortSignal,
  ): Promise<void> {
    const pk = itemKeys.lastFenceCommand(validator, node);
    const noLaterCommand = { text: '#term <= :term', values: { ':term': command.term } };
    await putItem(this.#table, pk, command, noLaterCommand, signal);
  }
}
