import { basename, extname, join, relative } from 'node:path';
import { parseDocument } from 'yaml';
import * as z from 'zod';
import {
  hasType,
  readSourceText,
  type FileSelection,
  type FileSource,
} from '../../../adapters/os/file-source.ts';
import { isRecord } from '../../../core/config/chain-rules.ts';
import { BatonError } from '../../../core/errors.ts';
import { getOriginalName } from '../../../core/guard/key-files.ts';
import { tryParseAnyJson } from '../../../core/parse.ts';

/**
 * Finds keystores and their passwords among everything else that a client or a deposit tool leaves
 * in its folders. No message contains a secret or a password.
 */

const keyField = '--key-file';
const passwordField = '--password-file';
/** A larger file is no keystore and no wallet, but something like a slashing protection export. */
const maxJsonBytes = 4_000_000;
export const maxPasswordBytes = 4_096;
/** Each attempt takes a second, and a thousand folders may hold a file of the same name. */
const maxPasswordFiles = 3;
/** macOS leaves `._NAME` and `__MACOSX` beside what it copies, and only root reads `lost+found`. */
const ignoredNames = /^(\..*|__MACOSX|lost\+found)$/;
const selection: FileSelection = {
  depth: 32,
  maxBytes: {
    '*.[jJ][sS][oO][nN]': maxJsonBytes,
    '*/validator_definitions.yml': maxJsonBytes,
    '*': maxPasswordBytes,
  },
};

export interface KeystoreFile {
  readonly file: string;
  readonly text: string;
  /** Null if the file names none, as Prysm's wallet does. */
  readonly publicKey: string | null;
}

export const invalidKeystore = (message: string): BatonError =>
  new BatonError('KeyInvalid', message, {
    field: keyField,
    fix: 'Nothing was sealed. Give the keystores that validators.yaml names, and their passwords.',
  });

/** Whether the files are at fault, and not the way to them. */
export const isBadInput = (error: unknown): boolean =>
  error instanceof BatonError && ['InputInvalid', 'KeyInvalid'].includes(error.code);

const unreadable = (path: string, field: string, reason: string): BatonError =>
  new BatonError('InputInvalid', `cannot read ${path}: ${reason}`, {
    field,
    fix: `Give ${field} a file or folder that you can read in full. Copy a folder with cp -rL, so that its links become files.`,
  });

const readText = (
  source: FileSource,
  file: string,
  field: string,
  maxBytes = maxJsonBytes,
): string =>
  readSourceText(source, file, { field, maxBytes, fix: `Give a file or a folder to ${field}.` });

/** The files below a folder, through links too. For a file or a pipe, only that path. */
const listFiles = async (source: FileSource, root: string, field: string): Promise<string[]> => {
  await source.load([root], selection);
  const visited = new Set<string>();
  const visit = (path: string): string[] => {
    const facts = source.stat(path);
    if (!facts) {
      if (path === root) throw new Error('there is no such file');
      const mayHoldKeys = field === keyField && ['', '.json'].includes(extname(path));
      if (mayHoldKeys) throw new Error(`${path} is a link whose target is missing`);
      return [];
    }
    if (facts.type !== 'folder') return facts.type === 'file' || path === root ? [path] : [];
    if (visited.has(facts.id)) return [];
    visited.add(facts.id);
    const names = source.list(path).filter((name) => !ignoredNames.test(name));
    return names.flatMap((name) => visit(join(path, name)));
  };
  try {
    return visit(root);
  } catch (error) {
    throw unreadable(source.describe(root), field, (error as Error).message);
  }
};

const definition = z.object({
  enabled: z.string(),
  voting_public_key: z.string().toLowerCase(),
  voting_keystore_path: z.string().optional(),
  voting_keystore_password: z.string().optional(),
  voting_keystore_password_path: z.string().optional(),
});

/** Lighthouse's list of keys, which holds or names their passwords. */
const isDefinitions = (file: string): boolean => basename(file) === 'validator_definitions.yml';

const readDefinitions = (
  source: FileSource,
  files: readonly string[],
  field: string,
): z.infer<typeof definition>[] =>
  files.filter(isDefinitions).flatMap((file) => {
    // Any other schema would read an unquoted key or password as a number.
    const document = parseDocument(readText(source, file, field), { schema: 'failsafe' });
    const line = document.errors[0]?.linePos?.[0].line;
    if (line !== undefined) throw unreadable(file, field, `line ${line} is not valid YAML`);
    const parsed = z.array(definition).safeParse(document.toJS() || []);
    if (!parsed.success) throw unreadable(file, field, 'it is not a list of validators');
    return parsed.data;
  });

/** The definitions may name files outside the folder. */
const loadNamed = (source: FileSource, files: readonly (string | undefined)[]): Promise<void> => {
  const unseen = files.flatMap((file) => (file && !hasType(source, file, 'file') ? [file] : []));
  return source.load(unseen, { ...selection, depth: 0 });
};

/** @returns null if the file is something else. */
const readKeystore = (source: FileSource, file: string): KeystoreFile | null => {
  if ((source.stat(file)?.size ?? 0) > maxJsonBytes) return null;
  const text = readText(source, file, keyField);
  const value = tryParseAnyJson(text);
  if (value === undefined && (/keystore/i.test(basename(file)) || text.includes('"crypto"'))) {
    throw text === ''
      ? unreadable(file, keyField, 'it is empty')
      : invalidKeystore(`${file} is not JSON`);
  }
  if (!isRecord(value) || !isRecord(value['crypto'])) return null;
  const { pubkey, version } = value;
  if (typeof pubkey === 'string' && /^(0x)?[0-9a-fA-F]{96}$/.test(pubkey)) {
    return { file, text, publicKey: `0x${pubkey.replace(/^0x/, '').toLowerCase()}` };
  }
  // Lighthouse's key cache, seed wallets, network keys and account keys are encrypted alike.
  if (version !== 4) return null;
  if (pubkey) throw invalidKeystore(`${file} does not name its public key`);
  return { file, text, publicKey: null };
};

/**
 * A key that Lighthouse has disabled may sign elsewhere, so it counts only if it is `configured`.
 * @throws BatonError InputInvalid or KeyInvalid.
 */
export const findKeystores = async (
  source: FileSource,
  root: string,
  configured: readonly string[],
): Promise<{ found: KeystoreFile[]; skipped: string[] }> => {
  const files = await listFiles(source, root, keyField);
  const definitions = readDefinitions(source, files, keyField);
  const isDisabled = (publicKey: string | null): boolean => {
    const own = definitions.filter((entry) => entry.voting_public_key === publicKey);
    const isOff = own.length > 0 && own.every(({ enabled }) => enabled === 'false');
    return isOff && !configured.some((key) => key === publicKey);
  };
  const found: KeystoreFile[] = [];
  const skipped: string[] = [];
  const add = (file: string, isWanted = (key: string | null) => !isDisabled(key)): void => {
    const keystore = readKeystore(source, file);
    if (keystore && isWanted(keystore.publicKey)) found.push(keystore);
    else skipped.push(file);
  };
  const candidates = files.filter(
    (file) => /\.json$/i.test(file) || (file === root && !isDefinitions(file)),
  );
  const isNear = (file: string): boolean => relative(root, file).split('/').length <= 2;
  for (const file of candidates.filter(isNear)) add(file);
  // Far below a folder of keystores there is an archive, unless Teku has imported them there.
  const isKeyFolder = found.length > 0;
  const isLacking = (key: string | null): boolean =>
    configured.includes(key ?? '') && !found.some(({ publicKey }) => publicKey === key);
  for (const file of candidates.filter((path) => !isNear(path))) {
    add(file, isKeyFolder && !file.includes('/key-manager/local/') ? isLacking : undefined);
  }
  await loadNamed(
    source,
    definitions.map((entry) => entry.voting_keystore_path),
  );
  for (const { voting_public_key: key, voting_keystore_path: file } of definitions) {
    if (!file || isDisabled(key) || found.some(({ publicKey }) => publicKey === key)) continue;
    if (!hasType(source, file, 'file')) {
      throw invalidKeystore(
        `validator_definitions.yml names ${file}, which is not on this machine`,
      );
    }
    add(file);
  }
  const isRemote =
    definitions.some((entry) => entry.voting_keystore_path === undefined) ||
    files.some((file) =>
      /(remote_keystore\.json|(remoteKeys|key-manager\/remote)\/[^/]+)$/.test(file),
    );
  if (found.length === 0 && isRemote) {
    throw invalidKeystore(`${root} only refers to a remote signer, which has the keystores`);
  }
  return { found, skipped };
};

const readPassword = (source: FileSource, file: string): string => {
  const text = readText(source, file, passwordField, maxPasswordBytes);
  if (text === '') throw unreadable(file, passwordField, 'it is empty');
  return text;
};

/** What clients call the file with a keystore's password. */
export const listPasswordNames = ({ file, publicKey }: KeystoreFile): string[] => [
  ...(publicKey === null ? [] : [publicKey, publicKey.slice(2)]),
  `${basename(getOriginalName(file), extname(file))}.txt`,
];

/**
 * @returns a function that lists the passwords that may open a keystore, the likeliest first.
 * @throws BatonError InputInvalid.
 */
export const findPasswords = async (
  source: FileSource,
  root: string,
  keystoreRoot: string,
): Promise<(keystore: KeystoreFile) => string[]> => {
  const files = await listFiles(source, root, passwordField);
  if (files[0] === root && !isDefinitions(root)) {
    // Read it only once, because it may be a pipe.
    const shared = readPassword(source, root);
    return () => [shared];
  }
  const definitions = readDefinitions(source, files, passwordField);
  await loadNamed(
    source,
    definitions.map((entry) => entry.voting_keystore_password_path),
  );
  const filesByName = new Map<string, string[]>();
  for (const file of files) {
    // Lodestar also names each key's settings after the key.
    if (/\/(proposerConfigs|remoteKeys)\//.test(file)) continue;
    const name = getOriginalName(file);
    filesByName.set(name, [...(filesByName.get(name) ?? []), file]);
  }
  return (keystore) => {
    const own = definitions.filter((entry) => entry.voting_public_key === keystore.publicKey);
    const named = listPasswordNames(keystore).flatMap((name) => filesByName.get(name) ?? []);
    // Teku's folder of passwords has the same subfolders as that of its keys.
    const mirrored = join(root, relative(keystoreRoot, keystore.file)).replace(/\.json$/i, '.txt');
    const candidates = new Set([
      ...own
        .flatMap((entry) => entry.voting_keystore_password_path ?? [])
        .filter((file) => hasType(source, file, 'file')),
      ...named.filter((file) => file === mirrored),
      ...named,
    ]);
    return [
      ...own.flatMap((entry) => entry.voting_keystore_password ?? []),
      ...[...candidates].slice(0, maxPasswordFiles).map((file) => readPassword(source, file)),
    ];
  };
};
