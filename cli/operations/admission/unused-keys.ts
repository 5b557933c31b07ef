import type { UnusedBox } from '../../../adapters/aws/stores/unused-boxes.ts';
import { listHeldKeys } from '../../../adapters/aws/stores/vault-batches.ts';
import type { Batch, Vault } from '../../../adapters/aws/stores/vault.ts';
import { hashKeySet } from '../../../chains/ethereum/keys/key-set.ts';

/** Takes a vault apart into boxes that can be kept, and puts them back. */

/** @param batches null for a single key, and for a set whose keys are not known. */
export const splitVault = (vault: Vault, batches: readonly Batch[] | null): UnusedBox[] => {
  if (!batches) return [{ sealed: vault }];
  const { watermark, imported } = vault;
  return batches.map(({ publicKeys, ...box }, index) => ({
    sealed: { ...box, publicKey: hashKeySet(publicKeys), watermark, imported },
    batch: { publicKeys, index },
  }));
};

type UnusedBatch = UnusedBox & { readonly batch: NonNullable<UnusedBox['batch']> };

/** The boxes that supply the missing keys. Nodes get whole boxes, so those with fewer unlisted keys win. */
export const selectUnused = (
  unused: readonly UnusedBox[],
  keys: { readonly listed: readonly string[]; readonly missing: readonly string[] },
): UnusedBatch[] => {
  const listed = new Set(keys.listed);
  const missing = new Set(keys.missing);
  const countUnlisted = ({ batch }: UnusedBatch): number =>
    batch.publicKeys.filter((key) => !listed.has(key)).length;
  const candidates = unused
    .filter((box): box is UnusedBatch => box.batch !== undefined)
    .toSorted((a, b) => countUnlisted(a) - countUnlisted(b));
  const selected: UnusedBatch[] = [];
  for (const candidate of candidates) {
    const { publicKeys } = candidate.batch;
    if (publicKeys.some((key) => missing.has(key))) selected.push(candidate);
    for (const key of publicKeys) missing.delete(key);
  }
  return selected;
};

/**
 * Each box returns to its index, and displaces those that it makes redundant. An `undo` thus yields
 * exactly the earlier vault, and a holder that still has that one needs no new term.
 */
export const restoreBatches = (
  existing: readonly Batch[],
  restored: readonly UnusedBatch[],
  listed: readonly string[],
): Batch[] => {
  const supplied = new Set(listHeldKeys(restored.map(({ batch }) => batch)));
  const needed = new Set(listed.filter((key) => !supplied.has(key)));
  const batches = existing.filter(({ publicKeys }) => publicKeys.some((key) => needed.has(key)));
  for (const { sealed, batch } of restored.toSorted((a, b) => a.batch.index - b.batch.index)) {
    const { box, dataKey } = sealed;
    batches.splice(batch.index, 0, { box, dataKey, publicKeys: batch.publicKeys });
  }
  return batches;
};
