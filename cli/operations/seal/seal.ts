import type { Vault } from '../../../adapters/aws/stores/vault.ts';
import { logAndReturn } from '../../../adapters/os/failure-log.ts';
import { localFiles, type FileSource } from '../../../adapters/os/file-source.ts';
import { parseConfig as ethereumConfig } from '../../../chains/ethereum/config.ts';
import { getQueryMs } from '../../../core/config/vantage.ts';
import { BatonError } from '../../../core/errors.ts';
import type { ValidatorId } from '../../../core/safety/ids.ts';
import { isSameWatermark } from '../../../core/safety/watermark.ts';
import { parseValidator, type Context } from '../context.ts';
import type { CommandResult } from '../../io/output.ts';
import { checkFarWatermark, requireAccepted } from '../plan/watermarks.ts';
import type { SshHost } from '../ssh/host.ts';
import { withRemoteFiles } from '../ssh/remote-files.ts';
import type { KeyIdentity } from './compare-key.ts';
import { formatFirstFew, readKey, type KeyToSeal } from './read-key.ts';
import { createRecoveryWriter } from './recovery-copy.ts';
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
  if (config) requireStateFits(config, given);
  if (state && key.publicKeys) {
    const enrolled =
      stored?.chain.kind === 'ethereum' ? ethereumConfig(stored.chain).publicKeys : [];
    requireStateCovers(state, key.publicKeys, enrolled);
  }
  if (state && config) {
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

/** The caller must wipe the key. */
export const loadKey = (
  context: Context,
  file: string,
  options: SealOptions & Pick<Target, 'config'>,
): Promise<KeyToSeal> => {
  const { config, host, moreFiles, password, passwordFile } = options;
  const readFrom = (source: FileSource): Promise<KeyToSeal> =>
    readKey(context, file, {
      config,
      source,
      moreFiles,
      passwords: password === undefined ? passwordFile : { shared: password },
      raw: options.raw === true,
      warn: (message) => context.output.progress(`! ${message}`),
    });
  return host ? withRemoteFiles(host, readFrom) : readFrom(localFiles);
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
  if (options.recoveryOut !== undefined && options.recovery === undefined) {
    throw new BatonError('InputInvalid', '--recovery-out needs --recovery', {
      field: '--recovery',
      fix: 'Add --recovery age1…',
    });
  }
  const warn: Warn = (message) => context.output.progress(`! ${message}`);
  const writeRecovery =
    options.recovery === undefined ? null : createRecoveryWriter(options.recovery);
  const recoveryFile = options.recoveryOut ?? `${validator}.key.age`;
  const state = options.state === undefined ? null : readState(options.state);
  const target = await loadTarget(context, validator, { file: options.file, warn });
  if (!options.replace && (target.sealed ?? target.staged)) {
    throw new BatonError('AlreadyEnrolled', `${validator} already has a sealed key`, {
      fix: `To replace it: baton seal ${validator} --key-file ${file} --replace`,
    });
  }
  const key = await loadKey(context, file, { ...options, config: target.config });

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
  isStaged ||= !(await writeDirectly(context, validator, target, record));
  if (isStaged) await context.records.vaults.stage(validator, record);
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
