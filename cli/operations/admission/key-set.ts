import { restoreBatches, selectUnused } from '../../../adapters/aws/stores/unused-boxes.ts';
import {
  hashBoxes,
  joinBatches,
  listAddedBatches,
  listBatches,
  listHeldKeys,
} from '../../../adapters/aws/stores/vault-batches.ts';
import type { Batch, Vault } from '../../../adapters/aws/stores/vault.ts';
import { hashKeySet } from '../../../chains/ethereum/keys/key-set.ts';
import { formatMergeCommand } from '../../../core/admission/keys.ts';
import type { ValidatorConfig } from '../../../core/config/config.ts';
import { BatonError } from '../../../core/errors.ts';
import { followsIdentity } from '../../../core/guard/builds.ts';
import type { Context } from '../context.ts';
import { isStackOlder } from '../plan/monitored-changes.ts';
import { readBatches, requireRoom } from '../seal/add-keys.ts';
import { formatFirstFew } from '../seal/read-key.ts';
import { listPublicKeys } from '../seal/chain-keys.ts';
import { splitVault } from '../seal/split-vault.ts';
import { maxOfKind } from '../../../core/safety/watermark.ts';

/** Fits a sealed set of keys to an edited configuration, without opening a box. */

export interface DerivedKey {
  readonly vault: Vault;
  /** It may replace only this vault. */
  readonly base: Vault;
  /** The staged addition that it makes obsolete. */
  readonly consumed: Vault | undefined;
  /** The public keys that join without having just been sealed. */
  readonly returning: readonly string[];
}

interface StoredKeys {
  readonly stored: ValidatorConfig;
  readonly sealed: Vault;
  /** What `seal --add` has staged. */
  readonly addition: Vault | undefined;
}

/** Nodes can open a whole box, so a new one must hold no key that admission does not see. */
const selectListed = (
  { output }: Context,
  config: ValidatorConfig,
  added: readonly Batch[],
): Batch[] => {
  const listed = new Set(listPublicKeys(config));
  const unlisted = listHeldKeys(added).filter((key) => !listed.has(key));
  if (unlisted.length > 0) {
    output.progress(
      `! ${config.id}: chain.publicKeys lacks the staged keys ${formatFirstFew(unlisted)}. They are left out, as are all keys that were sealed with them.`,
    );
  }
  return added.filter(({ publicKeys }) => publicKeys.every((key) => listed.has(key)));
};

/**
 * @returns null if the vault needs no change, or its keys are not known.
 * @throws BatonError KeyInvalid if a configured key is in no box.
 */
export const deriveKeySet = async (
  context: Context,
  config: ValidatorConfig,
  { stored, sealed, addition }: StoredKeys,
): Promise<DerivedKey | null> => {
  const { id } = config;
  const existing = await readBatches(context, stored, sealed);
  if (!existing) return null;
  const staged = listAddedBatches(sealed, addition);
  const added = selectListed(context, config, staged);
  const isOutdated = addition !== undefined && staged.length === 0;
  const listed = listPublicKeys(config);
  const publicKey = hashKeySet(listed);
  if (publicKey === sealed.publicKey && !isOutdated && added.length === 0) return null;

  const listMissing = (batches: readonly Batch[]): string[] => {
    const held = new Set(listHeldKeys(batches));
    return listed.filter((key) => !held.has(key));
  };
  const absent = listMissing([...existing, ...added]);
  const unused = [
    ...(absent.length > 0 ? await context.records.unusedBoxes.list(id) : []),
    ...(isOutdated ? splitVault(addition, listBatches(addition)) : []),
  ];
  const restored = selectUnused(unused, { listed, missing: absent });
  const batches = restoreBatches([...existing, ...added], restored, listed);
  const missing = listMissing(batches);
  if (missing.length > 0) {
    throw new BatonError(
      'KeyInvalid',
      `${id}: chain.publicKeys lists keys that are not sealed: ${formatFirstFew(missing)}`,
      {
        field: 'chain',
        fix: `Seal them, then run this again: baton seal ${id} --key-file KEYSTORES --password-file FILE --add --recovery age1… For a recovery copy, give --identity instead of --password-file.`,
      },
    );
  }
  requireRoom(id, batches, 'chain');
  const states = [
    addition && added.length > 0 ? addition : sealed,
    ...restored.map((box) => box.sealed),
  ];
  const watermark =
    maxOfKind(
      'eip3076',
      states.map((state) => state.watermark),
    ) ?? undefined;
  const imported = states.find((state) => state.imported)?.imported;
  const vault = { ...joinBatches(batches, listed), publicKey, watermark, imported };
  const removed = new Set([...(sealed.batches?.removed ?? []), ...absent]);
  return {
    vault,
    base: sealed,
    consumed: isOutdated || hashBoxes(vault) !== addition?.addsTo ? addition : undefined,
    returning: listMissing(added).filter((key) => removed.has(key)),
  };
};

/** @throws BatonError ConfigInvalid if the stack or a guard could not open a vault with `batches`. */
export const requireBatchSupport = async (
  context: Context,
  { id, nodes }: ValidatorConfig,
): Promise<void> => {
  const outdated = (await isStackOlder(context, 'batches')) ? ['the stack'] : [];
  for (const node of nodes) {
    const report = await context.records.readReport(id, node.id);
    if (report && !followsIdentity(report.build)) outdated.push(`the guard of ${node.name}`);
  }
  if (outdated.length === 0) return;
  throw new BatonError(
    'ConfigInvalid',
    `${id}: adding or removing single keys needs an upgrade of ${outdated.join(', ')}; nothing was written`,
    {
      reason: 'UpgradeRequired',
      field: `${id}.chain.publicKeys`,
      fix: `Run baton upgrade, or seal the whole new set: ${formatMergeCommand(id)} --file validators.yaml`,
    },
  );
};
