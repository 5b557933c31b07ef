import { fenceTestRecord, type FenceTestRecord } from '../../../core/fleet/fence-test.ts';
import type { ValidatorId } from '../../../core/safety/ids.ts';
import { itemKeys, putItem, readParsed, type Table } from './items.ts';

/** The results of the latest fence test, one item per validator. */
export class FenceTests {
  readonly #table: Table;

  constructor(table: Table) {
    this.#table = table;
  }

  /** @throws BatonError LeaseUnreachable, or LeaseInvalid if the item is malformed. */
  read(validator: ValidatorId, signal?: AbortSignal): Promise<FenceTestRecord | undefined> {
    return readParsed(this.#table, itemKeys.fenceTest(validator), fenceTestRecord, signal, {
      validator,
    });
  }

  /**
   * Overwrites the previous record. Of two concurrent tests, the later write wins.
   * @throws BatonError LeaseUnreachable.
   */
  async write(record: FenceTestRecord, signal?: AbortSignal): Promise<void> {
    await putItem(this.#table, itemKeys.fenceTest(record.validator), record, null, signal);
  }
}
