import { expect, test } from 'vitest';
import { applyVerdict } from '../../../core/health/verdict-conditions.ts';
import { summarizeHealth, type ValidatorHealth } from '../../../core/health/summary.ts';
import { makeWatched, watchedAtMs, watchedStates } from '../../../test/support/watched.ts';
import { ChangeLog } from './changes.ts';
import { watchJson, type WatchEvent } from './json.ts';

const atMs = watchedAtMs + 90_000;

const listChanges = (before: ValidatorHealth, after: ValidatorHealth): WatchEvent[] => {
  const log = new ChangeLog([]);
  log.update([summarizeHealth(before, watchedAtMs)], watchedAtMs);
  return log.update([summarizeHealth(after, atMs)], atMs);
};

test('a validator that leaves the set while it is down has not recovered', () => {
  const down = makeWatched('hub', watchedStates.down);
  const probe = { ...down.record.probe!, ...watchedStates.jailed.probe, atMs };
  const events = listChanges(down, { ...down, record: applyVerdict(down.record, probe) });
  expect(watchJson.parse(events.at(-1))).toMatchObject({
    event: 'outage-ended',
    health: { wouldHaveFailedOver: [{ endedMs: atMs, leftSet: true }] },
  });
  expect(events.map(({ message }) => message)).toMatchSnapshot();
});

test('a check is reported when it stops running and when it runs again, but not for each reason', () => {
  const refuse = (unknown: string): ValidatorHealth =>
    makeWatched('hub', { reading: { checks: { status: {}, penalty: { unknown } } } });
  const events = [
    ...listChanges(makeWatched('hub'), refuse('HTTP 403')),
    ...listChanges(refuse('HTTP 403'), refuse('HTTP 429')),
    ...listChanges(refuse('HTTP 429'), makeWatched('hub')),
  ];
  expect(events.map((event) => watchJson.parse(event))).toMatchObject([
    { event: 'checks', health: { level: 'unknown' } },
    { event: 'checks', health: { level: 'ok' } },
  ]);
  expect(events.map(({ message }) => message)).toMatchSnapshot();
});
