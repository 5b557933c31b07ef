import type { Vault } from '../../../adapters/aws/stores/vault.ts';
import { logAndReturn } from '../../../adapters/os/failure-log.ts';
import { localFiles, type FileSource } from '../../../adapters/os/file-source.ts';
import { parseConfig as ethereumConfig } from '../../../chains/ethereum/config.ts';
import { hasKeySet } from '../../../core/admission/keys.ts';
import { getQueryMs } from '../../../core/config/vantage.ts';
import { BatonError } from '../../../core/errors.ts';
import type { ValidatorId } from '../../../core/safety/ids.ts';
import { covers, isSameWatermark } from '../../../core/safety/watermark.ts';
import { parseValidator, type Context } from '../context.ts';
import type { CommandResult } from '../../io/output.ts';
import { checkFarWatermark, requireAccepted } from '../plan/watermarks.ts';
import type { SshHost } from '../ssh/host.ts';
import { withRemoteFiles } from '../ssh/remote-files.ts';
import { addBatch, checkListed, readAdditionBase } from './add-keys.ts';
import { prepareErasure, warnErased } from './merge.ts';
import type { KeyIdentity } from './compare-key.ts';
import { formatFirstFew, readKey, type KeyToSeal } from './read-key.ts';
import { createRecoveryWriter, nameBatchCopy } from './recovery-copy.ts';
import {
  mergeStates,
  readState,
  requireStateCovers,
  requireStateFits,
  toSealedState,
  type SealedState,
  type ImportedState,
} from './state.ts';
import { checkKey, loadTarget, type Target, type Warn } from './target.ts';
import type { sealJson } from './json.ts';

export interface SealOptions {
  /** The validators.yaml whose public key is compared with the key. */
  readonly file?: string | undefined;
  /** Seal the bytes without parsing them. */
  readonly raw?: boolean;
  /** Comma-separated age public keys, for the operators' recovery copy. */
  readonly recovery?: string | undefined;
  readonly recoveryOut?: string | undefined;
  readonly replace?: boolean;
  /** Adds the keys to the sealed set. */
  readonly add?: boolean;
  /** The age identity file that opens the key file, which is then a recovery copy. */
  readonly identity?: string | undefined;
  /** Further recovery copies of one set of keys. */
  readonly moreCopies?: readonly string[] | undefined;
  /**
   * The password file of EIP-2335 keystores, or a folder of password files. The key file is then a
   * keystore, or a folder of keystores.
   */
  readonly passwordFile?: string | undefined;
  /** The password of all keystores or of the wallet, instead of `passwordFile`. */
  readonly password?: string | undefined;
  /** The machine that has the key file and `passwordFile`. They are read into memory only. */
  readonly host?: SshHost | undefined;
  /** The rest of a key that is in several files. */
  readonly moreFiles?: readonly string[] | undefined;
  /** Refuses a key that differs from the stored configuration, as `file` does for its own. */
  readonly mustMatch?: boolean;
  /** The sign state of the previous signer. The starting watermark will cover its last duty. */
  readonly state?: string;
  /** Accepts a last duty far above the chain head, by the height that `seal` reported. */
  readonly acceptFloor?: string;
}

/** Only the identity's owner can verify a recovery copy, so this never advises removing a key. */
const formatAdvice = (recovery: string | null): string[] => [
  recovery === null
    ? '  Keep one copy offline: no command returns a sealed key. To write an encrypted copy, add --recovery age1…'
    : `  Check that the recovery copy opens (age -d -i IDENTITY ${recovery}), and store it offline.`,
  '  Keep every copy of the key until a recovery copy is verified. baton apply --wait --identity IDENTITY does that before the hand-over.',
  '  Start no other signer with this key. A copy that can sign is a second signer.',
];

const identify = ({ publicKey, voter }: KeyToSeal): KeyIdentity => {
  if (publicKey === null) return { raw: true };
  return voter === undefined ? { publicKey } : { publicKey, voter };
};

/** An unparsed key may be the same one, and two sets of Ethereum keys may overlap. */
const mayShareKey = (earlier: Vault, { publicKey, publicKeys }: KeyToSeal): boolean =>
  publicKey === null ||
  publicKeys !== undefined ||
  earlier.publicKey === undefined ||
  earlier.publicKey === publicKey;

/**
 * Validates `--state` as far as the configuration is known, and adds the states sealed earlier.
 * @throws BatonError InputInvalid.
 */
const resolveState = async (
  context: Context,
  { config, stored, sealed, staged }: Target,
  input: { readonly key: KeyToSeal; readonly state: ImportedState | null; readonly warn: Warn },
  options: SealOptions,
): Promise<SealedState> => {
  const { key, state, warn } = input;
  let head: number | null = null;
  const given = state === null ? {} : toSealedState(state);
  if (config) requireStateFits(config, given, options);
  if (state && key.publicKeys) {
    const enrolled =
      stored?.chain.kind === 'ethereum' ? ethereumConfig(stored.chain).publicKeys : [];
    requireStateCovers(state, key.publicKeys, enrolled);
  }
  if (state?.watermark && config) {
    head = await context.chains.getHead(config, context.clock.timeout(getQueryMs(config)));
    // Before the validator is stored, `apply` asks this question.
    const far = stored && head !== null && checkFarWatermark({ config }, state.watermark, head);
    const fix = `Is ${options.state} the sign state of another chain? Pass the right file to --state.`;
    if (far) {
      await requireAccepted(
        context,
        { ...far, fix },
        { accepted: options.acceptFloor, mayPrompt: true },
      );
    }
  }
  return [staged, sealed]
    .filter((earlier) => earlier !== undefined)
    .filter((earlier) => mayShareKey(earlier, key))
    .reduce((next, earlier) => mergeStates(next, earlier, { config, head, warn }), given);
};

/**
 * Only `apply` can raise the starting watermark of an enrolled validator, so a new state waits for
 * it.
 */
const changesWatermark = ({ isLive, sealed }: Target, { watermark }: SealedState): boolean =>
  isLive &&
  watermark !== undefined &&
  !(sealed?.watermark && isSameWatermark(sealed.watermark, watermark));

/**
 * Opening keystores takes minutes, during which `apply` may have admitted another key.
 * @returns false in that case.
 */
const writeDirectly = async (
  { records }: Context,
  validator: ValidatorId,
  { stored, sealed, staged }: Target,
  record: Vault,
): Promise<boolean> => {
  if (stored === undefined && (await records.readConfig(validator))) return false;
  if (!(await records.vaults.replace(validator, record, sealed))) return false;
  if (staged) await records.vaults.discard(validator, staged);
  return true;
};

const describeStaged = ({ sealed }: Target, file = 'validators.yaml'): string =>
  `  The key is staged: ${sealed ? 'the earlier key stays in use' : 'no node can get it'} until you run: baton apply ${file}`;

const describeSkipped = (files: readonly string[]): string =>
  `  Skipped, because they are disabled or are not keystores: ${formatFirstFew(files)}`;

interface LoadOptions extends SealOptions, Pick<Target, 'config'> {
  readonly validator?: ValidatorId;
  readonly alreadySealed?: readonly string[];
}

/** The caller must wipe the key. */
export const loadKey = (
  context: Context,
  file: string,
  options: LoadOptions,
): Promise<KeyToSeal> => {
  const { config, host, moreFiles, password, passwordFile, identity, validator = '' } = options;
  const readFrom = (source: FileSource): Promise<KeyToSeal> =>
    readKey(context, file, {
      config,
      source,
      moreFiles,
      moreCopies: options.moreCopies,
      alreadySealed: options.alreadySealed,
      identity: identity === undefined ? undefined : { file: identity, validator },
      passwords: password === undefined ? passwordFile : { shared: password },
      raw: options.raw === true,
      warn: (message) => context.output.progress(`! ${message}`),
    });
  return host ? withRemoteFiles(host, readFrom) : readFrom(localFiles);
};

interface SealJob {
  readonly validator: ValidatorId;
  readonly file: string;
  readonly options: SealOptions;
  readonly target: Target;
  readonly state: ImportedState | null;
  readonly writeRecovery: ReturnType<typeof createRecoveryWriter> | null;
  readonly warn: Warn;
}

/**
 * Records which keys of a newly staged vault have brought their history, now or with the vault that
 * was staged before. Admission asks for that while the chain does not finalize.
 */
const recordHistories = async (
  { records: { vaults } }: Context,
  { validator, state, target: { staged } }: SealJob,
  record: Vault,
  sealedKeys: readonly string[] = [],
): Promise<void> => {
  const { watermark } = record;
  if (watermark?.kind !== 'eip3076') return;
  const isKept = staged?.watermark?.kind === 'eip3076' && covers(watermark, staged.watermark);
  const attesters = new Set(state?.attesters);
  const keys = new Set([
    ...(isKept ? await vaults.readKeysWithHistory(validator, staged) : []),
    ...sealedKeys.filter((key) => attesters.has(key)),
  ]);
  await vaults.writeKeysWithHistory(validator, record, [...keys]);
};

const sealAddition = async (
  context: Context,
  job: SealJob,
): Promise<CommandResult<typeof sealJson>> => {
  const { validator, file, options, target, state, writeRecovery, warn } = job;
  const base = await readAdditionBase(context, validator, target, warn);
  const { config, stored, staged } = target;
  const key = await loadKey(context, file, {
    ...options,
    config,
    validator,
    alreadySealed: base.current,
  });
  const publicKeys = [...(key.publicKeys ?? [])];
  const recoveryFile = options.recoveryOut ?? nameBatchCopy(validator, publicKeys);
  let record: Vault;
  try {
    checkListed(target, publicKeys, warn);
    const known = { ...target, config: stored };
    const sealedState = await resolveState(context, known, { key, state, warn }, options);
    const box = await context.keys.seal({ validator, plaintext: key.plaintext });
    record = { ...addBatch(base, { ...box, publicKeys }), ...sealedState };
    await writeRecovery?.(key.original, recoveryFile);
  } finally {
    key.plaintext.fill(0);
    key.original.fill(0);
  }
  if (!(await context.records.vaults.replaceStaged(validator, record, staged))) {
    const message = `somebody changed the staged keys of ${validator} in the meantime; nothing was sealed`;
    throw new BatonError('PlanChanged', message, { fix: 'Run the same command again.' });
  }
  await recordHistories(context, job, record, publicKeys);
  const recovery = writeRecovery ? recoveryFile : null;
  if (recovery === null && options.identity === undefined) {
    warn(
      'The added keys have no recovery copy, and no command returns a sealed key. Before you apply, run this again with --recovery age1…',
    );
  }
  const { publicKey = null, watermark = null } = record;
  return {
    lines: [
      `${validator}: ${key.summary}.`,
      ...(key.passedOver.length === 0 ? [] : [describeSkipped(key.passedOver)]),
      ...(recovery === null
        ? []
        : [
            `  ${recovery} holds only the added keys. Check that it opens (age -d -i IDENTITY ${recovery}), and store it offline with the earlier copies.`,
          ]),
      '  No node gets the added keys until you apply. Start no other signer with them.',
    ],
    next: `baton apply ${options.file ?? 'validators.yaml'}`,
    json: { validator, sealed: true, staged: true, publicKey, watermark, recovery },
  };
};

const sealWhole = async (
  context: Context,
  job: SealJob,
): Promise<CommandResult<typeof sealJson>> => {
  const { validator, file, options, target, state, writeRecovery, warn } = job;
  if (!options.replace && (target.sealed ?? target.staged)) {
    throw new BatonError('AlreadyEnrolled', `${validator} already has a sealed key`, {
      fix:
        target.stored && hasKeySet(target.stored)
          ? 'Run this again with --add to add these keys to the sealed ones, or with --replace to replace them all.'
          : `To replace it: baton seal ${validator} --key-file ${file} --replace`,
    });
  }
  const recoveryFile = options.recoveryOut ?? `${validator}.key.age`;
  const key = await loadKey(context, file, { ...options, config: target.config, validator });

  let record: Vault;
  let isStaged: boolean;
  try {
    const identity = identify(key);
    const isNamed = target.isNamed || options.mustMatch === true;
    const { differs, isDirect } = await checkKey(context, { ...target, isNamed }, identity, warn);
    const known = differs ? { ...target, config: undefined } : target;
    const sealedState = await resolveState(context, known, { key, state, warn }, options);
    isStaged =
      !isDirect || (target.isLive && state !== null) || changesWatermark(target, sealedState);
    const box = await context.keys.seal({ validator, plaintext: key.plaintext });
    record = { ...box, ...identity, ...sealedState };
    await writeRecovery?.(key.original, recoveryFile);
  } finally {
    key.plaintext.fill(0);
    key.original.fill(0);
  }
  const earlier = (isStaged ? target.staged : target.sealed)?.publicKey;
  if (earlier !== undefined && earlier !== key.publicKey) {
    warn(`This replaces a different key, ${earlier}. Keep your own copy of that key.`);
  }
  // Listed first, so that a box that another command takes out of use meanwhile stays.
  const unused = isStaged ? [] : await prepareErasure(context, target, record, warn);
  isStaged ||= !(await writeDirectly(context, validator, target, record));
  if (isStaged) {
    await context.records.vaults.stage(validator, record);
    await recordHistories(context, job, record, key.publicKeys);
  } else if (unused) {
    await context.records.unusedBoxes.erase(validator, unused);
    warnErased(target, key, unused, warn);
  }
  if (!target.isLive) {
    await context.records.monitored
      .writeSealNote(validator, context.clock.epochMs())
      .catch(logAndReturn('Noting for baton doctor that the key is sealed', undefined));
  }

  const { publicKey, passedOver } = key;
  const recovery = writeRecovery ? recoveryFile : null;
  const watermark = record.watermark ?? null;
  return {
    lines: [
      `${validator}: ${key.summary}.`,
      ...(target.config
        ? []
        : [
            `  No configuration names ${validator} yet; baton apply compares the key before it enrols.`,
          ]),
      ...(isStaged ? [describeStaged(target, options.file)] : []),
      ...(!isStaged && target.staged ? ['  The previously staged key was discarded.'] : []),
      ...(passedOver.length === 0 ? [] : [describeSkipped(passedOver)]),
      ...formatAdvice(recovery),
    ],
    json: { validator, sealed: true, staged: isStaged, publicKey, watermark, recovery },
  };
};

/** @throws BatonError InputInvalid. */
const checkOptions = (options: SealOptions): void => {
  const { add, replace, raw, identity, passwordFile, moreCopies = [] } = options;
  const refuse = (field: string, message: string, fix: string): never => {
    throw new BatonError('InputInvalid', message, { field, fix });
  };
  if (options.recoveryOut !== undefined && options.recovery === undefined) {
    refuse('--recovery', '--recovery-out needs --recovery', 'Add --recovery age1…');
  }
  if (add && (replace || raw)) {
    refuse('--add', `--add conflicts with ${replace ? '--replace' : '--raw'}`, 'Give one of them.');
  }
  if (passwordFile !== undefined && (identity !== undefined || moreCopies.length > 0)) {
    refuse(
      '--password-file',
      '--password-file takes one --key-file, and no --identity',
      'Give keystores as one folder. A recovery copy holds its passwords, and needs no --password-file.',
    );
  }
};

/**
 * `baton seal`: encrypts the key with the context {validator} and stores it. The key file is left
 * alone, and the output says what to do with it.
 */
export const seal = async (
  context: Context,
  name: string,
  file: string,
  options: SealOptions,
): Promise<CommandResult<typeof sealJson>> => {
  const validator = parseValidator(name);
  checkOptions(options);
  const warn: Warn = (message) => context.output.progress(`! ${message}`);
  const writeRecovery =
    options.recovery === undefined ? null : createRecoveryWriter(options.recovery);
  const state = options.state === undefined ? null : readState(options.state);
  const target = await loadTarget(context, validator, {
    file: options.file,
    add: options.add,
    warn,
  });
  const job = { validator, file, options, target, state, writeRecovery, warn };
  return options.add ? sealAddition(context, job) : sealWhole(context, job);
};
