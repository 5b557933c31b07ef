import { hasType, type FileSource } from '../../../adapters/os/file-source.ts';
import { findKeyFormat } from '../../../chains/registries/key-formats.ts';
import type { ChainConfig } from '../../../core/config/config.ts';
import { BatonError } from '../../../core/errors.ts';
import { createCopyOpener, isAgeFile, maxCopyBytes } from './open-recovery-copy.ts';
import { listCopies } from './recovery-copy.ts';

/** Loads the files of `--key-file` into memory, and decrypts those that are recovery copies. */

const field = '--key-file';
export const maxSealedBytes = 65_536;
/** UTF-16 and Windows' line ends more than double a file. */
export const maxFileBytes = 3 * maxSealedBytes;

export interface KeyFile {
  readonly file: string;
  readonly bytes: Buffer;
}

export interface KeyFilesOptions {
  readonly source: FileSource;
  readonly chain: ChainConfig | undefined;
  readonly raw: boolean;
  /** The age identity file, and the validator whose copies a folder stands for. */
  readonly identity?: { readonly file: string; readonly validator: string } | undefined;
}

export const adviseKeyFile = (chain: ChainConfig | undefined): string => {
  const expected = chain && findKeyFormat(chain)?.description;
  return expected
    ? `Give ${expected}.`
    : 'Give the key file itself. A folder of keystores needs --password-file, and a Polkadot keystore needs --file validators.yaml.';
};

/** A daemon's key may be any file, even one that looks like a recovery copy. */
export const isParsed = ({ chain, raw }: KeyFilesOptions): boolean =>
  !raw && (chain === undefined || findKeyFormat(chain) !== undefined);

/**
 * Wipes the files once `use` has ended.
 * @throws BatonError InputInvalid, KeyInvalid or KeyTooLarge.
 */
export const withKeyFiles = async <T>(
  paths: readonly string[],
  options: KeyFilesOptions,
  use: (first: KeyFile, rest: readonly KeyFile[]) => Promise<T>,
): Promise<T> => {
  const { source, chain, raw, identity } = options;
  const open = identity && createCopyOpener(identity.file);
  const fix = adviseKeyFile(chain);
  const mayBeSet = !raw && (chain === undefined || chain.kind === 'ethereum');
  const maxBytes = mayBeSet || open ? maxCopyBytes : maxFileBytes;
  const read = async (file: string): Promise<Buffer> => {
    const bytes = source.read(file, { field, fix, maxBytes, tooLarge: 'KeyTooLarge' });
    if (bytes.length === 0) throw new BatonError('KeyInvalid', `${file} is empty`, { field, fix });
    if (!isAgeFile(bytes)) return bytes;
    if (open) return open(file, bytes);
    if (!isParsed(options)) return bytes;
    throw new BatonError('KeyInvalid', `${file} is encrypted with age`, {
      field: '--identity',
      fix: 'To open a recovery copy, add --identity FILE. To seal it unopened for kind systemd, add --raw.',
    });
  };
  const names = paths.flatMap((path) =>
    identity && hasType(source, path, 'folder') ? listCopies(path, identity.validator) : [path],
  );
  if (names.length > 1 && !mayBeSet) {
    const message = `${field} names ${names.length} files, but only Ethereum keys can be merged`;
    throw new BatonError('InputInvalid', message, { field, fix: 'Give one file.' });
  }
  const files: KeyFile[] = [];
  try {
    for (const file of names) files.push({ file, bytes: await read(file) });
    const [first, ...rest] = files;
    if (first) return await use(first, rest);
    const message = `there is no recovery copy ${identity?.validator}.*key.age in ${paths.join(', ')}`;
    throw new BatonError('InputInvalid', message, {
      field,
      fix: 'Name each copy with a --key-file of its own.',
    });
  } finally {
    for (const { bytes } of files) bytes.fill(0);
  }
};
