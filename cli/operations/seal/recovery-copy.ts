import { armor, Encrypter } from 'age-encryption';
import { writeFileSync } from 'node:fs';
import { BatonError } from '../../../core/errors.ts';

/**
 * Writes the operators' recovery copy of a key, encrypted with age. Baton holds no identity that
 * can decrypt it.
 */

/**
 * Validates the recipients, and returns the function that writes the copy.
 * @param recipients comma-separated. Any one of them can decrypt the copy.
 * @throws BatonError InputInvalid.
 */
export const createRecoveryWriter = (
  recipients: string,
): ((key: Buffer, file: string) => Promise<void>) => {
  const encrypter = new Encrypter();
  for (const [index, recipient] of recipients.split(',').entries()) {
    try {
      encrypter.addRecipient(recipient.trim());
    } catch {
      // Neither the value nor the cause is shown, because operators paste the secret key by
      // mistake.
      throw new BatonError(
        'InputInvalid',
        `recipient ${index + 1} of --recovery is not an age public key (age1…)`,
        { field: '--recovery', fix: 'age-keygen -o identity.txt   (it prints the public key)' },
      );
    }
  }
  return async (key, file) => {
    const text = armor.encode(await encrypter.encrypt(key));
    try {
      // An existing file may be the only copy of another key.
      writeFileSync(file, text, { flag: 'wx', mode: 0o600, flush: true });
    } catch (cause) {
      const { code } = cause as NodeJS.ErrnoException;
      const reason = code === 'EEXIST' ? 'already exists' : `cannot be written (${code})`;
      throw new BatonError('InputInvalid', `${file} ${reason}; nothing was sealed`, {
        cause,
        field: '--recovery-out',
        fix: 'Name another file with --recovery-out.',
      });
    }
  };
};
