import { expect, test } from 'vitest';
import { toMonitored } from '../../../core/config/monitored.ts';
import { applyDuties, emptyHealthRecord } from '../../../core/health/record.ts';
import { after } from '../../../test/support/chains/probe.ts';
import { makeConfig } from '../../../test/support/core.ts';
import { HealthReader } from '../../../test/support/health-reader.ts';
import {
  createNearChain,
  getEpochStartMs,
  toAccount,
} from '../../../test/system/watch/near-chain.ts';
import { during, minutes } from '../../../test/system/watch/rpc-network.ts';
import type { ProbeReading } from '../../interface/probe.ts';
import { nearMonitor } from './monitor.ts';
import { nearProbe } from './probe.ts';

const deathMs = minutes(10);
const epochEndMs = getEpochStartMs(1);
const idleMs = minutes(30);
const outages = [
  { ...during(deathMs, minutes(5)), share: 1 },
  { ...during(epochEndMs - 3_000, minutes(5)), share: 1 },
  { ...during(idleMs, minutes(5)), share: 1, kinds: ['block', 'chunk', 'endorsement'] as const },
];
const network = createNearChain({
  pools: [
    { name: 'amber', share: 0.01, outages },
    { name: 'birch', share: 0, outages },
  ],
});
const withNodes = {
  ...makeConfig(),
  chain: { kind: 'near', chainId: 'mainnet', accountId: toAccount('amber') },
};

/** Probes until the validator fails. */
const follow = async (fromMs: number, config = toMonitored(withNodes), limited: string[] = []) => {
  const reader = Object.assign(new HealthReader(nearMonitor, network), { limited });
  let reading: ProbeReading | null = null;
  let atMs = fromMs;
  for (; atMs < fromMs + minutes(3); atMs += 5_000) {
    reading = await nearProbe.observe(config, reader.connect(atMs), reading && after(reading));
    if (reading.result.observation === 'failing') break;
  }
  return { atMs, sets: reader.calls.filter((method) => method === 'validators').length };
};

test.each([
  ...[20, 21, 22, 23, 24].map((seconds) => deathMs - seconds * 1_000),
  epochEndMs - 24_300,
])('from %i ms on, approvals find a dead node no later than the counters', async (fromMs) => {
  const approvals = await follow(fromMs);
  const counters = await follow(fromMs, withNodes);
  expect(approvals.atMs).toBeGreaterThan(fromMs + 20_000);
  expect(approvals.atMs).toBeLessThanOrEqual(counters.atMs);
  expect(approvals.sets).toBeLessThanOrEqual(counters.sets / 2);
});

test.each([100, 108, 116, 124, 132])(
  'a pool that only endorses and dies after %i s is found with few counts',
  async (seconds) => {
    const config = { ...withNodes, chain: { ...withNodes.chain, accountId: toAccount('birch') } };
    const fromMs = deathMs - seconds * 1_000;
    const watched = await follow(fromMs, toMonitored(config));
    const counted = await follow(fromMs, config);
    expect(counted.atMs - deathMs).toBeLessThanOrEqual(10_000);
    expect(watched.atMs).toBeGreaterThan(deathMs);
    expect(watched.atMs - counted.atMs).toBeLessThanOrEqual(40_000);
    expect(watched.sets).toBeLessThanOrEqual(counted.sets / 3);
  },
);

test('a node that approves, and does nothing else, still fails', async () => {
  expect((await follow(idleMs - 40_000)).atMs).toBeLessThanOrEqual(idleMs + 100_000);
});

test('without blocks, every probe reads the counters', async () => {
  const fromMs = deathMs - 10_000;
  expect(await follow(fromMs, undefined, ['block'])).toEqual(await follow(fromMs, withNodes));
});

test('two vantages that read the counters at different times count each endorsement once', async () => {
  const reader = new HealthReader(nearMonitor, network);
  const readings: (ProbeReading | undefined)[] = [];
  let record = emptyHealthRecord;
  for (let atMs = 0; atMs <= minutes(3); atMs += 5_000) {
    for (const vantage of atMs < 35_000 ? [0] : [0, 1]) {
      const before = readings[vantage];
      const reading = await nearProbe.observe(
        toMonitored(withNodes),
        reader.connect(atMs),
        before ? after(before) : null,
      );
      readings[vantage] = reading;
      record = applyDuties(record, reading.result.duties ?? [], 'endorsement');
    }
  }
  const { done = 0, missed = 0 } = record.duties.endorsement ?? {};
  // Five in each of 300 blocks, of which the newest are not counted yet.
  expect(done + missed).toBeGreaterThan(1_100);
  expect(done + missed).toBeLessThan(1_550);
});
