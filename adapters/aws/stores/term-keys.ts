import { hashJson } from '../../../core/canonical.ts';
import type { NodeId, ValidatorId } from '../../../core/safety/ids.ts';
import type { Sealed } from '../../../core/safety/lease.ts';
import {
  belongsTo,
  hashPrefix,
  identity,
  maxInlineBoxLength,
  parseLeaseBox,
  termKeys,
  type Identity,
  type ReleasedKey,
  type TermKeys,
} from '../../../core/safety/term-keys.ts';
import { itemKeys, noLaterTerm, putIf, putItem, readParsed, type Table } from './items.ts';
import { listBoxes, type Vault } from './vault.ts';

/** Identifies the vault's current keys in a lease. A small box stands for itself. */
export const getVaultId = (vault: Vault): string => {
  if (!vault.batches && vault.box.length <= maxInlineBoxLength) return vault.box;
  const boxes = listBoxes(vault).map(({ box }) => box);
  return `${hashPrefix}${hashJson({ boxes, publicKey: vault.publicKey })}`;
};

/** Whether a lease or a membership has exactly the vault's current keys. */
export const isReleaseOf = (sealed: Sealed | null | undefined, vault: Vault): boolean => {
  const id = sealed && parseLeaseBox(sealed).id;
  return id === getVaultId(vault) || (!vault.batches && id === vault.box);
};

interface Recipient {
  readonly validator: ValidatorId;
  readonly node: NodeId;
}

/** The items that tell a guard its keys. Its node can read them, but not write them. */
export const termKeyRecords = (table: Table) => ({
  readIdentity(
    { validator, node }: Recipient,
    signal?: AbortSignal,
  ): Promise<Identity | undefined> {
    return readParsed(table, itemKeys.identity(validator, node), identity, signal);
  },

  async writeIdentity({ validator, node }: Recipient, value: Identity): Promise<void> {
    await putItem(table, itemKeys.identity(validator, node), value, null);
  },

  /** The item that this term has used. It may be that of an earlier or a later term. */
  readLastTermKeys(
    { validator, node }: Recipient,
    term: number,
    signal?: AbortSignal,
  ): Promise<TermKeys | undefined> {
    return readParsed(table, itemKeys.termKeys(validator, node, term), termKeys, signal);
  },

  /** Undefined unless the stored keys are those of this release. */
  async readTermKeys(
    { validator, node }: Recipient,
    released: ReleasedKey,
    signal?: AbortSignal,
  ): Promise<TermKeys | undefined> {
    const pk = itemKeys.termKeys(validator, node, released.term);
    const stored = await readParsed(table, pk, termKeys, signal);
    return stored && belongsTo(stored, released) ? stored : undefined;
  },

  /** @returns false if the keys of a later term are stored. */
  writeTermKeys(
    { validator, node }: Recipient,
    value: TermKeys,
    signal?: AbortSignal,
  ): Promise<boolean> {
    const pk = itemKeys.termKeys(validator, node, value.term);
    return putIf(table, pk, value, noLaterTerm(value.term), signal);
  },
});
