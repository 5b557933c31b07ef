import { createHash } from 'node:crypto';
import * as z from 'zod';
import { cometbftKey } from '../../../chains/cometbft/keys/key-format.ts';
import { parseConfig as ethereumConfig } from '../../../chains/ethereum/config.ts';
import {
  decryptKeystores,
  decryptRecovered,
  type Attempt,
  type DecryptedKeys,
  type KeystorePaths,
} from '../../../chains/ethereum/keys/keystore-files.ts';
import { isKeystoreList, listRecoveredKeys } from '../../../chains/ethereum/keys/recovered-keys.ts';
import { UnsupportedKey, type ParsedKey } from '../../../chains/interface/key-format.ts';
import { findKeyFormat, keyFormats } from '../../../chains/registries/key-formats.ts';
import type { ChainConfig, ValidatorConfig } from '../../../core/config/config.ts';
import { BatonError } from '../../../core/errors.ts';
import { tryParseAnyJson } from '../../../core/parse.ts';
import { hasType, readSourceText } from '../../../adapters/os/file-source.ts';
import { decodeText } from '../../../adapters/os/text-file.ts';
import type { Context } from '../context.ts';
import { openVantages } from './compare-key.ts';
import {
  adviseKeyFile,
  isParsed,
  maxFileBytes,
  maxSealedBytes,
  withKeyFiles,
  type KeyFile,
  type KeyFilesOptions,
} from './key-files.ts';

/** Reads and parses the file or folder that is given to `--key-file`. */

const field = '--key-file';
const seedBytes = 32;

export interface KeyToSeal extends Pick<ParsedKey, 'publicKeys' | 'voter'> {
  /** In the format that the guard reads. The caller must wipe it, and `original` too. */
  readonly plaintext: Buffer;
  /** In the format that the chain's own programs read, for the recovery copy. */
  readonly original: Buffer;
  /** Null for bytes that Baton does not parse. */
  readonly publicKey: string | null;
  readonly summary: string;
  readonly passedOver: readonly string[];
}

const parseKnownFormat = async (text: string): Promise<ParsedKey | null> => {
  for (const format of Object.values(keyFormats)) {
    const opened = await format.read(text);
    if (opened) return opened;
  }
  return null;
};

/** How the key files of the known chains begin. */
const keyFileStart = /^\s*(\[\s*\d+\s*,|\{.*"(priv_key|pub_key|secret_key|identity|suri|crypto)")/s;

const signState = z.union([
  z.object({ height: z.string().regex(/^\d+$/) }),
  z.object({ metadata: z.object({ interchange_format_version: z.string() }) }),
]);

/** A damaged key file or a sign state is a mistake, whatever the chain turns out to be. */
const isMistake = (text: string): boolean => {
  const value = tryParseAnyJson(text);
  return value === undefined ? keyFileStart.test(text) : signState.safeParse(value).success;
};

const unrecognised = (file: string, text: string, chain: ChainConfig | undefined): BatonError => {
  const expected = chain && findKeyFormat(chain)?.description;
  const reason =
    tryParseAnyJson(text) === undefined && /^\s*[{[]/.test(text)
      ? 'is not valid JSON: it was cut short or edited'
      : 'is not in a key format that Baton knows';
  const next = expected === undefined ? 'For kind systemd, add --raw.' : `Give ${expected}.`;
  return new BatonError('KeyInvalid', `${file} ${reason}`, {
    field,
    fix: `Nothing was sealed; keep every copy of the key. ${next}`,
  });
};

const toRawKey = (bytes: Buffer): KeyToSeal => ({
  plaintext: bytes,
  original: bytes,
  publicKey: null,
  summary: 'the key is sealed',
  passedOver: [],
});

interface KeyFileOptions {
  /** Undefined before the validator is configured anywhere. */
  readonly chain: ChainConfig | undefined;
  readonly raw: boolean;
  readonly warn: (message: string) => void;
}

/**
 * Without a chain, only a bare CometBFT seed is read: its bytes are sealed unchanged, so it also
 * suits a daemon.
 */
const readBare = (bytes: Buffer, chain: ChainConfig | undefined): ParsedKey | null | undefined => {
  if (chain) return findKeyFormat(chain)?.readBare?.(bytes);
  return bytes.length === seedBytes ? cometbftKey.readBare(bytes) : null;
};

/** @param file names the source in messages. @throws BatonError KeyInvalid. */
export const parseKeyBytes = async (
  file: string,
  bytes: Buffer,
  { chain, warn }: KeyFileOptions,
): Promise<KeyToSeal> => {
  const text = decodeText(bytes);
  let reason = 'it is not in a key format that Baton knows';
  const framed = await parseKnownFormat(text).catch((error: unknown) => {
    if (chain || !(error instanceof UnsupportedKey)) throw error;
    reason = error.message;
    return null;
  });
  const opened = framed ?? readBare(bytes, chain);
  if (!opened) {
    if (chain || isMistake(text)) throw unrecognised(file, text, chain);
    warn(
      `${file} is sealed as raw bytes, because ${reason}. That is right for kind systemd. For any other chain, keep every copy and seal again with --file validators.yaml.`,
    );
    return toRawKey(bytes);
  }
  const original = framed ? Buffer.from(text) : Buffer.from(bytes);
  bytes.fill(0);
  const fingerprint = createHash('sha256').update(opened.publicKey).digest('hex').slice(0, 12);
  return {
    ...opened,
    original,
    summary: `the key is sealed; public key ${opened.publicKey} (${fingerprint})`,
    passedOver: [],
  };
};

/** @throws BatonError KeyInvalid or KeyTooLarge. */
const parseKeyFile = async (
  { file, bytes: borrowed }: KeyFile,
  options: KeyFileOptions,
): Promise<KeyToSeal> => {
  const { chain, raw } = options;
  const bytes = Buffer.from(borrowed);
  // A daemon gets the file unchanged. From a CometBFT key file it gets the seed, unless --raw is
  // given.
  const isDaemon = chain !== undefined && findKeyFormat(chain) === undefined;
  const isRaw = raw || (isDaemon && !decodeText(bytes).includes('"tendermint/PrivKeyEd25519"'));
  const size = isRaw ? bytes.length : Math.min(bytes.length, Buffer.byteLength(decodeText(bytes)));
  try {
    if (size > maxSealedBytes) {
      const message = `${file} has ${size} bytes, expected 1 to ${maxSealedBytes}`;
      throw new BatonError('KeyTooLarge', message, { field, fix: adviseKeyFile(chain) });
    }
    return isRaw ? toRawKey(bytes) : await parseKeyBytes(file, bytes, options);
  } catch (error) {
    bytes.fill(0);
    throw error;
  }
};

const toKeySet = (keys: DecryptedKeys): KeyToSeal => {
  const { plaintext, publicKeys, set, skipped: passedOver, forImport } = keys;
  const range = [publicKeys[0], publicKeys.at(-1)]
    .map((key) => `${key?.slice(0, 14)}…`)
    .join(' to ');
  const summary =
    publicKeys.length === 1
      ? `the key is sealed: ${publicKeys[0]}`
      : `${publicKeys.length} keys are sealed: ${range}, all of them ${set}`;
  return {
    plaintext,
    original: Buffer.from(forImport),
    publicKey: set,
    publicKeys,
    summary,
    passedOver,
  };
};

export const formatFirstFew = (items: readonly string[]): string =>
  `${items.slice(0, 5).join(', ')}${items.length > 5 ? `, and ${items.length - 5} more` : ''}`;

/** The comparison with the configuration shows only the hashes of the two sets. */
const listDifferences = (
  file: string,
  found: readonly string[],
  configured: readonly string[],
): string[] => {
  const extra = found.filter((key) => !configured.includes(key));
  const missing = configured.filter((key) => !found.includes(key));
  return [
    ...(extra.length > 0
      ? [`${file} has keys that chain.publicKeys lacks: ${formatFirstFew(extra)}`]
      : []),
    ...(missing.length > 0
      ? [`${file} lacks keys of chain.publicKeys: ${formatFirstFew(missing)}`]
      : []),
  ];
};

interface KeyOptions extends Omit<KeyFileOptions & KeyFilesOptions, 'chain'> {
  readonly config: ValidatorConfig | undefined;
  readonly moreFiles?: readonly string[] | undefined;
  /** Further recovery copies of one set of keys. */
  readonly moreCopies?: readonly string[] | undefined;
  readonly passwords: KeystorePaths['passwords'] | undefined;
  /** Set if the keys are added to these. */
  readonly alreadySealed?: readonly string[] | undefined;
}

/** A recovery copy may hold keys that were removed since, so only the configured ones count. */
const listWantedKeys = async (
  files: readonly KeyFile[],
  configured: readonly string[] | undefined,
  warn: KeyOptions['warn'],
): Promise<Attempt[]> => {
  const wanted: Attempt[] = [];
  const isWanted = ({ publicKey }: Attempt): boolean =>
    configured?.includes(publicKey ?? '') ?? true;
  for (const { file, bytes } of files) {
    const keys = await listRecoveredKeys(file, decodeText(bytes));
    const others = keys.filter((key) => !isWanted(key)).flatMap(({ publicKey }) => publicKey ?? []);
    if (others.length > 0) {
      warn(`Left out of ${file}, because chain.publicKeys lacks them: ${formatFirstFew(others)}`);
    }
    wanted.push(...keys.filter(isWanted));
  }
  return wanted;
};

/** @throws BatonError InputInvalid or KeyInvalid. */
const readKeySet = async (
  { output }: Context,
  file: string,
  from: Pick<KeystorePaths, 'passwords'> | { readonly files: readonly KeyFile[] },
  { config, source, alreadySealed, warn }: KeyOptions,
): Promise<KeyToSeal> => {
  const chain = config?.chain;
  const configured = chain?.kind === 'ethereum' ? ethereumConfig(chain).publicKeys : undefined;
  const onOpened = (opened: number, all: number): void => {
    if (all > 1 && (opened === 1 || opened % 20 === 0 || opened === all)) {
      output.progress(`Opened ${opened} of ${all} keystores.`);
    }
  };
  const paths = { source, keystores: file, configured, alreadySealed, onOpened };
  const keys = await ('files' in from
    ? decryptRecovered(await listWantedKeys(from.files, configured, warn), paths)
    : decryptKeystores({ ...paths, ...from }));
  if (configured && !alreadySealed) {
    for (const line of listDifferences(file, keys.publicKeys, configured)) warn(line);
  }
  return toKeySet(keys);
};

const readFiles = (context: Context, paths: string[], options: KeyOptions): Promise<KeyToSeal> => {
  const chain = options.config?.chain;
  const fileOptions = { ...options, chain };
  return withKeyFiles(paths, fileOptions, (first, rest) => {
    const isKeySet =
      rest.length > 0 ||
      options.alreadySealed !== undefined ||
      (options.identity !== undefined && chain?.kind === 'ethereum') ||
      (isParsed(fileOptions) && isKeystoreList(decodeText(first.bytes)));
    return isKeySet
      ? readKeySet(context, formatFirstFew(paths), { files: [first, ...rest] }, options)
      : parseKeyFile(first, fileOptions);
  });
};

/** @throws BatonError InputInvalid, KeyInvalid, KeyTooLarge or ProbeFailed. */
export const readKey = async (
  context: Context,
  file: string,
  options: KeyOptions,
): Promise<KeyToSeal> => {
  const { config, source, moreFiles = [], moreCopies = [], passwords, raw, warn } = options;
  const chain = config?.chain;
  if (passwords !== undefined) return readKeySet(context, file, { passwords }, options);
  if (options.identity !== undefined || moreCopies.length > 0) {
    return readFiles(context, [file, ...moreCopies], options);
  }
  const files = [file, ...moreFiles];
  await source.load(files, { depth: 0, maxBytes: { '*': maxFileBytes } });
  const { readFolder, joinFiles } = (chain && findKeyFormat(chain)) ?? {};
  if (config && joinFiles && moreFiles.length > 0) {
    const kind = { field, maxBytes: maxFileBytes, fix: 'Give the key with --key-file.' };
    const texts = files.map((path) => readSourceText(source, path, kind));
    return parseKeyBytes(file, Buffer.from(joinFiles(texts, config)), { chain, raw, warn });
  }
  if (config && readFolder && hasType(source, file, 'folder')) {
    const text = await readFolder({ source, path: file }, config, openVantages(context, config));
    return parseKeyBytes(file, Buffer.from(text), { chain, raw, warn });
  }
  return readFiles(context, [file], options);
};
