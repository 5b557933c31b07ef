import {
  fitsInVault,
  hashBoxes,
  joinBatches,
  listAddedBatches,
  listBatches,
  listHeldKeys,
} from '../../../adapters/aws/stores/vault-batches.ts';
import type { Batch, Vault } from '../../../adapters/aws/stores/vault.ts';
import { hashKeySet } from '../../../chains/ethereum/keys/key-set.ts';
import { formatMergeCommand, hasKeySet } from '../../../core/admission/keys.ts';
import type { ValidatorConfig } from '../../../core/config/config.ts';
import { BatonError } from '../../../core/errors.ts';
import type { ValidatorId } from '../../../core/safety/ids.ts';
import { nameSealedKeys } from '../../../functions/queries/admitted-config.ts';
import { listPublicKeys } from './chain-keys.ts';
import type { Context } from '../context.ts';
import { formatFirstFew } from './read-key.ts';
import type { Target, Warn } from './target.ts';

/** `baton seal --add`: the sealed keys plus one batch. */

export interface AdditionBase {
  readonly validator: ValidatorId;
  readonly sealed: Vault;
  readonly batches: readonly Batch[];
  /** The keys in use, which are not opened again. */
  readonly current: readonly string[];
  /** The batches of earlier additions that wait for `apply`. */
  readonly waiting: readonly Batch[];
}

/** @returns null if no stored configuration names the keys in the box. */
export const readBatches = async (
  context: Pick<Context, 'records'>,
  stored: ValidatorConfig,
  sealed: Vault,
): Promise<Batch[] | null> => {
  if (sealed.batches) return listBatches(sealed);
  const { publicKeys } = await nameSealedKeys(context, stored, sealed);
  return publicKeys ? listBatches(sealed, publicKeys) : null;
};

/** @throws BatonError InputInvalid if the validator has no set of keys to add to. */
export const readAdditionBase = async (
  context: Context,
  validator: ValidatorId,
  { stored, sealed, staged }: Target,
  warn: Warn,
): Promise<AdditionBase> => {
  const refuse = (
    reason: string,
    fix = `Seal all of its keys at once: baton seal ${validator} --key-file FILE --replace`,
  ): BatonError =>
    new BatonError('InputInvalid', `cannot add keys to ${validator}: ${reason}`, {
      field: '--add',
      fix,
    });
  if (stored && !hasKeySet(stored)) throw refuse(`kind ${stored.chain.kind} has no set of keys`);
  if (!stored || !sealed) throw refuse('it is not enrolled');
  if (staged && staged.addsTo === undefined) {
    throw refuse(
      'a replacement of all its keys is staged',
      'Install that first: baton apply validators.yaml',
    );
  }
  const batches = await readBatches(context, stored, sealed);
  if (!batches) throw refuse('no stored configuration names its sealed keys');
  const waiting = listAddedBatches(sealed, staged);
  if (staged && waiting.length === 0) {
    warn('This discards the keys staged earlier, because the sealed keys have changed since.');
  }
  const removed = new Set(sealed.batches?.removed);
  const current = listHeldKeys(batches).filter((key) => !removed.has(key));
  return { validator, sealed, batches, current, waiting };
};

/** @throws BatonError KeyInvalid if `--file` lacks a key. Any other file may be edited later. */
export const checkListed = (
  { config, isNamed }: Target,
  added: readonly string[],
  warn: Warn,
): void => {
  if (!config) return;
  const listed = new Set(listPublicKeys(config));
  const unlisted = added.filter((key) => !listed.has(key));
  if (unlisted.length === 0) return;
  const message = `${config.id}: chain.publicKeys lacks ${formatFirstFew(unlisted)}`;
  const fix = 'List every new key in validators.yaml, or seal only the listed ones.';
  if (isNamed) throw new BatonError('KeyInvalid', message, { field: 'chain', fix });
  warn(`${message}. ${fix}`);
};

/** @throws BatonError KeyTooLarge. */
export const requireRoom = (
  validator: ValidatorId,
  batches: readonly Batch[],
  field: string,
): void => {
  if (fitsInVault(batches)) return;
  throw new BatonError(
    'KeyTooLarge',
    `${validator} would have ${listHeldKeys(batches).length} sealed keys in ${batches.length} batches, which is more than the table can store; nothing was sealed`,
    { field, fix: `Merge the batches first: ${formatMergeCommand(validator)}` },
  );
};

/** @returns the vault to stage. @throws BatonError KeyTooLarge. */
export const addBatch = (base: AdditionBase, batch: Batch): Vault => {
  const { validator, sealed, waiting } = base;
  const isSuperseded = ({ publicKeys }: Batch): boolean =>
    publicKeys.every((key) => batch.publicKeys.includes(key));
  const added = [...waiting.filter((earlier) => !isSuperseded(earlier)), batch];
  const batches = [...base.batches, ...added];
  requireRoom(validator, batches, '--add');
  const current = [...new Set([...base.current, ...listHeldKeys(added)])];
  return {
    ...joinBatches(batches, current),
    publicKey: hashKeySet(current),
    addsTo: hashBoxes(sealed),
  };
};
