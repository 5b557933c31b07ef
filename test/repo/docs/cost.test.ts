import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { registry } from '../../../chains/registries/chains.ts';
import type { ValidatorConfig } from '../../../core/config/config.ts';
import { nodeId } from '../../../core/safety/ids.ts';
import { durationMs } from '../../../core/safety/time.ts';
import { estimateCost, hasPrivateVantage } from '../../../cli/commands/cost/estimate.ts';
import { countGuardUnits } from '../../../cli/commands/cost/minute.ts';
import { coefficients } from '../../../cli/commands/cost/coefficients.ts';
import { readPrices, type PriceName } from '../../../cli/commands/cost/prices.ts';
import { buildBill, type Bill } from '../../../cli/commands/cost/model.ts';
import { recommendSize } from '../../../core/watch/capacity.ts';
import { countMinute } from '../cost/idle-minute.ts';
import { measureCoefficients } from '../cost/measure.ts';
import { buildSampleConfig, buildSampleFleet, buildVariant } from '../cost/samples.ts';
import { formatCostTables } from '../cost/table.ts';

/** Checks that docs/reference/costs.md matches the current code, template and prices. */

const essential = { monitoring: 'essential' } as const;
const full = { monitoring: 'full' } as const;

const countUnits = ({ lines }: Bill, name: PriceName): number =>
  lines.reduce((sum, { usage }) => sum + (usage[name] ?? 0), 0);

test('counts the calls in an idle minute of four validators with two nodes each', async () => {
  const { validators, ...rest } = await countMinute(
    ['hub-1', 'hub-2', 'hub-3', 'hub-4'].map(buildSampleConfig),
  );
  expect(rest).toEqual({
    // The wake-up signal is read 240 times, at half a unit each.
    stackReads: 149.5,
    stackWrites: 17,
    stackMetrics: 12,
    validatorMetrics: 1,
    startupMetrics: 10,
    metricLines: 13,
    essentialMetrics: { oneWatcher: 2, sharded: 4 },
    pageOwnReads: 11,
    pageSeconds: expect.closeTo(0, 0) as number,
  });
  expect([...validators.values()]).toEqual(
    [0, 1, 2, 3].map(() => ({
      // Duty health adds 1.5 reads and the write: $0.036 a month.
      watchReads: 19,
      healthWrites: 1,
      pageReads: 18,
      guards: { reads: 31, writes: 14 },
    })),
  );
});

test('the shipped coefficients are those from `npm run cost -- --write`', async () => {
  expect(coefficients).toEqual(await measureCoefficients());
});

test.each([
  ['one node', [buildVariant('release', { nodes: 1 })]],
  ['twenty nodes', [buildVariant('release', { nodes: 20 })]],
  ['twenty EC2 switches', [buildVariant('release', { nodes: 20, power: 'ec2' })]],
  ['twenty rented servers', [buildVariant('release', { nodes: 20, power: 'provider' })]],
  ['five members with many keys', [buildVariant('gate', { nodes: 5, extraUnits: 12 })]],
  ['no nodes', [buildVariant('monitored', { probeMs: 1_000, extraUnits: 3 })]],
  ['fast probes', [buildVariant('release', { probeMs: 500 })]],
  ['slow probes', [buildVariant('release', { probeMs: 20_000 })]],
  [
    'a mixed fleet',
    [buildVariant('release', { probeMs: 2_500 }), buildVariant('gate'), buildVariant('monitored')],
  ],
  [
    '1,000 validators',
    Array.from({ length: 1_000 }, (_, index) => buildSampleConfig(`hub-${index}`)),
  ],
])('the estimate for %s is within one percent of a counted minute', async (_, fleet) => {
  const estimated = estimateCost(fleet, full).json.totals;
  const counted = estimateCost(fleet, { ...full, minute: await countMinute(fleet) }).json.totals;
  for (const level of ['essential', 'full'] as const) {
    expect(Math.abs(estimated[level].usd / counted[level].usd - 1)).toBeLessThan(0.01);
  }
});

describe('the guards of one validator', () => {
  const two = buildSampleConfig('hub-1');
  const makeValidator = (more: object): ValidatorConfig => ({ ...two, ...more });
  const third = {
    ...two.nodes[1],
    name: 'cedar',
    id: 'i-0c0c000000000003',
  } as ValidatorConfig['nodes'][number];
  const timing = { ...two.timing, pollMs: durationMs(1_000), leaseMs: durationMs(9_000) };
  test.each<[string, ValidatorConfig, { reads: number; writes: number }]>([
    [
      'one node alone: 20 reads, and a report each 5 s',
      makeValidator({ nodes: two.nodes.slice(0, 1) }),
      { reads: 20, writes: 12 },
    ],
    [
      'a third node: 11 more, and two reports',
      makeValidator({ nodes: [...two.nodes, third] }),
      { reads: 42, writes: 16 },
    ],
    [
      'custody gate: each reads its membership',
      makeValidator({ custody: 'gate', nodes: [...two.nodes, third] }),
      { reads: 60, writes: 6 },
    ],
    ['another timing', makeValidator({ timing }), { reads: 93, writes: 32 }],
  ])('%s', (_, config, units) => {
    expect(countGuardUnits(config)).toEqual(units);
  });

  test.each([
    ['release', 20, 1],
    ['release', 1_000, 22],
    ['gate', 1_000, 22],
  ])('custody %s with %i keys: an old guard pays %i units a poll', (custody, length, units) => {
    const publicKeys = Array.from({ length }, () => `0x${'a'.repeat(96)}`);
    const config = makeValidator({ custody, chain: { kind: 'ethereum', publicKeys } });
    const { reads } = countGuardUnits(makeValidator({ custody }));
    expect(countGuardUnits(config).reads).toBe(reads);
    expect(countGuardUnits(config, { isOldGuard: true }).reads).toBeCloseTo(units * reads);
  });
});

test('signatures under custody gate are counted from the block time', () => {
  expect(
    registry['cometbft']?.signaturesPerHour?.(buildSampleConfig('hub-1').chain, undefined),
  ).toBe(1_200);
  expect(registry['cometbft']?.signaturesPerHour?.(buildSampleConfig('hub-1').chain, 2_000)).toBe(
    3_600,
  );
});

test('the cost of a file is that of its stack and each of its validators', () => {
  const { json, lines } = estimateCost(
    [buildSampleConfig('hub-1'), buildSampleConfig('hub-2')],
    essential,
  );
  expect(
    json.validators.map(({ validator, custody, nodes }) => [validator, custody, nodes]),
  ).toEqual([
    ['hub-1', 'release', 2],
    ['hub-2', 'release', 2],
  ]);
  const each = json.validators.map(({ usd }) => usd);
  const stack = json.stack.reduce((sum, { usd }) => sum + usd, 0);
  expect(json.usd).toBeCloseTo(stack + (each[0] ?? 0) + (each[1] ?? 0), 2);
  expect(json.perValidatorUsd).toBeCloseTo(json.usd / 2, 2);
  expect(lines.join('\n')).toContain(`$${json.perValidatorUsd.toFixed(2)}`);
  expect(json.quorumUsd).toBeCloseTo(3 * (730 * 0.0168 + 8 * 0.08), 4);
});

test('keeping seven functions warm takes 61,320 calls, each with a request, a trace, a read and 0.1 s', () => {
  const { stack } = estimateCost(buildSampleFleet(1), full).json;
  const { what, usd } = stack.find((line) => line.what.includes('warmed')) ?? {};
  expect(what).toBe('7 functions of a failover, warmed every five minutes');
  // 61,320 × $6.325 ÷ 1,000,000, and 1,971 GB-seconds.
  expect(usd).toBeCloseTo(0.38785 + 0.02628, 4);
});

test('the estimate includes logs, KMS requests, reset metrics, key rotation and hybrid nodes', () => {
  const config = buildSampleConfig('hub-1');
  const nodes = config.nodes.map((node) => ({ ...node, id: nodeId.parse(`m${node.id}0`) }));
  const hybrid: ValidatorConfig = { ...config, nodes };
  const { json, lines } = estimateCost([hybrid], full);
  const all = [...json.stack, ...(json.validators[0]?.lines ?? [])];
  const getUsd = (pattern: RegExp) => all.find(({ what }) => pattern.test(what))?.usd;
  expect(getUsd(/resets to zero/)).toBeCloseTo(10 * 0.5 * 0.3);
  expect(getUsd(/^logs/)).toBeCloseTo(((4.4 * 900 + 13 * 600) * 43_800 * 0.5) / 2 ** 30);
  expect(getUsd(/^KMS requests for the table/)).toBeCloseTo(20 * 8_760 * 0.000_003);
  expect(getUsd(/^Run Command/)).toBeCloseTo(2 * (730 / 22) * 0.002);
  expect(lines).toContain(
    'Key rotation adds $3.00 a month in the second year, and $6.00 from the third.',
  );
});

test.each([essential, full])(
  '$monitoring bills the alarms, dashboard and traces that it deploys',
  (options) => {
    const bill = buildBill(buildSampleFleet(1), options);
    const deployed = Object.values(bill.resolved.resources).map((one) => JSON.stringify(one));
    const listOfType = (type: string): string[] =>
      deployed.filter((text) => text.includes(`"AWS::CloudWatch::${type}"`));

    expect(
      listOfType('Alarm')
        .join()
        .match(/"MetricName"/g),
    ).toHaveLength(countUnits(bill, 'alarmMonth'));
    expect(listOfType('CompositeAlarm')).toHaveLength(countUnits(bill, 'compositeAlarmMonth'));
    expect(listOfType('Dashboard')).toHaveLength(countUnits(bill, 'dashboardMonth'));
    expect(countUnits(bill, 'traceMillion') > 0).toBe(options === full);
  },
);

test('each free tier is deducted once, and only as far as it is used', () => {
  const fleet = buildSampleFleet(100);
  const bill = buildBill(fleet, essential);
  const { usd, withFreeTiersUsd } = estimateCost(fleet, full).json.totals.essential;
  // Lambda's time, alarms and KMS requests exceed their tiers. Metrics, logs and calls do not.
  const exceeded = 400_000 * 0.000_013_333_4 + 10 * 0.1 + 0.06;
  const covered =
    2 * 0.3 + countUnits(bill, 'logGb') * 0.5 + countUnits(bill, 'schedulerMillion') * 1.2;
  expect(usd - withFreeTiersUsd).toBeCloseTo(exceeded + covered, 3);
});

test.each([
  ['http://10.0.1.5:26657', 73],
  ['http://[fd00::5]:26657', 73],
  ['http://sentry.internal', 73],
  ['https://rpc.example.com', 0],
  ['http://localhost:26657', 0],
])('vantages at %s add %d dollars for NAT gateways', async (url, usd) => {
  const fleet = buildSampleFleet(2).map((config) => ({
    ...config,
    vantages: config.vantages.map((vantage) => ({ ...vantage, url })),
  }));
  const { json } = estimateCost(fleet, {
    ...full,
    hasPrivateVantage: await hasPrivateVantage(fleet),
  });
  expect(json.usd - estimateCost(fleet, full).json.usd).toBeCloseTo(usd);
});

test('bills the advised watchers, which overlap for ten seconds of each minute', () => {
  const fleet = buildSampleFleet(400, 400);
  const { shards, memoryMb } = recommendSize(fleet);
  const { stack, fitsOneStack } = buildBill(fleet, essential);
  expect(fitsOneStack).toBe(true);
  expect(stack[0]?.usage.lambdaGbSecond).toBeCloseTo(shards * (memoryMb / 1_024) * 70 * 43_800);
});

test("the survey's shards and time grow with the fleet", () => {
  const [small, large] = [1_000, 2_000].map((count) =>
    buildBill(buildSampleFleet(count), essential),
  );
  expect(large?.parameters['SurveyShards']).toBe('2');
  expect(large?.stack[1]?.usage.lambdaGbSecond).toBeCloseTo(
    2 * Number(small?.stack[1]?.usage.lambdaGbSecond),
  );
});

// WatchShards jumps from 2 to 5 and 10, so a fleet just above a step pays for idle watchers.
test.each([100, 200, 300, 400])(
  'with %d chains, each costs at most half more than with 40',
  (chains) => {
    const perChain = (count: number): number =>
      estimateCost(buildSampleFleet(count, count), essential).json.perValidatorUsd;
    expect(perChain(chains)).toBeLessThan(1.5 * perChain(40));
  },
);

test('docs/reference/costs.md contains the table from `npm run cost -- --write`', async () => {
  const [, table] =
    /<!-- cost -->\n([\s\S]*?)\n<!-- \/cost -->/.exec(
      readFileSync(
        join(import.meta.dirname, '..', '..', '..', 'docs', 'reference', 'costs.md'),
        'utf8',
      ),
    ) ?? [];
  expect(table).toBe(await formatCostTables());
});

test('each price names its source', () => {
  const { date, prices } = readPrices();
  expect(date).toMatch(/^\d{4}-\d{2}-\d{2}$/);
  for (const { usd, source } of Object.values(prices)) {
    expect(usd).toBeGreaterThan(0);
    expect(source).toMatch(/^https:\/\/aws\.amazon\.com\//);
  }
});
