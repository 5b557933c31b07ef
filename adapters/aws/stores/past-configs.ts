import * as z from 'zod';
import { hashJson } from '../../../core/canonical.ts';
import { type ValidatorConfig, validatorConfig } from '../../../core/config/config.ts';
import type { ValidatorId } from '../../../core/safety/ids.ts';
import { fromItem, itemKeys, putItem, readItem, readParsed, type Table } from './items.ts';

const previousConfig = z.strictObject({
  config: validatorConfig,
  /** Hash of the configuration that replaced it. */ next: z.string(),
});

const retirement = z.strictObject({
  config: validatorConfig,
  by: z.string(),
  atMs: z.number(),
  /**
   * Where its key went: the ARN of another stack's custody key, or the id of another validator in
   * this stack. Once this is set, the retirement cannot be undone.
   */
  carriedTo: z.string().optional(),
});
export type Retirement = z.infer<typeof retirement>;

export const isExported = (retired: Retirement | undefined): boolean =>
  retired?.carriedTo?.startsWith('arn:') === true;

/**
 * Configurations that are no longer in force: the one before the last change, and that of a retired
 * validator.
 */
export class PastConfigs {
  readonly #table: Table;

  constructor(table: Table) {
    this.#table = table;
  }

  /** Call this before `next` is written. */
  async savePrevious(config: ValidatorConfig, next: ValidatorConfig): Promise<void> {
    await putItem(
      this.#table,
      itemKeys.configBefore(config.id),
      { config, next: hashJson(next) },
      null,
    );
  }

  /** The configuration that the one with this hash replaced. */
  async readPrevious(validator: ValidatorId, hash: string): Promise<ValidatorConfig | undefined> {
    const stored = await readParsed(this.#table, itemKeys.configBefore(validator), previousConfig);
    return stored?.next === hash ? stored.config : undefined;
  }

  async retirement(validator: ValidatorId): Promise<Retirement | undefined> {
    const pk = itemKeys.config(validator);
    const item = await readItem(this.#table, pk);
    return item?.['retired'] && fromItem(item, z.strictObject({ retired: retirement }), pk).retired;
  }

  /**
   * Replaces the configuration, so that no function of any build can act on the validator. This and
   * the following writes return false if another write came first.
   */
  retire(retired: Retirement, expectedHash: string): Promise<boolean> {
    return this.#replace(retired.config, { retired }, '#hash = :over', { ':over': expectedHash });
  }

  markCarried(retired: Retirement, carriedTo: string): Promise<boolean> {
    return this.#replaceRetired(retired, { retired: { ...retired, carriedTo } });
  }

  restore(retired: Retirement): Promise<boolean> {
    return this.#replaceRetired(retired, {
      config: retired.config,
      hash: hashJson(retired.config),
    });
  }

  #replaceRetired({ config, atMs }: Retirement, item: Record<string, unknown>): Promise<boolean> {
    const notCarried = ['#retired.#atMs = :atMs', 'attribute_not_exists(#retired.#carriedTo)'].join(
      ' AND ',
    );
    return this.#replace(config, item, notCarried, { ':atMs': atMs });
  }

  async #replace(
    { id }: ValidatorConfig,
    item: Record<string, unknown>,
    text: string,
    values: Record<string, unknown>,
  ): Promise<boolean> {
    return (
      (await putItem(this.#table, itemKeys.config(id), item, { text, values })).outcome === 'done'
    );
  }
}
