import { armor, Encrypter } from 'age-encryption';
import { writeFileSync } from 'node:fs';
import { BatonError } from '../../core/errors.ts';

/** A copy of the key for people, in the format of age. Baton holds no identity that opens it. */

/**
 * Checks the recipients, and gives what writes the copy.
 * @param recipients between commas; each of them alone can open the copy.
 * @throws BatonError InputInvalid.
 */
export const recoveryFor = (recipients: string): ((key: Buffer, file: string) => Promise<void>) => {
  const encrypter = new Encrypter();
  for (const [index, recipient] of recipients.split(',').entries()) {
    try {
      encrypter.addRecipient(recipient.trim());
    } catch {
      // The value is not shown: people paste the secret half by mistake.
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
      // A file that is there may be the only copy of another key.
      writeFileSync(file, text, { flag: 'wx', mode: 0o600, flush: true });
    } catch (cause) {
      const { code } = cause as NodeJS.ErrnoException;
      const why = code === 'EEXIST' ? 'already exists' : `cannot be written (${code})`;
      throw new BatonError('InputInvalid', `${file} ${why}; nothing was sealed`, {
        cause,
        field: '--recovery-out',
        fix: 'Name another file with --recovery-out.',
      });
    }
  };
};
