import { deflateRawSync, inflateRawSync } from 'node:zlib';
import { toStoredRecord } from '../../../core/health/record.ts';
import { storedHealth, type StoredHealth } from '../../../core/health/stored.ts';
import { parseCompatible } from '../../../core/other-builds.ts';
import type { ValidatorId } from '../../../core/safety/ids.ts';
import { readIdList } from './config-records.ts';
import { deleteItem, invalid, itemKeys, putItem, readItem, type Table } from './items.ts';

const maxInflatedBytes = 1_000_000;

/** The items of duty health. Only the home vantage's watchers write them. */
export class HealthRecords {
  readonly #table: Table;

  constructor(table: Table) {
    this.#table = table;
  }

  /** @throws BatonError LeaseUnreachable or LeaseInvalid. */
  async read(validator: ValidatorId, signal?: AbortSignal): Promise<StoredHealth | undefined> {
    const pk = itemKeys.health(validator);
    const item = await readItem(this.#table, pk, signal);
    if (item === undefined) return undefined;
    try {
      const bytes = item['deflated']?.B ?? new Uint8Array();
      const text = inflateRawSync(bytes, { maxOutputLength: maxInflatedBytes }).toString();
      return parseCompatible(storedHealth, JSON.parse(text), { what: pk, code: 'LeaseInvalid' });
    } catch (cause) {
      throw invalid(pk, 'the item contains no health record that this version can read', cause);
    }
  }

  /** Compressed, because each started kilobyte is billed, for each validator and minute. */
  async write(validator: ValidatorId, health: StoredHealth, signal?: AbortSignal): Promise<void> {
    const record = toStoredRecord(health.record);
    const deflated = deflateRawSync(JSON.stringify({ ...health, record }));
    await putItem(this.#table, itemKeys.health(validator), { deflated }, null, signal);
  }

  delete(validator: ValidatorId, signal?: AbortSignal): Promise<void> {
    return deleteItem(this.#table, itemKeys.health(validator), signal);
  }

  /** The validators that may have a record, by which Watch notices that one has been removed. */
  readRoster(signal?: AbortSignal): Promise<ValidatorId[]> {
    return readIdList(this.#table, itemKeys.healthRoster(), signal);
  }

  async writeRoster(validators: readonly ValidatorId[], signal?: AbortSignal): Promise<void> {
    await putItem(this.#table, itemKeys.healthRoster(), { validators }, null, signal);
  }
}
