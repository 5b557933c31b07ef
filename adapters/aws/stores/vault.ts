import * as z from 'zod';
import { hashJson } from '../../../core/canonical.ts';
import type { ValidatorId } from '../../../core/safety/ids.ts';
import { watermark } from '../../../core/safety/watermark.ts';
import { absent, itemKeys, putItem, readParsed, type Condition, type Table } from './items.ts';

/**
 * A validator's sealed key, and the replacement that waits for admission.
 *
 *     baton seal ──▶ vault#ID#staged ── baton apply ──▶ vault#ID ── ReleaseKey ──▶ a node
 */

/** The functions of the first release reject this item if it has any other field. */
const keyItem = z.strictObject({
  box: z.string(),
  dataKey: z.string(),
  /** Absent if the file was sealed unparsed. */
  publicKey: z.string().optional(),
  watermark: watermark.optional(),
});

/** What `seal` records for admission, in an item of its own. Earlier releases recorded none of it. */
const detailsItem = z.strictObject({
  /** `seal` could not parse the file, or was told not to. */
  raw: z.literal(true).optional(),
  /** Solana: the public key that signs votes. */
  voter: z.string().optional(),
  /** The watermark comes from `--state`; with the network, if that file names one. */
  imported: z.strictObject({ network: z.string().optional() }).optional(),
});

export const vault = keyItem.extend(detailsItem.shape);
export type Vault = z.infer<typeof vault>;

/** Empty when nothing is staged: a custodian may put items, but not delete them. */
const stagedItem = z.strictObject({ vault: vault.optional(), hash: z.string().optional() });

const detailsKey = (validator: ValidatorId, key: Vault): string =>
  `${itemKeys.vault(validator)}#details#${hashJson(key)}`;

const isSame = (a: Vault | undefined, b: Vault): boolean =>
  a !== undefined && hashJson(a) === hashJson(b);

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

  /** The key that nodes receive, without its details. Never a staged one. */
  readKey(validator: ValidatorId, signal?: AbortSignal): Promise<Vault | undefined> {
    return readParsed(this.#table, itemKeys.vault(validator), keyItem, signal);
  }

  /** The same key, with the details that admission checks. */
  async read(validator: ValidatorId): Promise<Vault | undefined> {
    const key = await this.readKey(validator);
    if (key === undefined) return undefined;
    const pk = detailsKey(validator, key);
    return { ...key, ...(await readParsed(this.#table, pk, detailsItem)) };
  }

  async write(validator: ValidatorId, record: Vault): Promise<void> {
    await this.#put(validator, record, null);
  }

  /** @returns false if the sealed key is no longer `current`. */
  replace(validator: ValidatorId, record: Vault, current: Vault | undefined): Promise<boolean> {
    return this.#put(validator, record, unchanged(current));
  }

  /** The details go first, under the key's hash, so a key never has those of another. */
  async #put(validator: ValidatorId, record: Vault, condition: Condition | null): Promise<boolean> {
    const { raw, voter, imported, ...key } = record;
    if ((raw ?? voter ?? imported) !== undefined) {
      const pk = detailsKey(validator, key);
      await putItem(this.#table, pk, { raw, voter, imported }, null);
    }
    return (
      (await putItem(this.#table, itemKeys.vault(validator), key, condition)).outcome === 'done'
    );
  }

  async readStaged(validator: ValidatorId): Promise<Vault | undefined> {
    return (await readParsed(this.#table, itemKeys.stagedVault(validator), stagedItem))?.vault;
  }

  /** Replaces any key that was staged before. */
  async stage(validator: ValidatorId, record: Vault): Promise<void> {
    const item = { vault: record, hash: hashJson(record) };
    await putItem(this.#table, itemKeys.stagedVault(validator), item, null);
  }

  /** Does nothing if another key has been staged since. */
  async discard(validator: ValidatorId, staged: Vault): Promise<void> {
    const isStaged = { text: '#hash = :hash', values: { ':hash': hashJson(staged) } };
    await putItem(this.#table, itemKeys.stagedVault(validator), {}, isStaged);
  }

  /**
   * Makes exactly this staged key the sealed key. Safe to repeat after an interruption.
   * @returns false if another key was staged or sealed in the meantime.
   */
  async promote(validator: ValidatorId, staged: Vault): Promise<boolean> {
    // Read first, so that the condition below fails if a later key is promoted in between.
    const current = await this.readKey(validator);
    const currentlyStaged = await this.readStaged(validator);
    if (currentlyStaged === undefined) return isSame(await this.read(validator), staged);
    if (!isSame(currentlyStaged, staged)) return false;
    if (!(await this.replace(validator, staged, current))) return false;
    await this.discard(validator, staged);
    return true;
  }
}
