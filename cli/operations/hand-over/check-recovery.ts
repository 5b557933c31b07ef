import { existsSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { armor, Decrypter } from 'age-encryption';
import * as z from 'zod';
import type { Vault } from '../../../adapters/aws/stores/vault.ts';
import { decodeText, readBytes, readTextFile } from '../../../adapters/os/text-file.ts';
import { hashKeySet } from '../../../chains/ethereum/keys/key-set.ts';
import type { ValidatorConfig } from '../../../core/config/config.ts';
import { BatonError } from '../../../core/errors.ts';
import { tryParseJson } from '../../../core/parse.ts';
import { diagnose, fail, ok, type Diagnosis } from '../checks/finding.ts';
import type { KeyIdentity } from '../seal/compare-key.ts';
import { parseKeyBytes } from '../seal/read-key.ts';

/** Checks that the operators can get the key back after the hand-over. */

export interface RecoveryOptions {
  /** An age identity file that opens the recovery copy. */
  readonly identity?: string;
  readonly recoveryCopy?: string;
}

const maxBytes = 16_000_000;

/** `seal` writes it to the current folder, which is usually that of validators.yaml. */
export const findRecoveryCopy = (
  file: string,
  { id }: ValidatorConfig,
  { recoveryCopy }: RecoveryOptions,
): string | undefined =>
  recoveryCopy ?? [`${id}.key.age`, join(dirname(file), `${id}.key.age`)].find(existsSync);

/** @throws BatonError InputInvalid unless the file has identities, and all are valid. */
export const readIdentities = (file: string): string[] => {
  const field = '--identity';
  const fix = 'Give the file that age-keygen wrote. Decrypt it first if it has a passphrase.';
  const identities = readTextFile(file, { field, maxBytes, fix }).match(/^AGE-SECRET-KEY-\S+/gm);
  const decrypter = new Decrypter();
  try {
    for (const identity of identities ?? []) decrypter.addIdentity(identity);
    if (identities) return identities;
  } catch {
    // The library's message may quote the secret.
  }
  throw new BatonError('InputInvalid', `${file} holds no valid age identity`, { field, fix });
};

const keystoreList = z.object({ keystores: z.array(z.string()) });
const keystore = z.object({ pubkey: z.string().min(1) });

/** Without `publicKey` if the copy does not show it. */
const identifyCopy = async (config: ValidatorConfig, bytes: Buffer): Promise<KeyIdentity> => {
  const keystores = tryParseJson(keystoreList, decodeText(bytes))?.keystores;
  if (keystores) {
    const keys = keystores.flatMap((text) => tryParseJson(keystore, text)?.pubkey ?? []);
    const prefixed = keys.map((key) => `0x${key.replace(/^0x/, '').toLowerCase()}`);
    return keys.length === keystores.length ? { publicKey: hashKeySet(prefixed) } : {};
  }
  const options = { chain: config.chain, raw: false, warn: () => undefined };
  const key = await parseKeyBytes('the recovery copy', bytes, options);
  key.plaintext.fill(0);
  key.original.fill(0);
  return { publicKey: key.publicKey ?? undefined, voter: key.voter };
};

/** @throws BatonError InputInvalid for a file that cannot be read. */
export const checkRecoveryCopy = async (
  { config, vault }: { readonly config: ValidatorConfig; readonly vault: Vault },
  copy: string | undefined,
  identity: string | undefined,
): Promise<Diagnosis> => {
  const sealAgain = `baton seal ${config.id} --key-file FILE --recovery age1… --replace`;
  if (copy === undefined) {
    return diagnose(
      identity === undefined ? 'warn' : 'fail',
      `There is no recovery copy ${config.id}.key.age here, and Baton never returns a sealed key.`,
      `Name it with --recovery-copy FILE, or make one: ${sealAgain}`,
    );
  }
  const fix = 'Give the file that baton seal wrote.';
  const encrypted = readBytes(copy, { field: '--recovery-copy', maxBytes, fix });
  const text = decodeText(encrypted).trim();
  if (!/^(-----BEGIN AGE ENCRYPTED FILE-----|age-encryption\.org\/)/.test(text)) {
    return fail(`${copy} is not an age file.`, sealAgain);
  }
  if (identity === undefined) {
    return diagnose('warn', `${copy} exists, but was not opened.`, 'Add --identity FILE.');
  }
  const decrypter = new Decrypter();
  for (const secret of readIdentities(identity)) decrypter.addIdentity(secret);
  let opened: Uint8Array;
  try {
    opened = await decrypter.decrypt(text.startsWith('-') ? armor.decode(text) : encrypted);
  } catch (error) {
    const message = `${identity} does not open ${copy}: ${(error as Error).message}.`;
    return fail(message, `Give the right identity, or: ${sealAgain}`);
  }
  const bytes = Buffer.from(opened.buffer, opened.byteOffset, opened.byteLength);
  try {
    const { publicKey, voter } =
      vault.publicKey === undefined ? {} : await identifyCopy(config, bytes);
    if (publicKey === undefined) {
      const message = `${copy} opens, but Baton cannot compare it with the sealed key.`;
      return diagnose('warn', message, `Compare it yourself: age -d -i ${identity} ${copy}`);
    }
    if (publicKey !== vault.publicKey) {
      return fail(`${copy} holds a different key: ${publicKey}.`, sealAgain);
    }
    if (vault.voter !== undefined && voter !== vault.voter) {
      return fail(`${copy} lacks the sealed voter, ${vault.voter}.`, sealAgain);
    }
    return ok(`${copy} opens, and holds the sealed key.`);
  } finally {
    bytes.fill(0);
  }
};
