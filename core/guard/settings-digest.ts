import { hashJson } from '../canonical.ts';
import type { ChainConfig, ValidatorConfig } from '../config/config.ts';
import type { Identity } from '../safety/term-keys.ts';
import { findSettingsDigest, followsIdentity } from './builds.ts';

/**
 * Lets the stack compare a guard's file with its own configuration, which a node may not read. The
 * guard reports a digest: for each setting, a letter and the first digits of the value's hash. That
 * finds mistakes, not forgeries.
 */

/** The letters are stored: never reuse one. A reader ignores a letter that it does not know. */
const letters = {
  'chain.kind': 'K',
  'chain.chainId': 'C',
  'chain.publicKey': 'P',
  'chain.publicKeys': 'Q',
  'chain.identity': 'I',
  'chain.accountId': 'A',
  'chain.stash': 'S',
  'chain.babeKey': 'B',
  'chain.mode': 'M',
  'chain.genesisValidatorsRoot': 'G',
  'chain.slotsPerEpoch': 'E',
  custody: 'U',
  onControlPlaneLoss: 'O',
  keyId: 'Y',
  companions: 'N',
} as const;
export type Setting = keyof typeof letters;
type Settings = Partial<Record<Setting, unknown>>;

const keySettings: readonly Setting[] = ['chain.publicKey', 'chain.publicKeys', 'chain.identity'];

const allSettings = Object.keys(letters) as Setting[];
/** 18 bits: one mistake in 262,144 goes unnoticed. */
const hashLength = 3;
const entryLength = 1 + hashLength;

/** The order of a list of keys means nothing. */
const hashValue = (value: unknown): string =>
  Buffer.from(hashJson(Array.isArray(value) ? value.toSorted() : value), 'hex')
    .toString('base64url')
    .slice(0, hashLength);

const listChainSettings = (chain: ChainConfig | Identity): Settings =>
  Object.fromEntries(Object.entries(chain).map(([field, value]) => [`chain.${field}`, value]));

/** The id in a key's ARN. An alias does not tell which key it is. */
const normalizeKeyId = (keyId: string): string | undefined =>
  keyId.includes('alias/') ? undefined : keyId.split('/').at(-1);

export const digestSettings = (file: {
  readonly chain: ChainConfig;
  readonly custody: string;
  readonly onControlPlaneLoss: string;
  readonly keyId: string;
  readonly companions?: readonly string[] | undefined;
}): string => {
  const settings: Settings = {
    ...listChainSettings(file.chain),
    custody: file.custody,
    onControlPlaneLoss: file.onControlPlaneLoss,
    keyId: normalizeKeyId(file.keyId),
    companions: file.companions?.length ? file.companions : undefined,
  };
  return allSettings
    .filter((setting) => settings[setting] !== undefined)
    .map((setting) => `${letters[setting]}${hashValue(settings[setting])}`)
    .join('');
};

/** Null if the guard reports no such setting, as the guards of earlier releases never do. */
const findReportedHash = (build: string, setting: Setting): string | null => {
  const digest = findSettingsDigest(build);
  for (let start = 0; start + entryLength <= digest.length; start += entryLength) {
    if (digest[start] === letters[setting]) return digest.slice(start + 1, start + entryLength);
  }
  return null;
};

const differsFromAll = (build: string, setting: Setting, values: readonly unknown[]): boolean => {
  const reported = findReportedHash(build, setting);
  if (reported === null || values.length === 0) return false;
  return !values.some((value) => hashValue(value) === reported);
};

export const reportsSetting = (build: string, setting: Setting, value: unknown): boolean =>
  findReportedHash(build, setting) === hashValue(value);

/** Whether the guard that reports this build has companion services. */
export const hasCompanions = (build: string): boolean =>
  findReportedHash(build, 'companions') !== null;

const listDifferences = (expected: Settings, build: string): Setting[] =>
  allSettings.filter(
    (setting) =>
      expected[setting] !== undefined && differsFromAll(build, setting, [expected[setting]]),
  );

/** The settings in which the file of the guard that reports this build differs from `config`. */
export const listDifferentSettings = (config: ValidatorConfig, build: string): Setting[] => {
  const expected: Settings = {
    ...listChainSettings(config.chain),
    custody: config.custody,
    onControlPlaneLoss: config.policy.onControlPlaneLoss,
  };
  return listDifferences(expected, build);
};

/**
 * The settings that contradict what only the function that releases the key can see.
 * @param release `publicKey` is the vault's: one or more words, of which the guard's file names one.
 */
export const listSettingsAgainstRelease = (
  { chain }: ValidatorConfig,
  build: string,
  release: { readonly keyId: string; readonly publicKey: string | undefined },
): Setting[] => {
  const keyId = normalizeKeyId(release.keyId);
  const publicKeys = release.publicKey?.split(' ') ?? [];
  const candidates: [Setting, readonly string[]][] = [
    ['keyId', keyId === undefined ? [] : [keyId]],
    ['chain.publicKey', publicKeys],
    // With distinct keys, each node has a BABE key of its own.
    ['chain.babeKey', chain['mode'] === 'insert-key' ? publicKeys : []],
  ];
  return candidates
    .filter(([setting, values]) => differsFromAll(build, setting, values))
    .map(([setting]) => setting);
};

export const isKeySetting = (setting: Setting): boolean => keySettings.includes(setting);

/** Whether the guard that reports this build takes the setting from its next term. */
export const isNamedByTerm = (build: string, setting: Setting): boolean =>
  followsIdentity(build) && isKeySetting(setting);

export const listDifferentIdentity = (identity: Identity, build: string): Setting[] =>
  listDifferences(listChainSettings(identity), build);

/** @param build the guard's, if its validator is enrolled. */
export const describeDifferentSettings = (
  validator: string,
  settings: readonly Setting[],
  build = '',
): string => {
  const isIdentity = settings.every((name) => name === 'chain.chainId' || isKeySetting(name));
  return isIdentity && followsIdentity(build)
    ? `its guard has not yet followed the change of ${settings.join(', ')} (if that lasts, run: baton apply validators.yaml)`
    : `its guard's file differs from the stack in ${settings.join(', ')} (correct /etc/baton/${validator}.json on that node and restart its guard)`;
};
