import type { UnusedBox } from '../../../adapters/aws/stores/unused-boxes.ts';
import type { Batch, Vault } from '../../../adapters/aws/stores/vault.ts';
import { hashKeySet } from '../../../chains/ethereum/keys/key-set.ts';

/**
 * Takes a vault apart into boxes that can be kept.
 * @param batches null for a single key, and for a set whose keys are not known.
 */
export const splitVault = (vault: Vault, batches: readonly Batch[] | null): UnusedBox[] => {
  if (!batches) return [{ sealed: vault }];
  const { watermark, imported } = vault;
  return batches.map(({ publicKeys, ...box }, index) => ({
    sealed: { ...box, publicKey: hashKeySet(publicKeys), watermark, imported },
    batch: { publicKeys, index },
  }));
};
