import type { UnusedBox } from '../../../adapters/aws/stores/unused-boxes.ts';
import { listBatches } from '../../../adapters/aws/stores/vault-batches.ts';
import { listBoxes, type Vault } from '../../../adapters/aws/stores/vault.ts';
import { hasKeySet, listNamedKeys } from '../../../core/admission/keys.ts';
import type { ValidatorConfig } from '../../../core/config/config.ts';
import { BatonError } from '../../../core/errors.ts';
import type { Context } from '../context.ts';
import { checkKmsKey } from '../kms-key.ts';
import { readBatches } from '../seal/add-keys.ts';
import { isKeySetStale, listPublicKeys } from '../seal/chain-keys.ts';
import { requireNetwork, checkSealedKey } from '../seal/compare-key.ts';
import { deriveKeySet, type DerivedKey } from './key-set.ts';
import { splitVault } from '../seal/split-vault.ts';

export interface SelectedKey {
  /** The key that nodes will receive. Undefined for a key that stays in KMS. */
  readonly vault: Vault | undefined;
  /** The same key, if it still has to replace the sealed one. */
  readonly staged: Vault | undefined;
  /** Set if admission has built `staged` from boxes that were sealed earlier. */
  readonly derived?: DerivedKey;
  /** The public keys that come back, and may have gone to another signer meanwhile. */
  readonly returning?: readonly string[];
}

interface SelectOptions {
  readonly mayPromote: boolean;
  readonly isEnrolling?: boolean;
  readonly stored?: ValidatorConfig | undefined;
}

const prepareHint = '. To store only its nodes and test their fences first, add --prepare.';

export const isMatch = async (
  context: Context,
  config: ValidatorConfig,
  vault: Vault,
): Promise<boolean> => (await checkSealedKey(context, config, vault)) === null;

export const warnUnused = ({ output }: Context, cause: BatonError): void => {
  output.progress(`! The replacement key stays unused. ${cause.message}`);
};

/** A removal or a return stages nothing, so only the vault shows that its `apply` was interrupted. */
export const isChangeUnfinished = async (
  context: Context,
  stored: ValidatorConfig,
): Promise<boolean> => {
  const { records } = context;
  const [named] = listNamedKeys(stored.chain);
  const sealed = named === undefined ? undefined : await records.readVault(stored.id);
  if (sealed?.publicKey === undefined || sealed.publicKey === named) return false;
  if (hasKeySet(stored)) {
    return isKeySetStale(stored, sealed) && (await readBatches(context, stored, sealed)) !== null;
  }
  return (await records.unusedBoxes.list(stored.id)).some((box) => box.sealed.publicKey === named);
};

/** The configuration may name a key that an earlier `apply` has replaced. */
const findReplacedKey = async (
  context: Context,
  config: ValidatorConfig,
  base: Vault,
): Promise<DerivedKey | null> => {
  for (const { sealed: vault } of await context.records.unusedBoxes.list(config.id)) {
    if (vault.publicKey !== undefined && (await isMatch(context, config, vault))) {
      return { vault, base, consumed: undefined, returning: listPublicKeys(config) };
    }
  }
  return null;
};

/**
 * The key that matches the configuration and the network: the staged one if it does, else the sealed
 * one. A key that was staged for a later edit of the file must not block other changes.
 * @throws BatonError KeyMissing or KeyInvalid.
 */
export const selectKey = async (
  context: Context,
  config: ValidatorConfig,
  { mayPromote, isEnrolling = false, stored = config }: SelectOptions,
): Promise<SelectedKey> => {
  const { records } = context;
  await checkKmsKey(context, config);
  const sealed = await records.vaults.read(config.id);
  const staged = mayPromote ? await records.vaults.readStaged(config.id) : undefined;
  const addition = staged?.addsTo === undefined ? undefined : staged;
  const unused = staged && !addition ? await checkSealedKey(context, config, staged) : undefined;
  if (unused === null) return { vault: staged, staged };
  if (sealed) {
    let derived =
      mayPromote && hasKeySet(config)
        ? await deriveKeySet(context, config, { stored, sealed, addition })
        : null;
    const mismatch = await checkSealedKey(context, config, derived?.vault ?? sealed);
    if (mismatch) {
      derived = mayPromote ? await findReplacedKey(context, config, sealed) : null;
      if (!derived) throw unused ?? mismatch;
    }
    if (unused) warnUnused(context, unused);
    if (derived) {
      const { vault, returning } = derived;
      return { vault, staged: vault, derived, returning };
    }
  } else if (unused) {
    throw unused;
  } else if (config.kmsKey !== undefined) {
    await requireNetwork(context, config);
  } else {
    throw new BatonError('KeyMissing', `${config.id}: no key is sealed`, {
      fix: `baton seal ${config.id} --key-file FILE, then run this again${isEnrolling ? prepareHint : ''}`,
    });
  }
  return { vault: sealed, staged: undefined };
};

/**
 * Copies each box that `installKey` will take out of use. Call it while the stored configuration
 * still names the keys in those boxes.
 */
export const keepDisplacedBoxes = async (
  context: Context,
  config: ValidatorConfig,
  { staged, derived }: SelectedKey,
): Promise<void> => {
  const { records } = context;
  const sealed = staged && (derived?.base ?? (await records.vaults.read(config.id)));
  if (!staged || !sealed) return;
  const stored = (await records.readConfig(config.id))?.config ?? config;
  const addition = derived?.consumed;
  const boxes = [
    ...(addition ? splitVault(addition, listBatches(addition)) : []),
    ...splitVault(sealed, await readBatches(context, stored, sealed)),
  ];
  const displaced = new Map<string, UnusedBox>(boxes.map((box) => [box.sealed.box, box]));
  for (const { box } of listBoxes(staged)) displaced.delete(box);
  await records.unusedBoxes.add(config.id, [...displaced.values()]);
};

/** @returns false if somebody has sealed another key since it was selected. */
export const installKey = async (
  { records: { vaults } }: Context,
  { id }: ValidatorConfig,
  { staged, derived }: SelectedKey,
): Promise<boolean> => {
  if (!derived) return !staged || vaults.promote(id, staged);
  if (!(await vaults.replace(id, derived.vault, derived.base))) return false;
  if (derived.consumed) await vaults.discard(id, derived.consumed);
  return true;
};
