import { incidents } from './incidents.ts';
import { machineEvents } from './machine-faults.ts';
import { moveEvents } from './moves.ts';
import { outageEvents } from './outages.ts';
import type { UptimeEvent } from './stage.ts';
import { upgradeEvents } from './upgrades.ts';

export const catalogue: readonly UptimeEvent[] = [
  ...machineEvents,
  ...outageEvents,
  ...upgradeEvents,
  ...incidents,
  ...moveEvents,
];

/** Tests whether an id matches one of these comma-separated patterns. `*` matches any text. */
export const toMatcher = (patterns: string, ids: readonly string[]): ((id: string) => boolean) => {
  const matchers = patterns.split(',').map((pattern) => {
    const parts = pattern.split('*').map((part) => part.replace(/\W/g, '\\$&'));
    const matcher = new RegExp(`^${parts.join('.*')}$`);
    if (!ids.some((id) => matcher.test(id))) {
      throw new Error(`--only ${pattern}: no event has such an id. --list prints the ids.`);
    }
    return matcher;
  });
  return (id) => matchers.some((matcher) => matcher.test(id));
};

export const selectEvents = (patterns: string): UptimeEvent[] => {
  const matches = toMatcher(
    patterns,
    catalogue.map(({ id }) => id),
  );
  return catalogue.filter(({ id }) => matches(id));
};
