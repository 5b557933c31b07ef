import { expect, test } from 'vitest';
import { dayMs } from '../../../../core/safety/time.ts';
import type { CosmosChainOptions } from '../../../../test/support/chains/cosmos/chain.ts';
import { CosmosWatcher } from '../../../../test/support/chains/cosmos/watcher.ts';
import { wording } from '../../../../test/support/message-matchers.ts';

const own = 2;
const minutes = (count: number): number => count * 60_000;
const closing = { id: 901, endMs: minutes(5) };

const watch = (options: CosmosChainOptions, governance = true): CosmosWatcher =>
  new CosmosWatcher(
    { seats: 5, candidates: 5, window: 200, missRate: () => 0, ...options },
    [own],
    {
      health: { governance },
    },
  );

test.each<CosmosChainOptions>([
  { governance: ['v1'] },
  { governance: ['v1beta1'] },
  { operatorPrefix: 'iva' },
])('with %j, one warning lasts from the last day until the vote', async (options) => {
  const proposals = [{ id: 902, endMs: dayMs + minutes(5), votes: { 0: 0, [own]: minutes(15) } }];
  const watcher = watch({ ...options, proposals });
  await watcher.runUntil(minutes(4));
  expect(watcher.firing).toEqual([]);
  await watcher.runUntil(minutes(14));
  expect(watcher.firing).toEqual(['warning GovernanceVoteDue']);
  await watcher.runUntil(minutes(22));
  expect(watcher.alerts.map(({ over }) => over)).toEqual([false, true]);
});

test('the warning names each open proposal without a vote, and ends when the first closes', async () => {
  const watcher = watch({
    proposals: [
      { id: 899, endMs: -minutes(1) },
      { id: 900, endMs: 3 * dayMs },
      closing,
      { id: 902, endMs: minutes(60), votes: { [own]: 0 } },
    ],
  });
  await watcher.runUntil(0);
  expect(watcher.getMessage('GovernanceVoteDue')).toEqual(wording('901', '900'));
  await watcher.runUntil(minutes(10));
  expect(watcher.firing).toEqual([]);
});

test.each<[string, CosmosChainOptions, boolean]>([
  ['it is not turned on', {}, false],
  ['the chain has no governance', { governance: [] }, true],
  ['the chain is a consumer', { kind: 'consumer' }, true],
  ['the validator is jailed', { events: [{ type: 'jail', validator: own, atMs: -60_000 }] }, true],
])('the check does not apply if %s', async (_, options, isOn) => {
  const watcher = watch({ ...options, proposals: [closing] }, isOn);
  await watcher.runUntil(minutes(1));
  expect(watcher.record.checks?.['governance']).toHaveProperty('skipped');
});

const invalidRequest = { code: 18, codespace: 'sdk', log: 'invalid request', height: '1' };

test.each([
  ['Query/Proposals', 403, {}],
  ['Query/Vote', 403, {}],
  ['Query/Vote', 200, { result: { response: invalidRequest } }],
])('a failure of %s with status %i is unknown, and is retried', async (query, status, body) => {
  const watcher = watch({ proposals: [closing] });
  watcher.intercept = (path) =>
    path.includes(query) ? { status, text: JSON.stringify(body) } : undefined;
  await watcher.runUntil(0);
  expect([watcher.firing, watcher.unknownChecks]).toEqual([[], ['governance']]);
  watcher.intercept = () => undefined;
  await watcher.runUntil(minutes(1));
  expect(watcher.firing).toEqual(['warning GovernanceVoteDue']);
});
