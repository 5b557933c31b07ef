import { hashJson } from '../canonical.ts';
import { isRecord } from '../config/chain-rules.ts';
import type { Timing } from '../safety/timing.ts';

/** Tells `baton node add` which settings it would change. The values may be long or secret. */

type Settings = Readonly<Record<string, unknown>> & { readonly timing: Timing };

/** Only the stack uses the other durations. */
const guardTiming: readonly (keyof Timing)[] = [
  'pollMs',
  'movingPollMs',
  'readTimeoutMs',
  'stopMs',
  'marginMs',
  'leaseMs',
  'promiseMs',
  'drift',
];

export const pickGuardTiming = (timing: Timing): Partial<Timing> =>
  Object.fromEntries(guardTiming.map((field) => [field, timing[field]]));

/** The order of the keys means nothing. */
export const hashSetting = (field: string, value: unknown): string =>
  hashJson([field === 'publicKeys' && Array.isArray(value) ? value.toSorted() : value]).slice(
    0,
    16,
  );

const listHashes = (settings: Record<string, unknown>, prefix = ''): string[] =>
  Object.entries(settings).flatMap(([field, value]) => {
    if (value === undefined) return [];
    return isRecord(value) && ['chain', 'keymanager'].includes(field)
      ? listHashes(value, `${prefix}${field}.`)
      : `${prefix}${field}:${hashSetting(field, value)}`;
  });

/** `NAME:HASH` for each setting, separated by commas. */
export const hashSettings = (config: Settings): string =>
  listHashes({ ...config, timing: pickGuardTiming(config.timing) }).join();

export const listChangedSettings = (hashes: string, config: Settings): string[] => {
  const before = hashes.split(',');
  const after = hashSettings(config).split(',');
  const changed = [...before, ...after].filter(
    (entry) => before.includes(entry) !== after.includes(entry),
  );
  return [...new Set(changed.map((entry) => entry.replace(/:.*/, '')))];
};
