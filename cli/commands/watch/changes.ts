import { toOneLine } from '../../../core/safety/text.ts';
import { formatUtc } from '../../../core/safety/time.ts';
import { formatChecks } from '../../../core/view/duty-checks.ts';
import {
  describeShadowFailover,
  listBlindChecks,
  type HealthSummary,
} from '../../../core/health/summary.ts';
import { formatDuration } from '../../../core/format.ts';
import type { ChangeEvent, WatchEvent } from './json.ts';

/** Turns each round's summaries into events: one for each change. */

type Change = Pick<ChangeEvent, 'event' | 'message' | 'condition'>;

/** Public endpoints drop a request now and then, which is not worth a line. */
const vantageDownAfterMs = 30_000;

const listStateChanges = (before: HealthSummary | undefined, now: HealthSummary): Change[] => {
  const changes: Change[] = [];
  if (now.verdict !== null && now.verdict !== before?.verdict) {
    changes.push({ event: 'verdict', message: `${now.verdict}. ${now.details}` });
  }
  if (now.status !== null && now.status !== before?.status) {
    changes.push({
      event: 'status',
      message: `status ${now.status}${now.summary ? ` (${now.summary})` : ''}`,
    });
  }
  return changes;
};

const listBlindNames = (health: HealthSummary | undefined): string =>
  listBlindChecks(health?.checks ?? [])
    .map(({ name }) => name)
    .join();

/** A reason may differ with each attempt, so only other names are a change. */
const listCheckChanges = (before: HealthSummary | undefined, now: HealthSummary): Change[] => {
  if (before?.checks === now.checks || listBlindNames(before) === listBlindNames(now)) return [];
  const [blind] = formatChecks(listBlindChecks(now.checks));
  const message = blind === undefined ? 'the checks run again.' : `checks that ${blind}`;
  return [{ event: 'checks', message }];
};

const listConditionChanges = (
  before: HealthSummary['conditions'],
  { conditions: now, verdict }: HealthSummary,
  nowMs: number,
): Change[] => [
  ...now
    .filter(({ type, severity }) => !before.some((c) => c.type === type && c.severity === severity))
    .map(({ type, severity, muted, title, message, action }): Change => ({
      event: 'firing',
      condition: type,
      message: `${muted ? 'muted' : severity.toUpperCase()} ${title}. ${message} Next: ${action}`,
    })),
  ...before
    .filter(({ type }) => !now.some((condition) => condition.type === type))
    .map(({ type, title, sinceMs }): Change => ({
      event: 'cleared',
      condition: type,
      message: `cleared after ${formatDuration(nowMs - sinceMs)}: ${title}.${verdict === 'inactive' ? ' It is outside the active set, and has no duties.' : ''}`,
    })),
];

const listFailoverChanges = (
  before: HealthSummary | undefined,
  now: HealthSummary,
  nowMs: number,
): Change[] => {
  const last = now.wouldHaveFailedOver.at(-1);
  const known = before?.wouldHaveFailedOver.at(-1);
  if (last === undefined || (last.atMs === known?.atMs && last.endedMs === known.endedMs))
    return [];
  const message = describeShadowFailover(last, nowMs);
  const ending = last.leftSet ? 'it has not recovered' : 'the outage is over';
  return last.endedMs === null
    ? [{ event: 'would-fail-over', message }]
    : [{ event: 'outage-ended', message: `${ending}. ${message}` }];
};

export class ChangeLog {
  #previous: ReadonlyMap<string, HealthSummary>;
  /** By chain and vantage. */
  readonly #outages = new Map<string, { readonly sinceMs: number; reported: boolean }>();

  /** @param restored the state of the previous run. What still holds is reported again. */
  constructor(restored: readonly HealthSummary[]) {
    this.#previous = new Map(
      restored.map((summary) => [
        summary.validator,
        { ...summary, verdict: null, status: null, checks: [], conditions: [] },
      ]),
    );
  }

  /** An id that now names another key starts afresh, instead of appearing to have recovered. */
  retain(isKept: (validator: string) => boolean): void {
    this.#previous = new Map([...this.#previous].filter(([validator]) => isKept(validator)));
  }

  update(summaries: readonly HealthSummary[], atMs: number): WatchEvent[] {
    const events = summaries.flatMap((health) => {
      const { validator } = health;
      const before = this.#previous.get(validator);
      return [
        ...listStateChanges(before, health),
        ...listCheckChanges(before, health),
        ...listConditionChanges(before?.conditions ?? [], health, atMs),
        ...listFailoverChanges(before, health, atMs),
      ].map(({ event, ...change }) => ({ event, atMs, validator, ...change, health }));
    });
    this.#previous = new Map(summaries.map((summary) => [summary.validator, summary]));
    return [...events, ...this.#updateVantages(summaries, atMs)];
  }

  #updateVantages(summaries: readonly HealthSummary[], atMs: number): WatchEvent[] {
    const events: WatchEvent[] = [];
    for (const { chain, vantage, up } of listVantages(summaries)) {
      const key = `${chain} ${vantage}`;
      const outage = this.#outages.get(key) ?? { sinceMs: atMs, reported: false };
      if (up) this.#outages.delete(key);
      else this.#outages.set(key, outage);
      const isNews = up
        ? outage.reported
        : !outage.reported && atMs - outage.sinceMs >= vantageDownAfterMs;
      if (!isNews) continue;
      outage.reported = true;
      const state = up ? 'follows the chain again, after' : 'has not followed the chain for';
      const message = `Vantage ${vantage} of ${chain} ${state} ${formatDuration(atMs - outage.sinceMs)}.`;
      events.push({ event: 'vantage', atMs, chain, vantage, up, message });
    }
    return events;
  }
}

interface VantageState {
  readonly chain: string;
  readonly vantage: string;
  readonly up: boolean;
}

/** The validators of a chain usually share their vantages. One is up if it serves any of them. */
export const listVantages = (summaries: readonly HealthSummary[]): VantageState[] => {
  const states = new Map<string, VantageState>();
  for (const { chain, vantages } of summaries) {
    for (const [vantage, up] of Object.entries(vantages)) {
      const key = `${chain} ${vantage}`;
      if (!states.get(key)?.up) states.set(key, { chain, vantage, up });
    }
  }
  return [...states.values()];
};

export const formatEvent = (event: WatchEvent): string =>
  toOneLine(
    `${formatUtc(event.atMs)} ${'validator' in event ? `${event.validator}: ` : ''}${event.message}`,
  );
