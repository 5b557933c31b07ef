import { hashJson } from '../canonical.ts';
import type { MonitoredConfig } from '../config/config.ts';
import { formatUtc } from '../safety/time.ts';
import { applyConditions, type HealthRecord } from './record.ts';

/** Warns of a vantage that stays down while the others hide its loss. */

/** Public endpoints fail for a few minutes now and then. */
const downAfterMs = 30 * 60_000;

interface VantageProbe {
  readonly config: MonitoredConfig;
  /** Whether each vantage followed the chain. */
  readonly responsive: Readonly<Record<string, boolean>>;
  readonly nowMs: number;
}

export const applyVantages = (
  record: HealthRecord,
  { config, responsive, nowMs }: VantageProbe,
): HealthRecord => {
  const down = config.vantages.filter(({ name }) => responsive[name] === false);
  // The loss of all of them is `Unobservable`.
  if (!Object.values(responsive).includes(true)) return record;
  if (down.length === 0 && record.vantagesDown === undefined) return record;

  const { vantagesDown: before, ...rest } = record;
  const known = new Map(Object.entries(before ?? {}));
  const getSinceMs = (name: string): number => known.get(name) ?? nowMs;
  const lost = down.filter(({ name }) => nowMs - getSinceMs(name) >= downAfterMs);
  const describe = ({ name }: { name: string }): string =>
    `The vantage ${name} has not followed the chain since ${formatUtc(getSinceMs(name))}.`;
  const condition = {
    severity: 'warning' as const,
    message: lost.map(describe).join(' '),
    action: 'Repair or replace it under vantages, before another one fails.',
    // Validators may give one endpoint different names, and its URL may hold a token.
    endpoints: lost.map(({ url }) => hashJson(url).slice(0, 6)),
  };
  const vantagesDown = Object.fromEntries(down.map(({ name }) => [name, getSinceMs(name)]));
  return applyConditions(
    down.length === 0 ? rest : { ...rest, vantagesDown },
    { VantageDown: lost.length === 0 ? null : condition },
    // The condition dates from the vantage's loss.
    Math.min(nowMs, ...lost.map(({ name }) => getSinceMs(name))),
  );
};
