import { existsSync } from 'node:fs';
import { dirname, join } from 'node:path';
import type { Vault } from '../../../adapters/aws/stores/vault.ts';
import { decodeText, readBytes } from '../../../adapters/os/text-file.ts';
import { logAndReturn } from '../../../adapters/os/failure-log.ts';
import { listRecoveredKeys } from '../../../chains/ethereum/keys/recovered-keys.ts';
import { hasKeySet } from '../../../core/admission/keys.ts';
import type { ValidatorConfig } from '../../../core/config/config.ts';
import { endWithPeriod } from '../../../core/format.ts';
import { isKeySetStale, listPublicKeys } from '../seal/chain-keys.ts';
import { diagnose, fail, ok, type Diagnosis } from '../checks/finding.ts';
import type { KeyIdentity } from '../seal/compare-key.ts';
import {
  createCopyOpener,
  isAgeFile,
  maxCopyBytes,
  type OpenCopy,
} from '../seal/open-recovery-copy.ts';
import { formatFirstFew, parseKeyBytes } from '../seal/read-key.ts';
import { listCopies } from '../seal/recovery-copy.ts';

/** Checks that the operators can get the key back after the hand-over. */

export interface RecoveryOptions {
  /** An age identity file that opens the recovery copy. */
  readonly identity?: string;
  readonly recoveryCopy?: string;
}

const copyKind = {
  field: '--recovery-copy',
  maxBytes: maxCopyBytes,
  fix: 'Give the file that baton seal wrote.',
};

/** `seal` writes it to the current folder, which is usually that of validators.yaml. */
export const findRecoveryCopy = (
  file: string,
  { id }: ValidatorConfig,
  { recoveryCopy }: RecoveryOptions,
): string | undefined =>
  recoveryCopy ?? [`${id}.key.age`, join(dirname(file), `${id}.key.age`)].find(existsSync);

/** Each `seal --add` writes a copy of its own, so those beside `copy` count too. */
const checkKeySet = async (
  config: ValidatorConfig,
  { copy, bytes, open }: { readonly copy: string; readonly bytes: Buffer; readonly open: OpenCopy },
  sealAgain: string,
): Promise<Diagnosis> => {
  const missing = new Set(listPublicKeys(config));
  const needed = new Set([copy]);
  const count = async (file: string, opened: Buffer): Promise<void> => {
    const text = decodeText(opened);
    opened.fill(0);
    for (const { publicKey } of await listRecoveredKeys(file, text)) {
      if (missing.delete(publicKey ?? '')) needed.add(file);
    }
  };
  await count(copy, bytes);
  if (missing.size === 0) return ok(`${copy} opens, and holds the sealed key.`);
  for (const file of listCopies(dirname(copy), config.id)) {
    await open(file, readBytes(file, copyKind))
      .then((opened) => count(file, opened))
      .catch(logAndReturn(`Opening ${file}`, undefined));
  }
  return missing.size === 0
    ? ok(`Together, these copies hold the sealed keys: ${formatFirstFew([...needed])}.`)
    : fail(
        `${copy} lacks the keys ${formatFirstFew([...missing])}.`,
        `Put the copies of added keys beside it, or: ${sealAgain}`,
      );
};

/** Without `publicKey` if the copy does not show it. */
const identifyCopy = async (config: ValidatorConfig, bytes: Buffer): Promise<KeyIdentity> => {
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
  const encrypted = readBytes(copy, copyKind);
  if (!isAgeFile(encrypted)) {
    return fail(`${copy} is not an age file.`, sealAgain);
  }
  if (identity === undefined) {
    return diagnose('warn', `${copy} exists, but was not opened.`, 'Add --identity FILE.');
  }
  const open = createCopyOpener(identity);
  let bytes: Buffer;
  try {
    bytes = await open(copy, encrypted);
  } catch (error) {
    return fail(
      endWithPeriod((error as Error).message),
      `Give the right identity, or: ${sealAgain}`,
    );
  }
  try {
    if (isKeySetStale(config, vault)) {
      return fail('The sealed keys are not those of chain.publicKeys.', sealAgain);
    }
    if (hasKeySet(config) && vault.publicKey !== undefined) {
      return await checkKeySet(config, { copy, bytes, open }, sealAgain);
    }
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
