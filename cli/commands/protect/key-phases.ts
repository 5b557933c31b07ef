import { existsSync } from 'node:fs';
import { readTextFile } from '../../../adapters/os/text-file.ts';
import type { ValidatorConfig } from '../../../core/config/config.ts';
import { getFirstHolder } from '../../../core/config/node-names.ts';
import { formatInstallerCommand } from '../../../core/guard/key-files.ts';
import { quoteForShell } from '../../io/shell.ts';
import type { Context } from '../../operations/context.ts';
import { pollUntil } from '../../operations/nodes/step.ts';
import { findMismatch } from '../../operations/seal/compare-key.ts';
import { locateKey } from '../../operations/seal/locate-key.ts';
import { formatFirstFew } from '../../operations/seal/read-key.ts';
import { createRecoveryWriter } from '../../operations/seal/recovery-copy.ts';
import { seal, type SealOptions, loadKey } from '../../operations/seal/seal.ts';
import { removeKeptKey } from '../../operations/seal/remove-kept-key.ts';
import {
  hasBegunEnrolment,
  Pause,
  readConfig,
  readKeyFiles,
  requireConsent,
  searchMs,
  type Phase,
  type Setup,
  listPaths,
  reachHolder,
} from './phase.ts';
import { getRecoveryFiles, prepareRecovery, adviseStorage, checkRecovery } from './recovery.ts';

/** The phases that touch the key. A custodian runs them. */

const readPassword = ({ options: { passwordFile } }: Setup): string | undefined => {
  const limits = { field: '--password-file', maxBytes: 10_000, fix: 'Give a file with one line.' };
  return passwordFile === undefined ? undefined : readTextFile(passwordFile, limits);
};

type KeySource = Pick<SealOptions, 'host' | 'moreFiles' | 'passwordFile' | 'password'> & {
  keyFile: string;
};

const findKeySource = async (setup: Setup, config: ValidatorConfig): Promise<KeySource> => {
  const { keyFile, passwordFile } = setup.options;
  if (keyFile !== undefined) return { keyFile, passwordFile };
  const host = await reachHolder(setup, config);
  const files = await readKeyFiles(setup, getFirstHolder(config));
  const found = host && (await locateKey(host, config, files));
  if (!found) {
    const onNode =
      host && files
        ? `Name its file there: ${formatInstallerCommand({ validator: config.id, unit: files.unit }, '--key-file PATH')}`
        : 'Make SSH reach that node.';
    throw new Pause(
      `Baton cannot find the key on ${config.holder}.`,
      `${onNode}\nOr copy the key to the machine on which you run baton, and add --key-file FILE.`,
    );
  }
  const password = readPassword(setup);
  if (config.chain.kind === 'ethereum' && (password ?? found.passwordFile) === undefined) {
    throw new Pause(
      `Baton found no password on ${config.holder} that opens ${found.keyFile}.`,
      'Write it into a file on this machine, and name that with --password-file FILE.',
    );
  }
  setup.context.output.progress(`Reading ${found.keyFile} on ${config.holder} into memory.`);
  return { host, ...found, password };
};

/** False too if the key is verifiably another one. */
const isSealed = async (custodian: Context, config: ValidatorConfig): Promise<boolean> => {
  const vault = await custodian.records.vaults.read(config.id);
  return (
    vault !== undefined && (await findMismatch(custodian, config, vault))?.code !== 'KeyInvalid'
  );
};

/** Writes the recovery copy from the plain key, and seals that key unless it is sealed. */
const storeKey = async (
  setup: Setup,
  custodian: Context,
  { seals }: { seals: boolean },
): Promise<void> => {
  const { output } = setup.context;
  const config = await readConfig(setup);
  const { keyFile, ...source } = await findKeySource(setup, config);
  const recovery = await prepareRecovery(setup);
  const { copy, identity } = getRecoveryFiles(setup);
  if (seals) {
    const options = { ...source, recovery, recoveryOut: copy, replace: true, mustMatch: true };
    const { lines } = await seal(custodian, config.id, keyFile, options);
    // The other lines advise on steps that this command takes itself.
    output.progress(lines[0] ?? '');
  } else {
    const { plaintext, original } = await loadKey(custodian, keyFile, { ...source, config });
    await createRecoveryWriter(recovery)(original, copy).finally(() => {
      plaintext.fill(0);
      original.fill(0);
    });
  }
  const { state, sentence } = await checkRecovery(setup, custodian);
  if (state === 'fail') {
    const next = [copy, identity].every(existsSync)
      ? 'Name the right key with --key-file FILE.'
      : 'Run this command again, which writes a new recovery copy.';
    throw new Pause(sentence, next);
  }
  output.progress(sentence);
  output.progress(`! ${adviseStorage(setup)}`);
};

export const sealPhase: Phase = {
  title: 'Seal the key',
  change: 'Encrypts the key for the stack, and writes an encrypted recovery copy into this folder.',
  isDone: async (setup) => {
    const config = await readConfig(setup);
    if (config.kmsKey !== undefined || (await hasBegunEnrolment(setup))) return true;
    const custodian = await setup.context.asRole('custodian');
    if (!(await isSealed(custodian, config))) return false;
    // The plain key stays until the last phase, which checks the copy again.
    return setup.outage.isOngoing || (await checkRecovery(setup, custodian)).state !== 'fail';
  },
  run: async (setup) => {
    const custodian = await setup.context.asRole('custodian');
    await storeKey(setup, custodian, {
      seals: !(await isSealed(custodian, await readConfig(setup))),
    });
  },
};

const isKeyRemoved = async (setup: Setup, config: ValidatorConfig): Promise<boolean> => {
  const files = await readKeyFiles(setup, getFirstHolder(config));
  return files?.handOver === 'none' && listPaths(files, 'kept').length === 0;
};

const adviseRemoval = ({ holder }: ValidatorConfig, paths: readonly string[]): string =>
  `Move this from ${holder} to offline storage: ${paths.join(', ')}`;

const waitForRemoval = async (setup: Setup, config: ValidatorConfig): Promise<void> => {
  const { context } = setup;
  context.output.progress('Waiting for the guard to confirm that the plain key is gone.');
  if (await pollUntil(context, searchMs, () => isKeyRemoved(setup, config), Boolean)) return;
  const message = `The guard on ${config.holder} still reports the plain key.`;
  throw new Pause(message, `baton doctor ${config.id}`);
};

/** The guard's report may be older than the operator's last step. */
const requireRemovalByHand = async (
  setup: Setup,
  config: ValidatorConfig,
  { paths, reason }: { readonly paths: readonly string[]; readonly reason: string },
): Promise<void> => {
  const host = await reachHolder(setup, config);
  const script = `ls -d ${paths.map(quoteForShell).join(' ')} 2>/dev/null || true`;
  const left = await host?.run(script, { action: 'looking for the plain key' });
  if (left?.length !== 0) throw new Pause(reason, adviseRemoval(config, paths));
  await waitForRemoval(setup, config);
};

export const removeKeyPhase: Phase = {
  title: 'Remove the plain key',
  change: 'Opens the recovery copy again, asks, and shreds the key file that the hand-over kept.',
  isDone: async (setup) => isKeyRemoved(setup, await readConfig(setup)),
  run: async (setup) => {
    const { context, validator } = setup;
    const config = await readConfig(setup);
    const files = await readKeyFiles(setup, getFirstHolder(config));
    const paths = listPaths(files, 'kept');
    const kept = paths.join(', ');
    if (!files || kept === '') {
      const message = `The guard on ${config.holder} does not report where the plain key is.`;
      throw new Pause(message, `baton doctor ${validator}`);
    }
    const leaveToOperator = (reason: string): Promise<void> =>
      requireRemovalByHand(setup, config, { paths, reason });
    if (config.kmsKey !== undefined) return leaveToOperator('There is no recovery copy.');
    const custodian = await context.asRole('custodian');
    const { state, sentence } = await checkRecovery(setup, custodian);
    context.output.progress(sentence);
    if (state === 'fail') {
      await storeKey(setup, custodian, { seals: false });
      throw new Pause(
        'The recovery copy is new, so the plain key stays for now.',
        adviseStorage(setup),
      );
    }
    if (state !== 'ok') return leaveToOperator('The recovery copy is not verified.');
    const host = await reachHolder(setup, config);
    if (!host) {
      const next = `Make SSH reach that node, or move this from it to offline storage: ${kept}`;
      throw new Pause(`SSH does not reach ${config.holder}.`, next);
    }
    const { copy, identity } = getRecoveryFiles(setup);
    context.output.progress(
      `The stack never returns a key. Without ${kept} on ${config.holder}, only ${copy} and ${identity} can bring it back.`,
    );
    const question = 'Are both files in offline storage, so that Baton may shred the plain key?';
    await requireConsent(setup, 'remove-key', question);
    const { removed, left } = await removeKeptKey(host, config, files, {
      sealed: await custodian.records.vaults.read(validator),
      password: readPassword(setup),
    });
    if (removed.length > 0)
      context.output.progress(`${config.holder}: removed ${formatFirstFew(removed)}`);
    if (left.length > 0) {
      throw new Pause(
        left.map(({ path, reason }) => `${path} was left alone: ${reason}`).join('\n'),
        adviseRemoval(
          config,
          left.map(({ path }) => path),
        ),
      );
    }
    return waitForRemoval(setup, config);
  },
};
