import { existsSync, readdirSync, renameSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { generateIdentity, identityToRecipient } from 'age-encryption';
import { randomHex } from '../../../adapters/os/clock.ts';
import { writeAtomically } from '../../io/files.ts';
import { quoteForShell } from '../../io/shell.ts';
import { attempt, type Diagnosis } from '../../operations/checks/finding.ts';
import type { Context } from '../../operations/context.ts';
import { checkRecoveryCopy } from '../../operations/hand-over/check-recovery.ts';
import { readIdentities } from '../../operations/seal/open-recovery-copy.ts';
import { hideFromGit, ignoreUsualIdentities } from '../../operations/seal/ignore-identity.ts';
import { Pause, readConfig, type Setup } from './phase.ts';

/** The recovery copy of the key, and the age identity that opens it. */

interface RecoveryFiles {
  readonly copy: string;
  readonly identity: string;
}

export const getRecoveryFiles = ({ validator, options }: Setup): RecoveryFiles => {
  const folder = dirname(options.file);
  return {
    copy: join(folder, `${validator}.key.age`),
    identity: options.identity ?? join(folder, `${validator}.identity.txt`),
  };
};

/** @throws Pause if git has the identity already. */
export const hideIdentity = async (setup: Setup): Promise<void> => {
  const { copy, identity } = getRecoveryFiles(setup);
  await ignoreUsualIdentities(dirname(copy));
  if (await hideFromGit(identity)) return;
  throw new Pause(
    `Git tracks ${identity}. Whoever can read it and ${copy}, also in an earlier commit, has the key.`,
    `git rm --cached ${quoteForShell(identity)}`,
  );
};

/** It is probably damaged or from a run that was killed, but it could belong to another key. */
const setAside = ({ context }: Setup, file: string): void => {
  if (!existsSync(file)) return;
  const aside = `${file}.${randomHex(4)}`;
  renameSync(file, aside);
  context.output.progress(`! ${file} already exists, and is now ${aside}.`);
};

const hasIdentity = (file: string): boolean => {
  try {
    return readIdentities(file).length > 0;
  } catch {
    // It is missing or damaged.
    return false;
  }
};

/** Creates the identity unless the operator has named one. @returns its public keys. */
export const prepareRecovery = async (setup: Setup): Promise<string> => {
  const { copy, identity } = getRecoveryFiles(setup);
  await hideIdentity(setup);
  if (setup.options.identity === undefined && !hasIdentity(identity)) {
    setAside(setup, identity);
    await writeAtomically(`${await generateIdentity()}\n`, identity, { exactly: null }, 0o600);
  }
  const recipients = await Promise.all(readIdentities(identity).map(identityToRecipient));
  setAside(setup, copy);
  return recipients.join();
};

export const adviseStorage = (setup: Setup): string => {
  const { copy, identity } = getRecoveryFiles(setup);
  return `Together, ${copy} and ${identity} are the key. Copy them to offline storage, apart from each other, and leave them here until this command has finished.`;
};

/** The copies in this folder, with those that were set aside. The same identity may open them. */
export const listRecoveryCopies = (setup: Setup): string[] => {
  const { copy } = getRecoveryFiles(setup);
  return readdirSync(dirname(copy))
    .filter((name) => name.startsWith(basename(copy)))
    .map((name) => join(dirname(copy), name));
};

/** Opens the copy, and compares it with the sealed key. A missing file is a failure. */
export const checkRecovery = async (setup: Setup, custodian: Context): Promise<Diagnosis> => {
  const { copy, identity } = getRecoveryFiles(setup);
  const config = await readConfig(setup);
  const vault = await custodian.records.vaults.read(config.id);
  if (!vault) throw new Pause(`${config.id} has no sealed key.`, `baton doctor ${config.id}`);
  return attempt(() => checkRecoveryCopy({ config, vault }, copy, identity));
};
