import { describe, expect, test } from 'vitest';
import type { Notice } from '../../../core/approvals/notice.ts';
import { toMonitored } from '../../../core/config/monitored.ts';
import { epochMs, monotonicMs, type Clock } from '../../../core/safety/time.ts';
import { HealthMonitor } from '../../../functions/watch/duty-health/health-monitor.ts';
import { emptyProbeHistory, probeAndEvaluate } from '../../../functions/watch/probe-history.ts';
import { makeConfig } from '../../../test/support/core.ts';
import { HealthReader } from '../../../test/support/health-reader.ts';
import { wording } from '../../../test/support/message-matchers.ts';
import { during, minutes, toAddress } from '../../../test/system/watch/rpc-network.ts';
import {
  alpenglowGates,
  createSolanaChain,
  epochEndMs,
  type Operator,
  type SolanaScript,
  type Trouble,
} from '../../../test/system/watch/solana-chain.ts';
import { createChains, RoundCache } from '../../queries/index.ts';
import { solanaMonitor } from './monitor.ts';
import { solanaProbe } from './probe.ts';

/** Solana's monitor against a simulated mainnet. Its first epoch ends in minute 880. */

const createChain = (operator: Partial<Operator>, script: Partial<SolanaScript> = {}) =>
  createSolanaChain({
    consensus: 'tower',
    operators: [{ name: 'amber', share: 0.002, ...operator }],
    ...script,
  });
const watch = (operator: Partial<Operator>, script?: Partial<SolanaScript>): HealthReader =>
  new HealthReader(solanaMonitor, createChain(operator, script));
const trouble = (from: number, length: number, kind: Partial<Trouble>): Trouble[] => [
  { ...during(minutes(from), minutes(length)), ...kind },
];
const epochEnd = epochEndMs / 60_000;
const alpenglow = { consensus: 'alpenglow' } as const;

describe('votes', () => {
  test('a move without the tower raises nothing, also at the start of an epoch', async () => {
    const reader = watch({ troubles: trouble(epochEnd + 0.5, 1.6, { down: true }) });
    expect(await reader.follow(epochEnd - 1, epochEnd + 2)).toMatchObject({
      status: 'delinquent',
      nextInMs: 15_000,
    });
    const reading = await reader.follow(epochEnd + 3, epochEnd + 45, 5);
    expect(reader.changes).toEqual([]);
    expect(reading.summary).toMatchSnapshot();
    expect(JSON.stringify(reading.memory).length).toBeLessThan(300);
  });

  test('delinquency pages after two minutes, even if every large query is refused', async () => {
    const reader = watch({ troubles: trouble(1, 5, { down: true }) });
    reader.limited = ['getBlockProduction', 'getMultipleAccounts', 'getLeaderSchedule'];
    const { conditions } = await reader.follow(0, 10);
    expect(reader.changes).toEqual(['3 amber Delinquent critical', '6 amber Delinquent over']);
    expect(conditions.LowBalance).toBeNull();
    expect(Object.keys(conditions)).not.toContain('HighSkipRate');
  });

  test('a lag counts after three minutes, unless the cluster has it too', async () => {
    const alone = watch({ troubles: trouble(1, 5, { lag: 20 }) });
    await alone.follow(0, 7);
    expect(alone.changes).toEqual(['4 amber VoteLag warning', '6 amber VoteLag over']);
    const together = watch({}, { incidents: trouble(1, 5, { lag: 20 }) });
    await together.follow(0, 7);
    expect(together.changes).toEqual([]);
  });

  test.each([
    ['with nodes', makeConfig()],
    ['without nodes', toMonitored(makeConfig())],
  ])('a validator %s pages although one of two vantages responds with 429', async (_, base) => {
    const chain = createChain({ troubles: trouble(0, 60, { down: true }) });
    const config = { ...base, chain: chain.validators[0]?.chain ?? base.chain };
    const { signal } = new AbortController();
    let atMs = 0;
    const clock: Clock = {
      epochMs: () => epochMs(atMs),
      monotonicMs: () => monotonicMs(atMs),
      sleep: async () => undefined,
      timeout: () => signal,
    };
    const chains = createChains(
      ({ name }) =>
        async (_url, { body }) =>
          name === config.vantages[0]?.name
            ? { status: 429, text: '' }
            : chain.respond({ path: '/', body }, atMs),
    );
    const notices: Notice[] = [];
    const notify = { send: async (notice: Notice) => notices.push(notice) > 0 };
    const monitor = new HealthMonitor({ clock, chains, notify, load: async () => undefined });
    let before: Parameters<typeof probeAndEvaluate>[1]['before'] = {
      ...emptyProbeHistory,
      state: 'healthy',
    };
    for (; atMs <= 135_000; atMs += 5_000) {
      await monitor.round([config], signal);
      await monitor.sendAlerts(signal);
      const options = { config, before, round: new RoundCache() };
      const probed = await probeAndEvaluate({ chains, clock }, options, signal);
      before = { ...probed, state: probed.verdict.state };
      // One vantage is never enough to move a key.
      if ('nodes' in config) expect(before.state).not.toBe('failing');
    }
    expect(config.vantages).toHaveLength(2);
    expect(notices).toMatchObject([{ severity: 'critical' }]);
    expect(monitor.list()[0]?.record.conditions).toContainEqual(
      expect.objectContaining({ type: 'Delinquent', notified: 'critical' }),
    );
  });
});

describe('beside the cluster', () => {
  test('low credits are a finding once they cost half a percent of the epoch', async () => {
    const reader = watch({ troubles: trouble(epochEnd, 600, { creditLoss: 0.2 }) });
    expect((await reader.read(epochEnd + 60)).conditions.LowRewards).toBeNull();
    const { conditions, gauges } = await reader.read(epochEnd + 80);
    expect(gauges.rewardsRatio).toBeCloseTo(0.8, 1);
    expect(conditions.LowRewards?.message).toEqual(wording('901'));
  });

  test('under Alpenglow credits are weighed by stake, and alert only once that is known', async () => {
    const operator = { share: 0.0001, troubles: trouble(0, 2_000, { creditLoss: 0.5 }) };
    const late = await watch(operator, alpenglow).read(epochEnd + 300);
    expect(late.gauges.rewardsRatio).toBeLessThan(0.9);
    expect(late.conditions).not.toHaveProperty('LowRewards');
    const reader = watch(operator, alpenglow);
    await reader.follow(epochEnd - 1, epochEnd + 300, 301);
    expect(reader.changes).toEqual([`${epochEnd + 300} amber LowRewards warning`]);
    const small = await watch({ share: 0.0001 }, alpenglow).read(epochEnd + 60);
    expect(small.gauges.rewardsRatio).toBeCloseTo(1, 1);
  });

  test('three skipped turns in a row are a finding late in an epoch, until the next block', async () => {
    const reader = watch({ share: 0.01, troubles: trouble(5, 20, { skips: 1 }) });
    const { duties, gauges } = await reader.follow(0, 25, 5);
    expect(gauges.skipRatio).toBeLessThan(0.05);
    expect(duties).toMatchObject([{ kind: 'block', done: 0 }]);
    await reader.follow(30, 40, 5);
    expect(reader.changes.map((change) => change.split(' ').slice(2).join(' '))).toEqual([
      'HighSkipRate warning',
      'HighSkipRate over',
    ]);
  });

  test('skips of the whole cluster are not the validator’s fault', async () => {
    const reader = watch({ share: 0.01 }, { incidents: trouble(epochEnd, 30, { skips: 0.6 }) });
    await reader.follow(epochEnd - 5, epochEnd + 40, 5);
    expect(reader.changes).toEqual([
      '885 amber ChainDegraded warning',
      '915 amber ChainDegraded over',
    ]);
  });

  test('the next leader slot is known in every minute, from few schedules', async () => {
    const reader = watch({ share: 0.005 });
    const times = new Set<number>();
    for (let minute = 0; minute < 15; minute += 1) {
      const { gauges } = await reader.read(minute);
      const inMs =
        (gauges.nextProposalTimestampSeconds ?? 0) * 1_000 - Date.UTC(2026, 0, 1, 0, minute);
      expect(inMs).toBeGreaterThanOrEqual(0);
      times.add(gauges.nextProposalTimestampSeconds ?? 0);
    }
    expect(times.size).toBeGreaterThan(1);
    expect(reader.calls.filter((method) => method === 'getLeaderSchedule').length).toBeLessThan(3);
  });
});

describe('funds', () => {
  const getDays = async (operator: Partial<Operator>): Promise<number> => {
    const { gauges } = await watch({ share: 1e-7, ...operator }).follow(0, 30, 5);
    return (gauges.balanceLastsSeconds ?? 0) / 86_400;
  };

  test.each<[string, Partial<Operator>, number]>([
    ['votes cost 1.08 SOL a day', { sol: 10.8 }, 10],
    ['higher spending is measured', { sol: 10.8, fee: 25_000 }, 2],
    [
      'a top-up and a withdrawal are no spending',
      {
        sol: 10.8,
        fee: 10_000,
        transfers: [
          { atMs: minutes(12), sol: 50 },
          { atMs: minutes(27), sol: -50 },
        ],
      },
      5,
    ],
  ])('%s', async (_, operator, days) => {
    expect(await getDays(operator)).toBeCloseTo(days, 1);
  });

  test('block rewards and their sweeps leave the cost of votes', async () => {
    const transfers = [{ atMs: minutes(22), sol: -20 }];
    const { gauges, conditions } = await watch({ share: 0.05, sol: 25, transfers }).follow(
      0,
      30,
      5,
    );
    expect(conditions.LowBalance).toBeNull();
    expect(gauges.balanceLastsSeconds).toBeGreaterThan(5 * 86_400);
  });

  test.each([
    ['tower', 2.5, undefined],
    ['tower', 2, 'warning'],
    ['tower', 0.5, 'critical'],
    ['alpenglow', 0.01, undefined],
  ] as const)('%s, with %d SOL in the identity: %s', async (consensus, sol, severity) => {
    const { conditions } = await watch({ sol }, { consensus }).read(0);
    expect(conditions.LowBalance?.severity).toBe(severity);
  });

  test.each<[SolanaScript['consensus'], Partial<Trouble>, number, string | undefined]>([
    ['tower', { voteSol: 0.03, noBlsKey: true }, 0, undefined],
    ['alpenglow', { voteSol: 1.628 }, 0, undefined],
    ['alpenglow', { voteSol: 1.627 }, 0, 'warning'],
    ['alpenglow', { voteSol: 1.627 }, 200, 'critical'],
    ['alpenglow', { noBlsKey: true }, 0, 'warning'],
  ])('%s, with a vote account of %j in minute %i: %s', async (consensus, kind, at, severity) => {
    const { conditions } = await watch({ troubles: trouble(0, 900, kind) }, { consensus }).read(at);
    expect(conditions.LowTicket?.severity).toBe(severity);
  });
});

test.each(Object.entries(alpenglowGates))(
  'the gate of agave %s announces Alpenglow, and its ticket',
  async (_, pendingGate) => {
    const reader = watch({ troubles: trouble(0, 900, { voteSol: 1 }) }, { pendingGate });
    await reader.follow(0, 1);
    expect(reader.changes).toEqual(['0 amber LowTicket warning', '0 amber UpgradePlanned info']);
  },
);

test('a check of the survey that could not run is repeated alone, until it has run', async () => {
  const reader = watch({});
  reader.limited = ['getBlockProduction'];
  expect((await reader.follow(0, 1)).checks?.['proposals']).toHaveProperty('unknown');
  reader.limited = [];
  reader.calls.length = 0;
  expect((await reader.follow(2, 4)).checks?.['proposals']).toEqual({});
  const surveyed = reader.calls.filter((method) => /Production|Multiple/.test(method));
  expect(surveyed).toEqual(['getBlockProduction']);
});

test('100 validators stay within a public endpoint’s limits', async () => {
  const operators = Array.from({ length: 100 }, (_, n) => ({ name: `v${n}`, share: 0.001 }));
  const chain = createChain({}, { operators });
  const reader = new HealthReader(solanaMonitor, chain);
  await reader.read(0);
  expect(reader.calls.splice(0).length).toBeLessThan(25);
  const endpoint = reader.connect(5_000);
  const probes = await Promise.all(
    chain.validators.map((entry) =>
      solanaProbe.observe({ ...makeConfig(), chain: entry.chain }, endpoint, null),
    ),
  );
  expect(probes.filter(({ result }) => result.observation === 'signing')).toHaveLength(100);
  expect(reader.calls).toHaveLength(4);
});

describe('finding a validator', () => {
  const chain = createChain({});
  const reader = new HealthReader(solanaMonitor, chain);
  const find = (query: string) => solanaMonitor.findValidator(reader.connect(0), query);
  const vote = toAddress('vote account of amber');
  const identity = toAddress('identity of amber');

  test.each([vote, ` ${identity}\n`, identity.slice(0, 6)])('accepts %j', async (query) => {
    expect(await find(query)).toEqual({ chain: chain.validators[0]?.chain });
  });

  test.each([
    [`${vote.slice(0, 20)}${vote.slice(21)}`, [vote]],
    ['Amber Staking', []],
  ])('refuses %j', async (query, data) => {
    await expect(find(query)).rejects.toMatchObject({
      code: 'InputInvalid',
      message: wording(...data),
    });
  });

  test('another identity in the vote account is critical', async () => {
    const validators = chain.validators.map((entry) => ({
      ...entry,
      chain: { ...entry.chain, identity: vote },
    }));
    expect(await new HealthReader(solanaMonitor, { ...chain, validators }).read(0)).toMatchObject({
      status: 'inactive',
      conditions: { NotInSet: { severity: 'critical' } },
    });
  });
});
