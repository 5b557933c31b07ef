import { shortenKey } from '../../../core/format.ts';
import type { Validator } from '../protocol/beacon.ts';

/** The statuses of keys, and how messages name them. */

export const isActive = ({ status }: Validator): boolean => status.startsWith('active');

/** A slashed key is active until it exits, but earns nothing, wherever it runs. */
export const isEarning = (key: Validator): boolean => isActive(key) && !key.validator.slashed;

export const hasExited = ({ status }: Validator): boolean => /^(exited|withdrawal)/.test(status);

const maxNamedKeys = 5;

export const formatKey = ({ index, validator }: Validator): string =>
  `${index} (${shortenKey(validator.pubkey)})`;

export const formatSome = (names: readonly string[]): string => {
  const rest = names.length - maxNamedKeys;
  return `${names.slice(0, maxNamedKeys).join(', ')}${rest > 0 ? ` and ${rest} more` : ''}`;
};

/** `Key 7 (0xa1b2c3d4…)`, or `2 of 64 keys, 7 (…), 9 (…),`: the subject of a sentence. */
export const describeKeys = (keys: readonly Validator[], total: number): string => {
  const names = formatSome(keys.map(formatKey));
  return keys.length === 1 ? `Key ${names}` : `${keys.length} of ${total} keys, ${names},`;
};

/** The most recent first: a slashing postpones the withdrawal by a fixed time. */
export const listSlashed = (keys: readonly Validator[]): Validator[] =>
  keys
    .filter(({ validator }) => validator.slashed)
    .sort((a, b) => b.validator.withdrawable_epoch - a.validator.withdrawable_epoch);
