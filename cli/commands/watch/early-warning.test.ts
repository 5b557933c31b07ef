import { expect, test } from 'vitest';
import { createChains } from '../../../chains/queries/index.ts';
import { durationMs } from '../../../core/safety/time.ts';
import {
  createCosmosChain,
  type CosmosChainOptions,
} from '../../../test/support/chains/cosmos/chain.ts';
import { startMs } from '../../../test/support/chains/cosmos/queries.ts';
import { CosmosWatcher } from '../../../test/support/chains/cosmos/watcher.ts';
import { VirtualClock } from '../../../test/support/virtual-clock.ts';
import { parseFleet } from '../../operations/discovery/fleet.ts';
import { Watcher } from './watcher.ts';

const own = 5;
const fast = { blockMs: 600, seats: 12, candidates: 15, window: 2_000, minSigned: 0 };
const endMs = 39_000;

/** It signs the block at `fromMs`. */
const down =
  (fromMs: number, lengthMs = Infinity) =>
  (validator: number, atMs: number): number =>
    Number(validator === own && atMs > fromMs && atMs <= fromMs + lengthMs);

const watch = async (options: CosmosChainOptions) => {
  const clock = new VirtualClock();
  const startedMs = clock.epochMs();
  const chain = createCosmosChain({ ...fast, ...options });
  const vantages = [{ name: 'east', url: 'http://east.invalid' }];
  const alerts: { severity: unknown; page: unknown; atMs: number }[] = [];
  const watcher = new Watcher({
    clock,
    chains: createChains(
      () => async (url) => chain.respond({ path: url.pathname + url.search }, clock.monotonicMs()),
    ),
    fleet: parseFleet({
      version: 1,
      validators: [{ id: 'own', chain: chain.getConfig(own), vantages }],
    }),
    records: new Map(),
    notify: {
      send: async ({ severity, page }) =>
        alerts.push({ severity, page, atMs: clock.monotonicMs() }) > 0,
    },
    onRound: () => undefined,
  });
  await clock.run(watcher.run(clock.timeout(durationMs(endMs))));
  const record = watcher.getView().validators[0]?.record;
  const failoversMs = (record?.shadowFailovers ?? []).map(({ atMs }) => atMs - startedMs);
  return { alerts, failoversMs, types: record?.conditions.map(({ type }) => type) };
};

const phases = [400, 600].flatMap((blockMs) =>
  [20, 22, 24, 25, 27, 29].map((block) => ({ blockMs, lastMs: block * blockMs })),
);

test.each(phases)(
  'with blocks of $blockMs ms and a last signature at $lastMs ms, it warns within 6 s and moves no failover',
  async ({ blockMs, lastMs }) => {
    const options = { blockMs, missRate: down(lastMs) };
    const { alerts, failoversMs } = await watch(options);
    const roundsOnly = new CosmosWatcher({ ...fast, ...options });
    await roundsOnly.runUntil(endMs);
    const verdictMs = Number(roundsOnly.record.shadowFailovers?.[0]?.atMs) - startMs;
    expect(failoversMs).toEqual([verdictMs]);
    expect(verdictMs - lastMs).toBeGreaterThan(10_000);
    expect(alerts).toMatchObject([
      { severity: 'warning' },
      { severity: 'critical', page: alerts[0]?.page, atMs: verdictMs },
    ]);
    expect(Number(alerts[0]?.atMs) - lastMs).toBeLessThan(6_000);
  },
);

test('a restart of 10 s is only a warning', async () => {
  expect(await watch({ missRate: down(12_000, 10_000) })).toMatchObject({
    alerts: [{ severity: 'warning' }],
    failoversMs: [],
  });
});

test.each<[string, CosmosChainOptions]>([
  ['a gap of six blocks', { missRate: down(12_000, 3_600) }],
  ['a restart with blocks of 1 s', { blockMs: 1_000, missRate: down(12_000, 10_000) }],
  [
    'a gap of much of the network',
    { missRate: (validator, atMs) => Number(validator >= own && atMs > 12_000 && atMs < 20_000) },
  ],
  [
    'leaving the set',
    {
      missRate: (validator) => Number(validator === 9),
      events: [{ type: 'stake', validator: own, atMs: 12_000, tokens: 1 }],
    },
  ],
])('%s gives no early warning', async (_, options) => {
  expect((await watch(options)).types).not.toContain('NotSigning');
});
