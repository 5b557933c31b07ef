import { availableParallelism } from 'node:os';
import { localFiles, type FileSource } from '../../../adapters/os/file-source.ts';
import { mapConcurrently } from '../../../adapters/os/map-concurrently.ts';
import { BatonError } from '../../../core/errors.ts';
import { formatList } from '../../../core/format.ts';
import { openPrysmWallet } from './prysm-wallet.ts';
import {
  findKeystores,
  findPasswords,
  invalidKeystore,
  isBadInput,
  listPasswordNames,
  type KeystoreFile,
} from './find-keystores.ts';
import { hashKeySet } from './key-set.ts';
import { openKeystore, createPassword, sealKeystore } from './keystore.ts';
import { loadBls } from './bls.ts';

/** Decrypts the keystores that are given to `baton seal`. No message contains a secret or a password. */

const maxKeystores = 1_000;
const secretBytes = 32;
const lineBytes = secretBytes * 2 + 1;
/** Node derives keys on four threads, and each scrypt takes 256 MB. */
const maxConcurrent = Math.min(4, availableParallelism());

export interface KeystorePaths {
  /** Defaults to this machine's disk. */
  readonly source?: FileSource;
  /** A keystore or Prysm's wallet, or a folder with such files at any depth. */
  readonly keystores: string;
  /** A file with the shared password, Lighthouse's definitions, or a folder of passwords. */
  readonly passwords: string | { readonly shared: string };
  /** The validator's public keys, if they are known. */
  readonly configured?: readonly string[] | undefined;
  /** Keys to leave out. Their keystores are not opened, and need no password. */
  readonly alreadySealed?: readonly string[] | undefined;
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
  /** JSON files that are not keystores, and keystores that their client has disabled. */
  readonly skipped: readonly string[];
}

export interface Attempt extends KeystoreFile {
  readonly password: string;
}

interface OpenedKey {
  readonly file: string;
  readonly publicKey: string;
  readonly secret: Buffer;
  readonly keystore: string;
  readonly password: string;
}

const requireCount = (path: string, count: number): void => {
  if (count > 0 && count <= maxKeystores) return;
  throw invalidKeystore(`${path} has ${count} keystores, expected 1 to ${maxKeystores}`);
};

/** One list for each key or wallet. A key may be in several files, and one of them is enough. */
const listAttempts = async (
  found: readonly KeystoreFile[],
  { source = localFiles, keystores, passwords }: KeystorePaths,
): Promise<Attempt[][]> => {
  const isFile = typeof passwords === 'string';
  const listPasswords = isFile
    ? await findPasswords(source, passwords, keystores)
    : () => [passwords.shared];
  const attempts = new Map<string, Attempt[]>();
  const identify = ({ publicKey, file }: KeystoreFile): string => publicKey ?? file;
  for (const keystore of found) {
    const added = listPasswords(keystore).map((password) => ({ ...keystore, password }));
    attempts.set(identify(keystore), [...(attempts.get(identify(keystore)) ?? []), ...added]);
  }
  const locked = found.find((keystore) => attempts.get(identify(keystore))?.length === 0);
  if (!locked || !isFile) return [...attempts.values()];
  throw new BatonError(
    'InputInvalid',
    `${passwords} has no password for ${locked.file}: Baton looked for ${formatList(listPasswordNames(locked))}`,
    {
      field: '--password-file',
      fix: 'Give the file with the password of all keystores or of the wallet, or a folder that holds one for each.',
    },
  );
};

const open = async ({ file, text, publicKey, password }: Attempt): Promise<OpenedKey[]> => {
  if (publicKey !== null) {
    return [{ ...(await openKeystore(text, password)), file, keystore: text, password }];
  }
  // No other client can import a wallet, so each key gets a keystore of its own.
  const keys = await openPrysmWallet(text, password);
  const newPassword = createPassword();
  return Promise.all(
    keys.map(async (key) => {
      const sealed = await sealKeystore({ ...key, password: newPassword });
      return { ...key, file, ...sealed };
    }),
  );
};

const openAny = async (attempts: readonly Attempt[]): Promise<OpenedKey[]> => {
  const failures = new Set<string>();
  for (const attempt of attempts) {
    try {
      return await open(attempt);
    } catch (error) {
      const { name, message } = error as Error;
      const reason = name === 'ZodError' ? 'it is not a version 4 keystore' : message;
      failures.add(`${attempt.file} does not open: ${reason}`);
    }
  }
  throw invalidKeystore([...failures].join('; '));
};

const derivePublicKey = async (secret: Buffer): Promise<string | null> => {
  const bls = await loadBls();
  try {
    return secret.length === secretBytes ? bls(secret).publicKey : null;
  } catch {
    return null;
  }
};

const requireKeyPair = async ({ file, publicKey, secret }: OpenedKey): Promise<void> => {
  const derived = await derivePublicKey(secret);
  if (derived === publicKey) return;
  throw invalidKeystore(
    `${file} names the public key ${publicKey}, but its secret belongs to ${derived ?? 'no valid key'}`,
  );
};

/**
 * Whether each keystore has a password, and the first one opens. Opening all can take minutes.
 * @throws BatonError if the source fails.
 */
export const hasPasswords = async (
  found: readonly KeystoreFile[],
  paths: KeystorePaths,
): Promise<boolean> => {
  try {
    const [first = []] = await listAttempts(found, paths);
    for (const { secret } of await openAny(first)) secret.fill(0);
    return true;
  } catch (error) {
    if (isBadInput(error)) return false;
    throw error;
  }
};

type OpenOptions = Pick<KeystorePaths, 'keystores' | 'alreadySealed' | 'onOpened'>;

/** @throws BatonError KeyInvalid if all of them are sealed. */
const withoutSealed = <Key extends Pick<KeystoreFile, 'publicKey'>>(
  keys: readonly Key[],
  { keystores, alreadySealed }: OpenOptions,
): Key[] => {
  const sealed = new Set<string | null>(alreadySealed);
  const rest = keys.filter(({ publicKey }) => !sealed.has(publicKey));
  if (rest.length > 0 || keys.length === 0) return rest;
  throw new BatonError('KeyInvalid', `${keystores} has no key to add: all are sealed already`, {
    field: '--key-file',
    fix: 'List the new keys in validators.yaml, and give their keystores.',
  });
};

const openAll = async (
  attempts: readonly Attempt[][],
  paths: OpenOptions,
  skipped: readonly string[],
): Promise<DecryptedKeys> => {
  requireCount(paths.keystores, attempts.length);
  const opened: OpenedKey[][] = [];
  const failures: unknown[] = [];
  await mapConcurrently(attempts, maxConcurrent, async (alternatives) => {
    if (failures.length > 0) return;
    try {
      const keys = await openAny(alternatives);
      const count = opened.push(keys);
      for (const key of keys) await requireKeyPair(key);
      paths.onOpened?.(count, attempts.length);
    } catch (error) {
      failures.push(error);
    }
  });
  try {
    if (failures.length > 0) throw failures[0];
    const distinct = new Map(
      withoutSealed(opened.flat(), paths).map((key) => [key.publicKey, key]),
    );
    requireCount(paths.keystores, distinct.size);
    const keys = [...distinct.values()].sort((a, b) => (a.publicKey < b.publicKey ? -1 : 1));
    const plaintext = Buffer.alloc(keys.length * lineBytes, '\n');
    for (const [index, { secret }] of keys.entries()) {
      plaintext.write(secret.toString('hex'), index * lineBytes, 'latin1');
    }
    const forImport = JSON.stringify({
      keystores: keys.map(({ keystore }) => keystore),
      passwords: keys.map(({ password }) => password.replaceAll('\n', '')),
    });
    const publicKeys = keys.map(({ publicKey }) => publicKey);
    return { plaintext, publicKeys, forImport, set: hashKeySet(publicKeys), skipped };
  } finally {
    for (const { secret } of opened.flat()) secret.fill(0);
  }
};

/**
 * Decrypts all keystores, and returns nothing unless every key opens.
 * @throws BatonError InputInvalid or KeyInvalid.
 */
export const decryptKeystores = async (paths: KeystorePaths): Promise<DecryptedKeys> => {
  const { source = localFiles, configured = [], keystores } = paths;
  const { found, skipped } = await findKeystores(source, keystores, configured);
  if (skipped.includes(keystores)) {
    throw invalidKeystore(
      `${keystores} is not a keystore; a recovery copy needs no --password-file`,
    );
  }
  return openAll(await listAttempts(withoutSealed(found, paths), paths), paths, skipped);
};

/** As `decryptKeystores`, for keystores that come with their passwords. */
export const decryptRecovered = (
  recovered: readonly Attempt[],
  options: OpenOptions,
): Promise<DecryptedKeys> => {
  const byKey = new Map<string | null, Attempt[]>();
  for (const attempt of withoutSealed(recovered, options)) {
    byKey.set(attempt.publicKey, [...(byKey.get(attempt.publicKey) ?? []), attempt]);
  }
  return openAll([...byKey.values()], options, []);
};
