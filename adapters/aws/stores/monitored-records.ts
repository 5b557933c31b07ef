import * as z from 'zod';
import { hashJson } from '../../../core/canonical.ts';
import {
  hasNodes,
  monitoredConfig,
  validatorConfig,
  type MonitoredConfig,
  type ValidatorConfig,
} from '../../../core/config/config.ts';
import type { ValidatorId } from '../../../core/safety/ids.ts';
import { readIdList, updateIdList } from './config-records.ts';
import { absent, fromItem, invalid, itemKeys, putIf, readItem, type Table } from './items.ts';
import { ParseCache } from './parse-cache.ts';

const monitoredItem = z.strictObject({
  config: monitoredConfig,
  /** The rest of a prepared validator's configuration. It is apart, so that Watch sees no nodes. */
  prepared: validatorConfig
    .pick({ custody: true, kmsKey: true, holder: true, nodes: true })
    .optional(),
  /** Of both parts. */
  hash: z.string().length(64),
  /** When it was applied. */
  atMs: z.number(),
  /** Custodians may delete no item, and Watch needs the configuration to resolve its alerts. */
  removed: z.literal(true).optional(),
});
export type StoredMonitored = z.infer<typeof monitoredItem>;

/** The whole configuration of a prepared validator, or undefined for one without nodes. */
export const toPreparedConfig = (
  stored: StoredMonitored | undefined,
): ValidatorConfig | undefined => stored?.prepared && { ...stored.config, ...stored.prepared };

const splitConfig = (whole: MonitoredConfig): Pick<StoredMonitored, 'config' | 'prepared'> => {
  if (!hasNodes(whole)) return { config: whole };
  const { custody, kmsKey, holder, nodes, ...config } = whole;
  return { config, prepared: { custody, kmsKey, holder, nodes } };
};

/**
 * The validators that are not enrolled: those without nodes, and the prepared ones, which have nodes
 * but sign with their own key. They have their own list and items, so that no failover and no
 * earlier release ever reads one.
 */
export class MonitoredRecords {
  readonly #table: Table;
  readonly #cache = new ParseCache<StoredMonitored>();

  constructor(table: Table) {
    this.#table = table;
  }

  /** An id that is also in the fleet has been enrolled, and must be ignored here. */
  list(signal?: AbortSignal): Promise<ValidatorId[]> {
    return readIdList(this.#table, itemKeys.monitoredList(), signal);
  }

  async read(validator: ValidatorId, signal?: AbortSignal): Promise<StoredMonitored | undefined> {
    const stored = await this.readLast(validator, signal);
    return stored?.removed ? undefined : stored;
  }

  /** An interrupted enrolment leaves this behind, so an enrolled configuration takes precedence. */
  async readPrepared(
    validator: ValidatorId,
    signal?: AbortSignal,
  ): Promise<ValidatorConfig | undefined> {
    return toPreparedConfig(await this.read(validator, signal));
  }

  /** Also returns a validator that has been removed. */
  async readLast(
    validator: ValidatorId,
    signal?: AbortSignal,
  ): Promise<StoredMonitored | undefined> {
    const pk = itemKeys.monitored(validator);
    const item = await readItem(this.#table, pk, signal);
    if (item === undefined) return undefined;
    const stored = this.#cache.get(pk, item, () => fromItem(item, monitoredItem, pk));
    if (stored.config.id === validator) return stored;
    throw invalid(pk, `it is the configuration of ${stored.config.id}`);
  }

  /**
   * A configuration with nodes is stored as prepared. Watch finds a new validator only after
   * `addToList`.
   * @param options.over the hash of the configuration to replace, or null if there must be none.
   * @returns false if a different configuration is stored.
   */
  write(
    config: MonitoredConfig,
    { over, atMs }: { readonly over: string | null; readonly atMs: number },
  ): Promise<boolean> {
    const condition =
      over === null
        ? { ...absent, text: `${absent.text} OR attribute_exists(#removed)` }
        : { text: '#hash = :over AND attribute_not_exists(#removed)', values: { ':over': over } };
    const item = { ...splitConfig(config), hash: hashJson(config), atMs };
    return putIf(this.#table, itemKeys.monitored(config.id), item, condition);
  }

  /** Only for advice. No decision about a key may rely on it. */
  async hasSealNote(validator: ValidatorId): Promise<boolean> {
    return (await readItem(this.#table, itemKeys.sealNote(validator))) !== undefined;
  }

  async writeSealNote(validator: ValidatorId, atMs: number): Promise<void> {
    await putIf(this.#table, itemKeys.sealNote(validator), { atMs }, null);
  }

  addToList(validators: readonly ValidatorId[]): Promise<void> {
    return updateIdList(this.#table, itemKeys.monitoredList(), (current) => [
      ...new Set([...current, ...validators]),
    ]);
  }

  /** Safe to repeat after an interruption. */
  async remove(validator: ValidatorId): Promise<void> {
    const stored = await this.read(validator);
    if (stored) {
      await putIf(this.#table, itemKeys.monitored(validator), { ...stored, removed: true }, null);
    }
    await updateIdList(this.#table, itemKeys.monitoredList(), (current) =>
      current.filter((id) => id !== validator),
    );
  }
}
