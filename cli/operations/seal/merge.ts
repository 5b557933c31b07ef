import type { UnusedBox } from '../../../adapters/aws/stores/unused-boxes.ts';
import { logAndReturn } from '../../../adapters/os/failure-log.ts';
import { formatKeys } from '../../../core/admission/keys.ts';
import type { Context } from '../context.ts';
import type { KeyToSeal } from './read-key.ts';
import type { Target, Warn } from './target.ts';

/** Sealing a validator's current keys again is a merge: the only step that erases its former ones. */

/** A failure erases nothing, and must not keep an operator from repairing the sealed key. */
export const listErasable = async (
  { records }: Context,
  { stored }: Target,
): Promise<UnusedBox[]> =>
  stored
    ? records.unusedBoxes.list(stored.id).catch(logAndReturn('Listing the unused keys', []))
    : [];

export const warnErased = (
  { sealed }: Target,
  key: KeyToSeal,
  unused: readonly UnusedBox[],
  warn: Warn,
): void => {
  const erased = new Set([
    ...(sealed?.batches?.removed ?? []),
    ...unused.flatMap((box) => box.batch?.publicKeys ?? box.sealed.publicKey ?? []),
  ]);
  for (const current of key.publicKeys ?? [key.publicKey ?? '']) erased.delete(current);
  if (erased.size === 0) return;
  warn(`Baton has erased its sealed copies of these former keys: ${formatKeys([...erased])}`);
};
