import { formatKeys } from '../admission/keys.ts';
import { pluralize } from '../format.ts';

export interface KeyGroup {
  readonly keys: readonly string[];
  /** How many of them have duties. Absent for a validator with a single key. */
  readonly active?: number | 'unknown';
}

export interface KeyChange {
  readonly leaving: KeyGroup;
  readonly joining: KeyGroup;
}

export const mayAffectDuties = ({ leaving, joining }: KeyChange): boolean =>
  [leaving, joining].some(({ keys, active }) => keys.length > 0 && active !== 0);

const formatCount = ({ keys, active }: KeyGroup): string => {
  if (active === undefined) return pluralize(keys.length, 'key');
  if (active === 'unknown') return `${pluralize(keys.length, 'key')} that may be active`;
  const inactive = keys.length - active;
  return [
    ...(active > 0 ? [pluralize(active, 'active key')] : []),
    ...(inactive > 0 ? [pluralize(inactive, 'inactive key')] : []),
  ].join(' and ');
};

const describeGroup = (verb: string, group: KeyGroup): string[] =>
  group.keys.length === 0
    ? []
    : [`Baton ${verb} signing with ${formatCount(group)} (${formatKeys(group.keys)}).`];

export const describeKeyChange = ({ leaving, joining }: KeyChange): string =>
  [...describeGroup('stops', leaving), ...describeGroup('starts', joining)].join(' ');

/** For a key that the configuration does not name. */
export const keyReplaced = 'The sealed key has been replaced.';

export const changeWaits = 'The stored change of keys waits for a request of its own.';

/** A denial stops one move, and leaves the stored configuration as it is. */
export const adviseUndo = (validator: string): string =>
  `After a denial, the next move would make this change of keys. To cancel it, apply the right validators.yaml, or run baton undo ${validator}.`;
