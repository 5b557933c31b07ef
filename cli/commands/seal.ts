import { existsSync } from 'node:fs';
import { condenseInterchange } from '../../chains/ethereum/condense-interchange.ts';
import { chainOf, registry } from '../../chains/registry.ts';
import { importState } from '../../chains/sign-states.ts';
import type { ValidatorConfig } from '../../core/config/config.ts';
import { parseDraftFile } from '../../core/config/validators-file.ts';
import { BatonError } from '../../core/errors.ts';
import type { ValidatorId } from '../../core/safety/ids.ts';
import { durationMs } from '../../core/safety/time.ts';
import type { Watermark } from '../../core/safety/watermark.ts';
import { streamTextFile } from '../../runtime/text-file.ts';
import { parseValidator, type Context } from '../context.ts';
import type { Answer } from '../output.ts';
import { farFloor, requireAccepted } from '../plan/floors.ts';
import { readText, valueOf } from '../plan/text.ts';
import { requireOwnKey } from '../seal/compare-key.ts';
import { readKeyFile, readKeystores } from '../seal/read-key.ts';
import { recoveryFor } from '../seal/recovery-copy.ts';

const headMs = durationMs(10_000);
const usualFile = 'validators.yaml';

export interface SealOptions {
  /** validators.yaml, whose public key the key is compared with. */
  readonly file?: string | undefined;
  /** Seal the bytes unread. */
  readonly raw?: boolean;
  /** Public keys of age, between commas, for the copy that people keep. */
  readonly recovery?: string | undefined;
  readonly recoveryOut?: string | undefined;
  readonly replace: boolean;
  /**
   * The password of EIP-2335 keystores, or a folder of passwords: the key file is then a keystore,
   * or a folder of them.
   */
  readonly passwords?: string;
  /**
   * Sign state of the signer that had the key until now: its last duty becomes part of the floor.
   */
  readonly state?: string;
  /** A last duty far above the head that was told and is meant: its height. */
  readonly acceptFloor?: string;
}

const readState = (file: string): Watermark => {
  const kind = {
    field: '--state',
    maxBytes: 8_000_000_000,
    fix: 'Give the state file of the signer that had the key.',
  };
  return importState(condenseInterchange(streamTextFile(file, kind)));
};

/**
 * The validator as `--file` describes it, else as it is stored, else as validators.yaml in this
 * folder does. A stray file must not replace the key of an enrolled validator.
 */
const intendedConfig = async (
  { records }: Context,
  validator: ValidatorId,
  named: string | undefined,
): Promise<ValidatorConfig | undefined> => {
  if (named === undefined) {
    const stored = await records.readConfig(validator);
    if (stored || !existsSync(usualFile)) return stored?.config;
  }
  const file = named ?? usualFile;
  const { validators } = parseDraftFile(valueOf(await readText(file), file), registry);
  const found = validators.find(({ id }) => id === validator);
  if (found || named === undefined) return found;
  throw new BatonError('ValidatorUnknown', `${file} names no validator ${validator}`, {
    field: '--file',
    fix: `baton init --add --out ${file}`,
  });
};

/** Nobody is told to remove a copy before there is one to fall back on. */
const adviceFor = (file: string, recovery: string | null): string[] =>
  recovery === null
    ? [
        '  Keep one copy offline: no command gives a sealed key back. --recovery age1… writes an encrypted one.',
        '  Before you enrol, stop every signer that has this key. A copy that can sign is a second signer.',
      ]
    : [
        `  Check that the recovery copy opens (age -d -i IDENTITY ${recovery}), and store it offline.`,
        `  Then remove every plain copy before you enrol: ${file}, the nodes' disks, backups. A copy that can sign is a second signer.`,
      ];

/**
 * A sign state of another chain would keep the validator silent for years. Before the validator is
 * configured nobody knows its chain: `apply` asks then.
 * @throws BatonError InputInvalid.
 */
const requireNear = async (
  context: Context,
  validator: ValidatorId,
  watermark: Watermark,
  { acceptFloor, state }: SealOptions,
): Promise<void> => {
  const config = (await context.records.readConfig(validator))?.config;
  if (config === undefined || watermark.kind !== chainOf(config).duty(config.chain).kind) return;
  const head = await context.chains.headOf(config, context.clock.timeout(headMs));
  const far = head === null ? null : farFloor({ config }, watermark, head);
  const fix = `Is ${state} the sign state of another chain? Give the right one to --state.`;
  if (far) await requireAccepted(context, { ...far, fix }, { accepted: acceptFloor, mayAsk: true });
};

/**
 * Encrypts the key under {validator} and stores it. The file is left alone; the answer says what to
 * do with it.
 */
export const seal = async (
  context: Context,
  name: string,
  file: string,
  options: SealOptions,
): Promise<Answer> => {
  const validator = parseValidator(name);
  if (options.recoveryOut !== undefined && options.recovery === undefined) {
    throw new BatonError('InputInvalid', '--recovery-out needs --recovery', {
      field: '--recovery',
      fix: 'Add --recovery age1…',
    });
  }
  const writeRecovery = options.recovery === undefined ? null : recoveryFor(options.recovery);
  const recoveryFile = options.recoveryOut ?? `${validator}.key.age`;
  const watermark = options.state === undefined ? null : readState(options.state);
  if (watermark !== null) await requireNear(context, validator, watermark, options);
  if (!options.replace && (await context.records.readVault(validator))) {
    throw new BatonError('AlreadyEnrolled', `a key of ${validator} is sealed already`, {
      fix: `To replace it: baton seal ${validator} --key-file ${file} --replace`,
    });
  }
  const config = await intendedConfig(context, validator, options.file);
  const { plaintext, forPeople, publicKey, told, passedOver } = await (options.passwords ===
  undefined
    ? readKeyFile(file, { chain: config?.chain, raw: options.raw === true })
    : readKeystores(file, options.passwords, (line) => context.output.progress(line)));

  try {
    if (config) await requireOwnKey(config, publicKey, context.clock);
    const sealed = await context.keys.seal({ validator, plaintext });
    await writeRecovery?.(forPeople, recoveryFile);
    await context.records.writeVault(validator, {
      ...sealed,
      ...(publicKey === null ? { raw: true } : { publicKey }),
      ...(watermark === null ? {} : { watermark }),
    });
  } finally {
    plaintext.fill(0);
    forPeople.fill(0);
  }

  const recovery = writeRecovery ? recoveryFile : null;
  return {
    lines: [
      `${validator}: ${told}.`,
      ...(config || publicKey === null
        ? []
        : [
            `  No configuration names ${validator} yet; baton apply compares the key before it enrols.`,
          ]),
      ...(passedOver.length === 0
        ? []
        : [
            `  Skipped, because they are not keystores: ${passedOver.slice(0, 5).join(', ')}${passedOver.length > 5 ? ', …' : ''}`,
          ]),
      ...adviceFor(file, recovery),
    ],
    json: { validator, sealed: true, publicKey, watermark, recovery },
  };
};
