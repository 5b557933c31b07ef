import {
  lastFenceCommand,
  type LastFenceCommand,
} from '../../../core/failover/fencing/late-command.ts';
import { powerOrder, type PowerOrder } from '../../../core/failover/fencing/power-order.ts';
import type { NodeId, Term, ValidatorId } from '../../../core/safety/ids.ts';
import { absent, itemKeys, putIf, putItem, readReplaceable, type Table } from './items.ts';

interface NodeKey {
  readonly validator: ValidatorId;
  readonly node: NodeId;
}

/**
 * The power orders and fence commands that may still take effect on a node. A read returns null for a
 * malformed item, which counts as under way.
 */
export class OrderRecords {
  readonly #table: Table;

  constructor(table: Table) {
    this.#table = table;
  }

  readPower(node: NodeId, signal?: AbortSignal): Promise<PowerOrder | null | undefined> {
    return readReplaceable(this.#table, itemKeys.powerOrder(node), powerOrder, signal);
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
    return readReplaceable(
      this.#table,
      itemKeys.lastFenceCommand(validator, node),
      lastFenceCommand,
      signal,
    );
  }

  async addCommand(
    { validator, node }: NodeKey,
    command: { readonly term: Term; readonly dueMs: number; readonly isClosed?: boolean },
    signal?: AbortSignal,
  ): Promise<void> {
    const pk = itemKeys.lastFenceCommand(validator, node);
    await putItem(this.#table, pk, { isClosed: false, ...command }, null, signal);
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
