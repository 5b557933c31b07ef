import { expect, test } from 'vitest';
import { createChains, type Chains } from '../../../chains/queries/index.ts';
import { noDutyDue } from '../../../chains/interface/probe.ts';
import { durationMs } from '../../../core/safety/time.ts';
import { PlainCometbft } from '../../../test/support/chains/plain-cometbft.ts';
import { VirtualClock } from '../../../test/support/virtual-clock.ts';
import { parseFleet } from '../../operations/discovery/fleet.ts';
import { watchOnce } from './once.ts';

const runOnce = async (
  prepare: (chain: PlainCometbft) => Partial<Chains> | void,
  { blockMs = 6_000, timeoutMs = 120_000 } = {},
) => {
  const clock = new VirtualClock();
  const chain = new PlainCometbft(clock, { blockMs });
  const chains = { ...createChains(() => chain.request), ...prepare(chain) };
  const fleet = parseFleet({ version: 1, validators: [chain.getEntry(0), chain.getEntry(1)] });
  const summaries = await clock.run(watchOnce({ clock, chains }, fleet, durationMs(timeoutMs)));
  return {
    results: summaries.map(({ level, verdict }) => `${level} ${verdict}`),
    details: summaries[0]?.details,
    seconds: clock.monotonicMs() / 1_000,
  };
};

test('healthy validators take two new blocks', async () => {
  expect(await runOnce(() => undefined)).toMatchObject({
    results: ['ok healthy', 'ok healthy'],
    seconds: 15,
  });
});

test('a validator that has just died is failing, although the first probe sees it sign', async () => {
  const { results, seconds } = await runOnce((chain) => chain.stop(0));
  expect(results).toEqual(['critical failing', 'ok healthy']);
  expect(seconds).toBeLessThan(40);
});

test('a halted chain is a problem, although its last block has the signature', async () => {
  const { results } = await runOnce((chain) => chain.halt());
  expect(results).toEqual(['critical halted', 'critical halted']);
});

test('a dead endpoint is unknown after three probes', async () => {
  const dead = createChains(() => () => Promise.reject(new Error('nothing listens on its port')));
  const { results, details, seconds } = await runOnce(() => dead);
  expect(results).toEqual(['unknown unobservable', 'unknown unobservable']);
  expect(details).toMatchSnapshot();
  expect(seconds).toBe(10);
});

test('a timeout before the next block is unknown', async () => {
  const { results, details } = await runOnce(() => undefined, { timeoutMs: 3_000 });
  expect(results).toEqual(['unknown healthy', 'unknown healthy']);
  expect(details).toContain('longer --timeout');
});

test('without any duty to show, it cannot tell', async () => {
  const { results } = await runOnce((chain) => ({
    probe: async () => noDutyDue(chain.head, null, 'No duty was due.'),
  }));
  expect(results).toEqual(['unknown healthy', 'unknown healthy']);
});
