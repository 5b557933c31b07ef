import type { MonitoredConfig } from './config.ts';
import { listDurationWarnings } from './duration-units.ts';
import { listVantageWarnings } from './vantage.ts';

/** What is valid in a validator's entry, but is probably a mistake. */
export const listConfigWarnings = (config: MonitoredConfig): string[] => [
  ...listVantageWarnings(config),
  ...listDurationWarnings(config),
];

/** Each warning once, with the validators that it concerns. */
export const groupWarnings = (
  results: readonly { readonly id: string; readonly warnings: readonly string[] }[],
): string[] => {
  const affected = new Map<string, string[]>();
  for (const { id, warnings } of results) {
    for (const warning of warnings) affected.set(warning, [...(affected.get(warning) ?? []), id]);
  }
  return [...affected].map(
    ([warning, [id, ...others]]) =>
      `${id}${others.length === 0 ? '' : ` and ${others.length} more`}: ${warning}`,
  );
};
