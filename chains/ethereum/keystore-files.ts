import { existsSync, readdirSync, statSync } from 'node:fs';
import { basename, join } from 'node:path';
import { availableParallelism } from 'node:os';
import { isRecord } from '../../core/config/chain-rules.ts';
import { BatonError } from '../../core/errors.ts';
import { mapConcurrently } from '../../adapters/os/map-concurrently.ts';
import { readTextFile } from '../../adapters/os/text-file.ts';
import { hashKeySet } from './key-set.ts';
import { openKeystore } from './keystore.ts';
import { loadBls } from './signer/bls.ts';

/**
 * Reads keystores as staking-deposit-cli writes them (one folder, one password for all) and as
 * clients store them (a folder per key, and a folder of passwords named by key or keystore). No
 * message contains a secret or a password.
 */

const maxKeystores = 1_000;
/** The deposit data of a thousand keys is a single file. */
const maxJsonBytes = 4_000_000;
const maxPasswordBytes = 4_096;
const secretBytes = 32;
/** Node derives keys on four threads, and each scrypt takes 256 MB. */
const maxConcurrent = Math.min(4, availableParallelism());

export interface KeystorePaths {
  /** A keystore, or a folder with keystores in it or in its subfolders. */
  readonly keystores: string;
  /**
   * A file with the shared password, or a folder with one file per key: `0xPUBKEY`, `PUBKEY` or
   * `KEYSTORE.txt`.
   */
  readonly passwords: string;
  readonly onOpened?: (opened: number, total: number) => void;
}

export interface DecryptedKeys {
  /** In key file format: 64 hex digits per line. The caller wipes it. */
  readonly plaintext: Buffer;
  readonly publicKeys: readonly string[];
  /** The keystores and their passwords, in the import format of the keymanager API. */
  readonly forImport: string;
  /** The hash that identifies the key set. */
  readonly set: string;
  /** JSON files that are not keystores. */
  readonly skipped: readonly string[];
}

const invalidKeystore = (message: string, cause?: unknown): BatonError =>
  new BatonError('KeyInvalid', message, {
    cause,
    field: '--key-file',
    fix: 'Give the keystores that validators.yaml names, and their passwords.',
  });
const unreadableError = (path: string, field: string, cause?: unknown): BatonError =>
  new BatonError('InputInvalid', `cannot read ${path}`, {
    cause,
    field,
    fix: `Give a file or a folder to ${field}.`,
  });

const isFolder = (path: string, field: string): boolean => {
  try {
    return statSync(path).isDirectory();
  } catch (cause) {
    throw unreadableError(path, field, cause);
  }
};

/** The sorted JSON files of a folder and, with `recurse`, of its direct subfolders. */
const listJsonFiles = (folder: string, recurse: boolean): string[] =>
  readdirSync(folder)
    // macOS leaves `._NAME` and `__MACOSX` beside what it copies.
    .filter((name) => !name.startsWith('.') && name !== '__MACOSX')
    .sort()
    .flatMap((name) => {
      const path = join(folder, name);
      if (isFolder(path, '--key-file')) return recurse ? listJsonFiles(path, false) : [];
      return name.toLowerCase().endsWith('.json') ? [path] : [];
    });

const readNonEmpty = (file: string, field: string, maxBytes: number): string => {
  const text = readTextFile(file, { field, maxBytes, fix: `Give a file or a folder to ${field}.` });
  if (text === '') throw unreadableError(`${file}: it is empty`, field);
  return text;
};

const parsePublicKey = (text: string, file: string): string | null => {
  let value: unknown;
  try {
    value = JSON.parse(text);
  } catch {
    throw invalidKeystore(`${file} is not JSON`);
  }
  if (!isRecord(value) || !isRecord(value['crypto'])) return null;
  const { pubkey } = value;
  if (typeof pubkey === 'string' && /^(0x)?[0-9a-fA-F]{96}$/.test(pubkey)) {
    return `0x${pubkey.replace(/^0x/, '').toLowerCase()}`;
  }
  throw invalidKeystore(`${file} does not name its public key`);
};

const readPassword = (options: { file: string; publicKey: string; passwords: string }): string => {
  const { file, publicKey, passwords } = options;
  const names = [publicKey, publicKey.slice(2), `${basename(file, '.json')}.txt`];
  const passwordFile = names.map((name) => join(passwords, name)).find((path) => existsSync(path));
  if (passwordFile === undefined) {
    throw new BatonError(
      'InputInvalid',
      `${passwords} has no password for ${file}: expected ${names[0]} or ${names[2]}`,
      {
        field: '--password-file',
        fix: 'Give the file with the password of all keystores, or the folder with one for each.',
      },
    );
  }
  return readNonEmpty(passwordFile, '--password-file', maxPasswordBytes);
};

interface KeystoreFile {
  readonly file: string;
  readonly text: string;
  readonly publicKey: string;
}

const findKeystores = (path: string): { found: KeystoreFile[]; skipped: string[] } => {
  const files = isFolder(path, '--key-file') ? listJsonFiles(path, true) : [path];
  const skipped: string[] = [];
  const found = new Map<string, KeystoreFile>();
  for (const file of files) {
    const text = readNonEmpty(file, '--key-file', maxJsonBytes);
    const publicKey = parsePublicKey(text, file);
    if (publicKey === null) {
      skipped.push(file);
      continue;
    }
    const duplicate = found.get(publicKey);
    if (duplicate !== undefined)
      throw invalidKeystore(`${duplicate.file} and ${file} contain the same key`);
    found.set(publicKey, { file, text, publicKey });
  }
  if (found.size === 0 || found.size > maxKeystores) {
    throw invalidKeystore(`${path} has ${found.size} keystores, expected 1 to ${maxKeystores}`);
  }
  return {
    found: [...found.values()].sort((a, b) => (a.publicKey < b.publicKey ? -1 : 1)),
    skipped,
  };
};

/**
 * Decrypts all keystores, and returns nothing unless every one succeeds.
 * @throws BatonError InputInvalid or KeyInvalid.
 */
export const decryptKeystores = async ({
  keystores,
  passwords,
  onOpened,
}: KeystorePaths): Promise<DecryptedKeys> => {
  const { found, skipped } = findKeystores(keystores);
  // Read it only once, because it may be a pipe.
  const sharedPassword = isFolder(passwords, '--password-file')
    ? undefined
    : readNonEmpty(passwords, '--password-file', maxPasswordBytes);
  const entries = found.map((keystore, index) => ({
    ...keystore,
    index,
    password: sharedPassword ?? readPassword({ ...keystore, passwords }),
  }));
  const bls = await loadBls();
  const plaintext = Buffer.alloc(found.length * (secretBytes * 2 + 1), '\n');
  const failures: unknown[] = [];
  let opened = 0;
  await mapConcurrently(
    entries,
    maxConcurrent,
    async ({ index, file, text, publicKey, password }) => {
      if (failures.length > 0) return;
      try {
        const { secret } = await openKeystore(text, password).catch((cause: unknown) => {
          throw invalidKeystore(
            `${file} does not open: ${(cause as Error).name === 'ZodError' ? 'it is not a version 4 keystore' : (cause as Error).message}`,
          );
        });
        plaintext.write(secret.toString('hex'), index * (secretBytes * 2 + 1), 'latin1');
        const derived = secret.length === secretBytes ? derivePublicKey(bls, secret) : null;
        secret.fill(0);
        if (derived !== publicKey) {
          throw invalidKeystore(
            `${file} names the public key ${publicKey}, but its secret belongs to ${derived ?? 'no valid key'}`,
          );
        }
        opened += 1;
        onOpened?.(opened, entries.length);
      } catch (error) {
        failures.push(error);
      }
    },
  );
  if (failures.length > 0) {
    plaintext.fill(0);
    throw failures[0];
  }
  const forImport = JSON.stringify({
    keystores: entries.map(({ text }) => text),
    passwords: entries.map(({ password }) => password.replaceAll('\n', '')),
  });
  const publicKeys = found.map((keystore) => keystore.publicKey);
  return { plaintext, publicKeys, forImport, set: hashKeySet(publicKeys), skipped };
};

const derivePublicKey = (
  bls: (secret: Buffer) => { publicKey: string },
  secret: Buffer,
): string | null => {
  try {
    return bls(secret).publicKey;
  } catch {
    return null;
  }
};
