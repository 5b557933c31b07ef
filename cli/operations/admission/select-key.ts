import type { Vault } from '../../../adapters/aws/stores/vault.ts';
import type { ValidatorConfig } from '../../../core/config/config.ts';
import { BatonError } from '../../../core/errors.ts';
import type { Context } from '../context.ts';
import { checkKmsKey } from '../kms-key.ts';
import { requireNetwork, checkSealedKey } from '../seal/compare-key.ts';

export interface SelectedKey {
  /** The key that nodes will receive. Undefined for a key that stays in KMS. */
  readonly vault: Vault | undefined;
  /** The same key, if it still has to replace the sealed one. */
  readonly staged: Vault | undefined;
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
  {
    mayPromote,
    isEnrolling = false,
  }: { readonly mayPromote: boolean; readonly isEnrolling?: boolean },
): Promise<SelectedKey> => {
  const { records } = context;
  await checkKmsKey(context, config);
  const sealed = await records.vaults.read(config.id);
  const staged = mayPromote ? await records.vaults.readStaged(config.id) : undefined;
  if (staged) {
    const mismatch = await checkSealedKey(context, config, staged);
    if (!mismatch) return { vault: staged, staged };
    if (!sealed || !(await isMatch(context, config, sealed))) throw mismatch;
    warnUnused(context, mismatch);
  } else if (sealed) {
    const mismatch = await checkSealedKey(context, config, sealed);
    if (mismatch) throw mismatch;
  } else if (config.kmsKey !== undefined) {
    await requireNetwork(context, config);
  } else {
    throw new BatonError('KeyMissing', `${config.id}: no key is sealed`, {
      fix: `baton seal ${config.id} --key-file FILE, then run this again${isEnrolling ? prepareHint : ''}`,
    });
  }
  return { vault: sealed, staged: undefined };
};
