import { BatonError } from '../../../../core/errors.ts';
import { parseSecrets, type BlsKey } from '../../keys/bls.ts';

/** One key of a set. */
export interface SealedKey extends BlsKey {
  /** The caller wipes it. */
  readonly secret: Buffer;
}

/**
 * Parses the keys of an unsealed file, in order.
 * @param file the caller wipes it.
 * @throws BatonError KeyInvalid unless they are exactly `publicKeys`, each once. The secrets are
 * wiped in that case.
 */
export const parseSealedKeys = (
  file: Buffer,
  publicKeys: readonly string[],
  bls: (secret: Buffer) => BlsKey,
): SealedKey[] => {
  const secrets = parseSecrets(file);
  try {
    const keys = secrets.map((secret) => ({ ...bls(secret), secret }));
    const derived = new Set(keys.map(({ publicKey }) => publicKey));
    const missing = publicKeys.find((publicKey) => !derived.has(publicKey));
    if (
      missing === undefined &&
      derived.size === publicKeys.length &&
      keys.length === derived.size
    ) {
      return keys;
    }
    throw new BatonError(
      'KeyInvalid',
      `the sealed keys are not those of this validator${missing === undefined ? '' : `: ${missing} is missing`}`,
      {
        fix: 'Seal the keys again: exactly the publicKeys of the configuration, each once.',
      },
    );
  } catch (error) {
    for (const secret of secrets) secret.fill(0);
    throw error;
  }
};
