import { armor, Decrypter } from 'age-encryption';
import { decodeText, readTextFile } from '../../../adapters/os/text-file.ts';
import { BatonError } from '../../../core/errors.ts';

/** Decrypts a recovery copy with the operator's identity, in memory only. */

export const maxCopyBytes = 16_000_000;
const field = '--identity';

/** @throws BatonError InputInvalid unless the file has identities, and all are valid. */
export const readIdentities = (file: string): string[] => {
  const fix = 'Give the file that age-keygen wrote. Decrypt it first if it has a passphrase.';
  const text = readTextFile(file, { field, maxBytes: maxCopyBytes, fix });
  const identities = text.match(/^AGE-SECRET-KEY-\S+/gm);
  const decrypter = new Decrypter();
  try {
    for (const identity of identities ?? []) decrypter.addIdentity(identity);
    if (identities) return identities;
  } catch {
    // The library's message may quote the secret.
  }
  throw new BatonError('InputInvalid', `${file} holds no valid age identity`, { field, fix });
};

export const isAgeFile = (bytes: Buffer): boolean =>
  /^\s*(-----BEGIN AGE ENCRYPTED FILE-----|age-encryption\.org\/)/.test(decodeText(bytes));

/** The caller wipes the result. @throws BatonError InputInvalid. */
export type OpenCopy = (file: string, encrypted: Buffer) => Promise<Buffer>;

/** Reads the identity file once, because it may be a pipe. */
export const createCopyOpener = (identity: string): OpenCopy => {
  const decrypter = new Decrypter();
  for (const secret of readIdentities(identity)) decrypter.addIdentity(secret);
  return async (file, encrypted) => {
    const text = decodeText(encrypted).trim();
    try {
      const opened = await decrypter.decrypt(text.startsWith('-') ? armor.decode(text) : encrypted);
      return Buffer.from(opened.buffer, opened.byteOffset, opened.byteLength);
    } catch (cause) {
      const message = `${identity} does not open ${file}: ${(cause as Error).message}`;
      const fix = 'Give the identity of a recipient of that copy. One file may hold several.';
      throw new BatonError('InputInvalid', message, { cause, field, fix });
    }
  };
};
