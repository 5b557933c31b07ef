import {
  drainRecord,
  getExcludedNodes,
  noDrains,
  type DrainRecord,
  type ExcludedNodes,
} from '../../../core/drain/record.ts';
import { absent, fromItem, itemKeys, putIf, readItem, type Table } from './items.ts';
import { readModifyWrite, sameVersion, type ConditionalPut } from './read-modify-write.ts';

const toPut = (record: DrainRecord): ConditionalPut => ({
  item: { ...record, version: record.version + 1 },
  condition: record.version === 0 ? absent : sameVersion(record),
});

/** The drained machines, and the lists of moves that Watch drives. */
export class DrainRecords {
  readonly #table: Table;

  constructor(table: Table) {
    this.#table = table;
  }

  /** Always consistent: "safe to reboot" relies on TakeTerm seeing the latest exclusion. */
  async read(signal?: AbortSignal): Promise<DrainRecord> {
    const pk = itemKeys.drains();
    const item = await readItem(this.#table, pk, signal, { eventual: false });
    return item ? fromItem(item, drainRecord, pk) : noDrains;
  }

  async readExcluded(signal?: AbortSignal): Promise<ExcludedNodes> {
    return getExcludedNodes(await this.read(signal));
  }

  /**
   * @param changed a record that was read and then changed.
   * @returns false if the item has changed since that read.
   */
  replace(changed: DrainRecord, signal?: AbortSignal): Promise<boolean> {
    const { item, condition } = toPut(changed);
    return putIf(this.#table, itemKeys.drains(), item, condition, signal);
  }

  /** @param change returns null to write nothing. It runs again if another writer came first. */
  update(
    change: (record: DrainRecord) => DrainRecord | null | Promise<DrainRecord | null>,
    signal?: AbortSignal,
  ): Promise<boolean> {
    const prepare = async (): Promise<ConditionalPut | null> => {
      const changed = await change(await this.read(signal));
      return changed && toPut(changed);
    };
    return readModifyWrite(this.#table, itemKeys.drains(), prepare, { signal });
  }
}
