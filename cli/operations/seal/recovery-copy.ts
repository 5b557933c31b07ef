import { armor, Encrypter } from 'age-encryption';
import { existsSync, readdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { BatonError } from '../../../core/errors.ts';

/**
 * Writes the operators' recovery copy of a key, encrypted with age. Baton holds no identity that
 * can decrypt it.
 */

/** Named after its first key, so that it also differs from the copies in offline storage. */
export const nameBatchCopy = (validator: string, publicKeys: readonly string[]): string => {
  const stem = `${validator}.${publicKeys[0]?.slice(2, 14)}-${publicKeys.length}`;
  let name = `${stem}.key.age`;
  for (let number = 2; existsSync(name); number += 1) name = `${stem}.${number}.key.age`;
  return name;
};

/** The validator's copies in a folder, by their default names. */
export const listCopies = (folder: string, validator: string): string[] =>
  readdirSync(folder)
    .filter((name) => name.startsWith(`${validator}.`) && name.endsWith('.key.age'))
    .sort()
    .map((name) => join(folder, name));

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
        {
          field: '--recovery',
          fix: 'age-keygen -o identity.txt   (it prints the public key; for an identity that you have: age-keygen -y FILE)',
        },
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
