import * as z from 'zod';
import { hashJson } from '../../../core/canonical.ts';
import { getServerId, type ProviderPower } from '../../../core/config/power.ts';
import { serverRecord, type ServerRecord } from '../../../core/failover/fencing/server-record.ts';
import type { NodeId, ValidatorId } from '../../../core/safety/ids.ts';
import { itemKeys, putItem, readParsed, readReplaceable, type Table } from './items.ts';
import { readModifyWrite, sameVersion, type ConditionalPut } from './read-modify-write.ts';

const storedRecord = serverRecord.extend({ version: z.number() });
const confirmation = z.object({ settings: z.string(), isConfirmed: z.boolean() });
/** `sinceMs` is when this guard process was first seen, or 0 if no restart has been seen. */
const guardStart = z.object({ writer: z.string(), sinceMs: z.number() });
type GuardStart = z.infer<typeof guardStart>;

const serverKey = (power: ProviderPower): string => itemKeys.server(getServerId(power));

/** The items about the power switches of rented servers. */
export class ServerRecords {
  readonly #table: Table;

  constructor(table: Table) {
    this.#table = table;
  }

  read(power: ProviderPower, signal?: AbortSignal): Promise<ServerRecord | undefined> {
    return readParsed(this.#table, serverKey(power), storedRecord, signal);
  }

  /**
   * @param change returns null to leave the record as it is.
   * @returns the record after the change.
   */
  async update(
    power: ProviderPower,
    change: (record: ServerRecord) => ServerRecord | null,
    signal: AbortSignal,
  ): Promise<ServerRecord> {
    const pk = serverKey(power);
    const initial: ServerRecord = { read: { id: '' }, nextReadMs: 0 };
    let latest = initial;
    const prepare = async (): Promise<ConditionalPut | null> => {
      const stored = await readParsed(this.#table, pk, storedRecord, signal);
      const changed = change(stored ?? initial);
      latest = changed ?? stored ?? initial;
      const version = (stored?.version ?? 0) + 1;
      return changed && { item: { ...changed, version }, condition: sameVersion(stored) };
    };
    await readModifyWrite(this.#table, pk, prepare, { signal });
    return latest;
  }

  readGuardStart(
    validator: ValidatorId,
    node: NodeId,
    signal?: AbortSignal,
  ): Promise<GuardStart | null | undefined> {
    return readReplaceable(this.#table, itemKeys.guardStart(validator, node), guardStart, signal);
  }

  async writeGuardStart(
    validator: ValidatorId,
    node: NodeId,
    start: GuardStart,
    signal?: AbortSignal,
  ): Promise<void> {
    await putItem(this.#table, itemKeys.guardStart(validator, node), start, null, signal);
  }

  /** Whether the latest real cut of this node passed, with exactly these settings. */
  async isConfirmed(node: NodeId, power: ProviderPower, signal?: AbortSignal): Promise<boolean> {
    const stored = await readParsed(
      this.#table,
      itemKeys.switchConfirmation(node),
      confirmation,
      signal,
    );
    return stored?.isConfirmed === true && stored.settings === hashJson(power);
  }

  async writeConfirmation(
    node: NodeId,
    power: ProviderPower,
    result: { readonly isConfirmed: boolean; readonly by: string; readonly atMs: number },
    signal?: AbortSignal,
  ): Promise<void> {
    const item = { ...result, settings: hashJson(power) };
    await putItem(this.#table, itemKeys.switchConfirmation(node), item, null, signal);
  }
}
