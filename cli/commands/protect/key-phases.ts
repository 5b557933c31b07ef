import { readTextFile } from '../../../adapters/os/text-file.ts';
import type { ValidatorConfig } from '../../../core/config/config.ts';
import { BatonError } from '../../../core/errors.ts';
import { formatHandOver } from '../../../core/failover/readiness/own-key.ts';
import { enrolmentAdvice, type KeyFiles } from '../../../core/guard/key-files.ts';
import type { Context } from '../../operations/context.ts';
import { applyAndWait } from '../../operations/hand-over/apply-and-wait.ts';
import { pollUntil } from '../../operations/nodes/step.ts';
import { locateKey } from '../../operations/seal/locate-key.ts';
import { seal, type SealOptions } from '../../operations/seal/seal.ts';
import type { SshHost } from '../../operations/ssh/host.ts';
import { removeKeptKey } from '../../operations/seal/remove-kept-key.ts';
import {
  getFirstHolder,
  hasBegunEnrolment,
  Pause,
  readConfig,
  readKeyFiles,
  reportResult,
  requireConsent,
  searchMs,
  type Phase,
  type Setup,
} from './phase.ts';
import {
  getRecoveryFiles,
  prepareRecovery,
  requireRecoveryFiles,
  verifyRecovery,
} from './recovery.ts';

/** The phases that touch the key. A custodian runs them. */

/** The client gets its unit's own time to stop. */
const handOverMs = 1_800_000;

const listPaths = (files: KeyFiles | undefined, role: 'loaded' | 'kept'): string[] =>
  (files?.files ?? []).filter((file) => file.role === role).map(({ path }) => path);

/** @returns null if SSH does not lead to the first holder, and says why. */
const reachHolder = async (setup: Setup, config: ValidatorConfig): Promise<SshHost | null> => {
  const host = setup.hosts.openGuarded(config.id, getFirstHolder(config));
  try {
    await host.run(':', { action: 'connecting' });
    return host;
  } catch (error) {
    if (!(error instanceof BatonError)) throw error;
    setup.context.output.progress(`! ${error.message}. ${error.fix}`);
    return null;
  }
};

const readPassword = ({ options: { passwordFile } }: Setup): string | undefined => {
  const limits = { field: '--password-file', maxBytes: 10_000, fix: 'Give a file with one line.' };
  return passwordFile === undefined ? undefined : readTextFile(passwordFile, limits);
};

type KeySource = Pick<SealOptions, 'host' | 'passwordFile' | 'password'> & { keyFile: string };

const findKeySource = async (setup: Setup, config: ValidatorConfig): Promise<KeySource> => {
  const { keyFile, passwordFile } = setup.options;
  if (keyFile !== undefined) return { keyFile, passwordFile };
  const host = await reachHolder(setup, config);
  const found =
    host && (await locateKey(host, config, await readKeyFiles(setup, getFirstHolder(config))));
  if (!found) {
    throw new Pause(
      `Baton cannot find the key on ${config.holder}.`,
      'Copy the key to this machine, and name it with --key-file FILE.',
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

export const sealPhase: Phase = {
  title: 'Seal the key',
  change: 'Encrypts the key for the stack, and writes an encrypted recovery copy into this folder.',
  isDone: async (setup) => {
    if (await hasBegunEnrolment(setup)) return true;
    if ((await readConfig(setup)).kmsKey !== undefined) return true;
    const { records } = await setup.context.asRole('custodian');
    return (await records.readVault(setup.validator)) !== undefined;
  },
  run: async (setup) => {
    const custodian = await setup.context.asRole('custodian');
    const { keyFile, ...source } = await findKeySource(setup, await readConfig(setup));
    const { lines } = await seal(custodian, setup.validator, keyFile, {
      ...source,
      recovery: await prepareRecovery(setup),
      recoveryOut: getRecoveryFiles(setup).copy,
    });
    // The other lines advise on steps that this command takes itself.
    setup.context.output.progress(lines[0] ?? '');
    await verifyRecovery(setup, custodian);
  },
};

/** Also after a hand-over that seems complete, because a killed one may have stopped halfway. */
const prepareHandOver = async (
  setup: Setup,
  config: ValidatorConfig,
): Promise<(() => Promise<void>) | undefined> => {
  const { output } = setup.context;
  const files = await readKeyFiles(setup, getFirstHolder(config));
  const hasKeyFile = listPaths(files, 'loaded').length + listPaths(files, 'kept').length > 0;
  const host = await reachHolder(setup, config);
  if (config.chain.kind !== 'cometbft') {
    const page =
      config.chain.kind === 'ethereum' ? 'docs/guides/ethereum.md' : 'docs/guides/other-chains.md';
    output.progress(
      `First give the client on ${config.holder} its new settings, and do not restart it: ${page}`,
    );
  }
  const question = `${config.id} stops signing until Baton has enrolled it. Stop it on ${config.holder} now?`;
  await requireConsent(setup, 'stop', question);
  // A remote signer such as tmkms must be stopped by hand, so the operator gets the command.
  if (!host || !hasKeyFile) return undefined;
  return async () => {
    output.progress('Handing over. If this command ends after the stop, run it again at once.');
    const command = formatHandOver(config.id, files).replace(/^sudo /, '');
    const printed = await host.run(command, { action: 'the hand-over', timeoutMs: handOverMs });
    for (const line of printed.toString().trimEnd().split('\n')) {
      if (line !== enrolmentAdvice) output.progress(`${config.holder}: ${line}`);
    }
  };
};

export const handOverPhase: Phase = {
  title: 'Hand over',
  change:
    'Checks everything, stops the validator, and lets it sign through its guard. It asks before the stop.',
  isDone: async ({ context: { records, lease: leases }, validator }) => {
    const lease = await leases.read(validator);
    if (!lease || !(await records.readFleet()).includes(validator)) return false;
    if (lease.term > 1) return true;
    if ((await records.monitored.list()).includes(validator)) return false;
    return (await records.readReport(validator, lease.holder))?.signing === true;
  },
  run: async (setup) => {
    const { context, validator, options, answers } = setup;
    const config = await readConfig(setup);
    const isEnrolled = (await context.lease.read(validator)) !== undefined;
    const needsRecovery = config.kmsKey === undefined && !isEnrolled;
    const recovery = needsRecovery ? requireRecoveryFiles(setup) : undefined;
    const custodian: Context = {
      ...(await context.asRole('custodian')),
      // Otherwise the next Ctrl-C, in a later phase, would end nothing.
      interrupted: () => new AbortController().signal,
    };
    // A missing right must show while the validator still signs.
    await context.asRole('requester');
    const result = await applyAndWait(custodian, options.file, {
      wait: true,
      only: validator,
      isConfirmed: true,
      ...(recovery && { identity: recovery.identity, recoveryCopy: recovery.copy }),
      ...(answers && { attest: answers.statement ?? '' }),
      prepareHandOver: () => prepareHandOver(setup, config),
    });
    reportResult(setup, result);
  },
};

const isKeyRemoved = async (setup: Setup, config: ValidatorConfig): Promise<boolean> => {
  const files = await readKeyFiles(setup, getFirstHolder(config));
  return files?.handOver === 'none' && listPaths(files, 'kept').length === 0;
};

export const removeKeyPhase: Phase = {
  title: 'Remove the plain key',
  change: 'Opens the recovery copy again, asks, and shreds the key file that the hand-over kept.',
  isDone: async (setup) => isKeyRemoved(setup, await readConfig(setup)),
  run: async (setup) => {
    const { context, validator } = setup;
    const config = await readConfig(setup);
    const files = await readKeyFiles(setup, getFirstHolder(config));
    const kept = listPaths(files, 'kept').join(', ');
    if (!files || kept === '') {
      const message = `The guard on ${config.holder} does not report where the plain key is.`;
      throw new Pause(message, `baton doctor ${validator}`);
    }
    const byHand = (paths: string): string =>
      `Move this from ${config.holder} to offline storage: ${paths}`;
    if (config.kmsKey !== undefined) throw new Pause('There is no recovery copy.', byHand(kept));
    const custodian = await context.asRole('custodian');
    const { state } = await verifyRecovery(setup, custodian);
    if (state !== 'ok') throw new Pause('The recovery copy is not verified.', byHand(kept));
    const host = await reachHolder(setup, config);
    if (!host) throw new Pause(`SSH does not reach ${config.holder}.`, byHand(kept));
    await requireConsent(setup, 'remove-key', `Shred ${kept} on ${config.holder}?`);
    const { removed, left } = await removeKeptKey(host, config, files, {
      sealed: await custodian.records.readVault(validator),
      password: readPassword(setup),
    });
    for (const path of removed) context.output.progress(`${config.holder}: removed ${path}`);
    if (left.length > 0) {
      throw new Pause(
        left.map(({ path, reason }) => `${path} was left alone: ${reason}`).join('\n'),
        byHand(left.map(({ path }) => path).join(', ')),
      );
    }
    context.output.progress('Waiting for the guard to confirm that.');
    if (await pollUntil(context, searchMs, () => isKeyRemoved(setup, config), Boolean)) return;
    const message = `The guard on ${config.holder} still reports the plain key.`;
    throw new Pause(message, `baton doctor ${validator}`);
  },
};
