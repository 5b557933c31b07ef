import { existsSync } from 'node:fs';
import { isSameKey, type Vault } from '../../../adapters/aws/stores/vault.ts';
import { findKeyFormat } from '../../../chains/registries/key-formats.ts';
import type { ValidatorConfig } from '../../../core/config/config.ts';
import { requireNodesInFile } from '../../../core/config/monitored.ts';
import { BatonError } from '../../../core/errors.ts';
import type { ValidatorId } from '../../../core/safety/ids.ts';
import { endWithPeriod } from '../../../core/format.ts';
import type { Context } from '../context.ts';
import { readValidatorsText } from '../../io/yaml.ts';
import { findMismatch, type KeyIdentity } from './compare-key.ts';
import { parseDraftText } from '../../io/validators-text.ts';

/** The validator that a key is sealed for, and whether the key may go straight into its vault. */

const defaultFile = 'validators.yaml';

export interface Target {
  /** What the key is compared with: `--file`, else the stored or prepared one, else ./validators.yaml. */
  readonly config: ValidatorConfig | undefined;
  /** `config` comes from `--file`. */
  readonly isNamed: boolean;
  /** The configuration in the table, also that of a retired validator. */
  readonly stored: ValidatorConfig | undefined;
  /** A node may receive what the vault holds without another admission. */
  readonly isLive: boolean;
  readonly sealed: Vault | undefined;
  readonly staged: Vault | undefined;
}

export type Warn = (message: string) => void;

const findInFile = async (
  validator: ValidatorId,
  file: string,
): Promise<ValidatorConfig | undefined> => {
  const parsed = parseDraftText(await readValidatorsText(file), file);
  requireNodesInFile(parsed, validator);
  return parsed.validators.find(({ id }) => id === validator);
};

const loadNamed = async (validator: ValidatorId, file: string): Promise<ValidatorConfig> => {
  const found = await findInFile(validator, file);
  if (found) return found;
  throw new BatonError('ValidatorUnknown', `${file} names no validator ${validator}`, {
    field: '--file',
    fix: `baton init --add --out ${file}`,
  });
};

/** The operator did not name this file, so it may be unfinished. */
const loadDefault = async (
  validator: ValidatorId,
  warn: Warn,
): Promise<ValidatorConfig | undefined> => {
  if (!existsSync(defaultFile)) return undefined;
  try {
    return await findInFile(validator, defaultFile);
  } catch (error) {
    if (!(error instanceof BatonError) || error.reason === 'NoNodes') throw error;
    warn(`${defaultFile} is not valid yet, and was ignored: ${error.message}`);
    return undefined;
  }
};

interface TargetOptions {
  readonly file: string | undefined;
  /** The stored configuration cannot list added keys, so only a file is compared. */
  readonly add?: boolean | undefined;
  readonly warn: Warn;
}

export const loadTarget = async (
  { records, lease }: Context,
  validator: ValidatorId,
  { file, add, warn }: TargetOptions,
): Promise<Target> => {
  const stored = (
    (await records.readConfig(validator)) ?? (await records.past.retirement(validator))
  )?.config;
  const loadConfig = async (): Promise<ValidatorConfig | undefined> => {
    if (file !== undefined) return loadNamed(validator, file);
    const known = add ? undefined : (stored ?? (await records.monitored.readPrepared(validator)));
    return known ?? loadDefault(validator, warn);
  };
  return {
    config: await loadConfig(),
    isNamed: file !== undefined,
    stored,
    isLive: stored !== undefined || (await lease.read(validator)) !== undefined,
    sealed: await records.vaults.read(validator),
    staged: await records.vaults.readStaged(validator),
  };
};

/** Whether a key that is already in use may be overwritten without admission. */
const mayOverwrite = async (
  context: Context,
  { config, stored, sealed }: Target,
  key: KeyIdentity,
  matches: boolean,
): Promise<boolean> => {
  if (stored === undefined || sealed === undefined) return false;
  // Admission can check nothing about a daemon's unparsed key.
  if (!findKeyFormat(stored.chain)) {
    return key.raw === true && config !== undefined && !findKeyFormat(config.chain);
  }
  // Another key may match the configuration too, and be signing somewhere else.
  if (sealed.publicKey !== undefined && sealed.publicKey !== key.publicKey) return false;
  return config === stored ? matches : (await findMismatch(context, stored, key)) === null;
};

export interface KeyCheck {
  /** The key is verifiably another one, so `target.config` says nothing about its state. */
  readonly differs: boolean;
  /** It may be written to the vault item; otherwise it is staged until `apply` admits it. */
  readonly isDirect: boolean;
}

/**
 * Most mismatches are only a warning, because the configuration may be about to change.
 * @throws BatonError KeyInvalid if the key contradicts `--file`, or is unparsed and the stored
 * chain needs a format.
 */
export const checkKey = async (
  context: Context,
  target: Target,
  key: KeyIdentity,
  warn: Warn,
): Promise<KeyCheck> => {
  const { config, isNamed, stored, isLive, sealed } = target;
  const error = config && (await findMismatch(context, config, key));
  const differs = error?.code === 'KeyInvalid';
  if (differs && (isNamed || (key.raw && stored))) throw error;
  if (error) warn(`${endWithPeriod(error.message)} baton apply checks it again.`);
  const matches = error === null;
  const isDirect =
    isSameKey(key, sealed) ||
    (isLive ? await mayOverwrite(context, target, key, matches) : matches || sealed === undefined);
  return { differs, isDirect };
};
