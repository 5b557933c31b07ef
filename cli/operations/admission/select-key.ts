import type { Vault } from '../../../adapters/aws/stores/vault.ts';
import { hasKeySet } from '../../../core/admission/keys.ts';
import type { ValidatorConfig } from '../../../core/config/config.ts';
import { BatonError } from '../../../core/errors.ts';
import type { Context } from '../context.ts';
import { checkKmsKey } from '../kms-key.ts';
import { requireNetwork, checkSealedKey } from '../seal/compare-key.ts';
import { deriveKeySet, type DerivedKey } from './key-set.ts';

export interface SelectedKey {
  /** The key that nodes will receive. Undefined for a key that stays in KMS. */
  readonly vault: Vault | undefined;
  /** The same key, if it still has to replace the sealed one. */
  readonly staged: Vault | undefined;
  /** Set if admission has built `staged` from the sealed set of keys. */
  readonly derived?: DerivedKey;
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
    const derived =
      mayPromote && hasKeySet(config)
        ? await deriveKeySet(context, config, { stored, sealed, addition })
        : null;
    const mismatch = await checkSealedKey(context, config, derived?.vault ?? sealed);
    if (mismatch) throw unused ?? mismatch;
    if (unused) warnUnused(context, unused);
    if (derived) return { vault: derived.vault, staged: derived.vault, derived };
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
