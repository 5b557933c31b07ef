import * as z from 'zod';
import { readSourceText, type FileSource } from '../../../adapters/os/file-source.ts';
import { findPublicKeys } from '../../../chains/ethereum/node/clients/key-files.ts';
import { listWalletKeys } from '../../../chains/ethereum/keys/prysm-wallet.ts';
import {
  listPasswordNames,
  maxPasswordBytes,
} from '../../../chains/ethereum/keys/find-keystores.ts';
import { getOriginalName } from '../../../core/guard/key-files.ts';
import { tryParseJson } from '../../../core/parse.ts';
import {
  describeOtherKey,
  keptFileKind,
  unknownContent,
  type KeptFileVerdict,
} from './compare-kept-key.ts';

/** Which of an Ethereum client's kept files hold the validator's keys, or serve only those. */

const secretDigits = 64;
/** A lock holds a process id at most. */
const lockContent = /^[\s\S]{0,16}$/;

const encryptedFile = z.object({
  crypto: z.object({ cipher: z.object({ message: z.string() }) }),
  pubkey: z.string().nullish(),
  uuid: z.string().optional(),
  /** Lighthouse's cache names keystores, not keys. */
  uuids: z.array(z.string()).optional(),
});

interface KeptFile {
  readonly path: string;
  readonly text: string;
  readonly encrypted: z.infer<typeof encryptedFile> | null | undefined;
}

export interface KeystoreComparison {
  readonly publicKeys: readonly string[];
  /** Called only if there is a wallet, which does not name its keys. */
  readonly listWalletPasswords: () => Promise<string[]>;
}

const openWallet = async (text: string, passwords: readonly string[]): Promise<string[] | null> => {
  for (const password of passwords) {
    const publicKeys = await listWalletKeys(text, password);
    if (publicKeys) return publicKeys;
  }
  return null;
};

/** For a keystore, Lodestar's cache and Prysm's wallet. */
const findReason = async (
  { text, encrypted }: KeptFile,
  { publicKeys, listWalletPasswords }: KeystoreComparison,
): Promise<string | null> => {
  const named = findPublicKeys(encrypted?.pubkey ?? '');
  const held = named.length > 0 ? named : await openWallet(text, await listWalletPasswords());
  if (held === null) return 'it does not name its keys, and no password that Baton found opens it';
  const other = held.find((key) => !publicKeys.includes(key));
  if (other !== undefined) return describeOtherKey(other);
  const digits = encrypted?.crypto.cipher.message.length;
  return named.length === 0 || digits === named.length * secretDigits ? null : unknownContent;
};

/**
 * @returns the files in the order for removing them. A password or a cache is recognized by its
 * keystore, so the keystores come last.
 */
export const compareKeptKeystores = async (
  source: FileSource,
  paths: readonly string[],
  comparison: KeystoreComparison,
): Promise<KeptFileVerdict[]> => {
  const files = paths.map((path): KeptFile => {
    const text = readSourceText(source, path, keptFileKind);
    return { path, text, encrypted: tryParseJson(encryptedFile, text) };
  });
  const keystores: (KeptFile & KeptFileVerdict)[] = [];
  for (const file of files.filter(({ encrypted }) => encrypted && !encrypted.uuids)) {
    keystores.push({ ...file, reason: await findReason(file, comparison) });
  }
  const own = keystores.filter(({ reason }) => reason === null);

  const ownIds = new Set(own.map(({ encrypted }) => encrypted?.uuid));
  const caches = files.flatMap(({ path, encrypted }) => {
    if (!encrypted?.uuids) return [];
    const isOwn = encrypted.uuids.every((id) => ownIds.has(id));
    return [{ path, reason: isOwn ? null : 'it caches a keystore that is not the validator’s' }];
  });

  const passwordNames = new Set(
    own.flatMap(({ path, text, encrypted }) => {
      const [publicKey = null] = findPublicKeys(encrypted?.pubkey ?? '');
      return listPasswordNames({ file: path, text, publicKey });
    }),
  );
  const isAnyLeft = [...keystores, ...caches].some(({ reason }) => reason !== null);
  const findPlainReason = ({ path, text }: KeptFile): string | null => {
    const name = getOriginalName(path);
    if (text === '' || (name.endsWith('.lock') && lockContent.test(text))) return null;
    if (!passwordNames.has(name) || text.length > maxPasswordBytes) return unknownContent;
    return isAnyLeft ? 'it may be the password of a file that was left' : null;
  };
  const plain = files
    .filter(({ encrypted }) => !encrypted)
    .map((file) => ({ path: file.path, reason: findPlainReason(file) }));
  return [...plain, ...caches, ...keystores].map(({ path, reason }) => ({ path, reason }));
};
