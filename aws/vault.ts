import * as z from 'zod';
import { hashOf } from '../core/canonical.ts';
import type { ValidatorId } from '../core/safety/ids.ts';
import { watermark } from '../core/safety/watermark.ts';
import { absent, keyOf, putItem, readParsed, type Condition, type Table } from './items.ts';

/**
 * A validator's sealed key, and the replacement that waits for admission.
 *
 *     baton seal ──▶ vault#ID#staged ── baton apply ──▶ vault#ID ── ReleaseKey ──▶ a node
 */

export const vault = z.strictObject({
  box: z.string(),
  dataKey: z.string(),
  /** Absent if the file was sealed unparsed. */
  publicKey: z.string().optional(),
  /** `seal` could not parse the file, or was told not to. The first release did not record this. */
  raw: z.literal(true).optional(),
  watermark: watermark.optional(),
});
export type Vault = z.infer<typeof vault>;

/** Empty when nothing is staged: a custodian may put items, but not delete them. */
const stagedItem = z.strictObject({ vault: vault.optional(), hash: z.string().optional() });

const isSame = (a: Vault | undefined, b: Vault): boolean =>
  a !== undefined && hashOf(a) === hashOf(b);

/** KMS makes a new data key for every seal, so it identifies the write. */
const unchanged = (current: Vault | undefined): Condition =>
  current === undefined
    ? absent
    : { text: '#dataKey = :dataKey', values: { ':dataKey': current.dataKey } };

export class Vaults {
  readonly #table: Table;

  constructor(table: Table) {
    this.#table = table;
  }

  /** The key that nodes receive. Never a staged one. */
  read(validator: ValidatorId, signal?: AbortSignal): Promise<Vault | undefined> {
    return readParsed(this.#table, keyOf.vault(validator), vault, signal);
  }

  async write(validator: ValidatorId, record: Vault): Promise<void> {
    await putItem(this.#table, keyOf.vault(validator), record, null);
  }

  async readStaged(validator: ValidatorId): Promise<Vault | undefined> {
    return (await readParsed(this.#table, keyOf.stagedVault(validator), stagedItem))?.vault;
  }

  /** Replaces any key that was staged before. */
  async stage(validator: ValidatorId, record: Vault): Promise<void> {
    const item = { vault: record, hash: hashOf(record) };
    await putItem(this.#table, keyOf.stagedVault(validator), item, null);
  }

  /** Does nothing if another key has been staged since. */
  async discard(validator: ValidatorId, staged: Vault): Promise<void> {
    const isStaged = { text: '#hash = :hash', values: { ':hash': hashOf(staged) } };
    await putItem(this.#table, keyOf.stagedVault(validator), {}, isStaged);
  }

  /**
   * Makes exactly this staged key the sealed key. Safe to repeat after an interruption.
   * @returns false if another key was staged or sealed in the meantime.
   */
  async promote(validator: ValidatorId, staged: Vault): Promise<boolean> {
    // Read first, so that the condition below fails if a later key is promoted in between.
    const current = await this.read(validator);
    const waiting = await this.readStaged(validator);
    if (waiting === undefined) return isSame(await this.read(validator), staged);
    if (!isSame(waiting, staged)) return false;
    const pk = keyOf.vault(validator);
    const { outcome } = await putItem(this.#table, pk, staged, unchanged(current));
    if (outcome === 'refused') return false;
    await this.discard(validator, staged);
    return true;
  }
}
