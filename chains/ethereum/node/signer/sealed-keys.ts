import { BatonError } from '../../../../core/errors.ts';
import { parseSecrets, type BlsKey } from '../../keys/bls.ts';

/** One key of a set. */
export interface SealedKey extends BlsKey {
  /** The caller wipes it. */
  readonly secret: Buffer;
}

/**
 * Takes `publicKeys` from an unsealed file, which may also hold keys that were removed.
 * @param file the caller wipes it.
 * @throws BatonError KeyInvalid if one is missing. All secrets that it does not return are wiped.
 */
export const parseSealedKeys = (
  file: Buffer,
  publicKeys: readonly string[],
  bls: (secret: Buffer) => BlsKey,
): SealedKey[] => {
  const secrets = parseSecrets(file);
  try {
    const missing = new Set(publicKeys);
    const keys: SealedKey[] = [];
    for (const secret of secrets) {
      const key = bls(secret);
      if (missing.delete(key.publicKey)) keys.push({ ...key, secret });
      else secret.fill(0);
    }
    const [firstMissing] = missing;
    if (firstMissing === undefined) return keys;
    throw new BatonError(
      'KeyInvalid',
      `the sealed keys are not those of this validator: ${firstMissing} is missing`,
      { fix: 'Seal the keys again: exactly the publicKeys of the configuration, each once.' },
    );
  } catch (error) {
    for (const secret of secrets) secret.fill(0);
    throw error;
  }
};
