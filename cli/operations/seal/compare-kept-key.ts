import type { FileSource } from '../../../adapters/os/file-source.ts';
import { decodeText, type FileKind } from '../../../adapters/os/text-file.ts';
import type { ParsedKey } from '../../../chains/interface/key-format.ts';
import { findKeyFormat, keyFormats } from '../../../chains/registries/key-formats.ts';
import { parseKeyName, readSessionKeys } from '../../../chains/polkadot/keys/keystore-folder.ts';
import { isRecord } from '../../../core/config/chain-rules.ts';
import type { ValidatorConfig } from '../../../core/config/config.ts';
import { BatonError } from '../../../core/errors.ts';
import { tryParseAnyJson } from '../../../core/parse.ts';
import type { KeyIdentity } from './compare-key.ts';

/** Whether a file that the hand-over kept holds the validator's key and no other. */

export interface KeptFileVerdict {
  readonly path: string;
  /** Why the file must stay. Null if it provably holds no other key. */
  readonly reason: string | null;
}

export const keptFileKind: FileKind = {
  field: 'files',
  maxBytes: 4_000_000,
  fix: 'Run the command again.',
};

export const unknownContent = 'Baton cannot tell what it holds';

export const describeOtherKey = (publicKey: string): string =>
  `it holds a key that is not sealed for this validator: ${publicKey}`;

/** Some forks of CometBFT keep a second key in another field of the same file. */
const knownField =
  /^(address|pub_key|priv_key|account_id|public_key|secret_key|private_key|identity|voter|keys)$/;

const hasOtherFields = (text: string): boolean => {
  const value = tryParseAnyJson(text);
  return isRecord(value) && !Object.keys(value).every((name) => knownField.test(name));
};

const parseFile = async (
  source: FileSource,
  path: string,
  { chain }: ValidatorConfig,
): Promise<ParsedKey | null | undefined> => {
  // From a CometBFT key file, a daemon gets the seed.
  const format = findKeyFormat(chain) ?? keyFormats['cometbft'];
  const sessionKey = parseKeyName(path);
  if (sessionKey) return format?.read(readSessionKeys(source, [sessionKey]));
  const bytes = source.read(path, keptFileKind);
  try {
    const text = decodeText(bytes);
    return hasOtherFields(text) ? null : ((await format?.read(text)) ?? format?.readBare?.(bytes));
  } finally {
    bytes.fill(0);
  }
};

const isSealed = async (
  publicKey: string,
  config: ValidatorConfig,
  sealed: KeyIdentity | undefined,
): Promise<boolean> => {
  if (sealed?.publicKey === undefined) {
    return (await findKeyFormat(config.chain)?.findMismatch(publicKey, config, [])) === null;
  }
  const sessionKeys = config.chain.kind === 'polkadot' ? sealed.publicKey.split(' ') : [];
  return [sealed.publicKey, sealed.voter, ...sessionKeys].includes(publicKey);
};

/** For every chain but Ethereum. The public keys are derived from the file's secrets. */
export const compareKeptKey = async (
  source: FileSource,
  path: string,
  {
    config,
    sealed,
  }: { readonly config: ValidatorConfig; readonly sealed: KeyIdentity | undefined },
): Promise<KeptFileVerdict> => {
  try {
    const key = await parseFile(source, path, config);
    if (!key) return { path, reason: unknownContent };
    key.plaintext.fill(0);
    for (const publicKey of [key.publicKey, key.voter ?? key.publicKey]) {
      if (await isSealed(publicKey, config, sealed)) continue;
      return { path, reason: describeOtherKey(publicKey) };
    }
    return { path, reason: null };
  } catch (error) {
    if (!(error instanceof BatonError)) throw error;
    return { path, reason: `it cannot be compared with the sealed key: ${error.message}` };
  }
};
