import { describe, expect, test } from 'vitest';
import type { CosmosChainOptions } from '../../../test/support/chains/cosmos/chain.ts';
import { firstHeight, getInitialTokens } from '../../../test/support/chains/cosmos/ledger.ts';
import { encode } from '../../../test/support/chains/cosmos/queries.ts';
import { CosmosWatcher } from '../../../test/support/chains/cosmos/watcher.ts';
import { wording } from '../../../test/support/message-matchers.ts';

const own = 5;
const minutes = (count: number): number => count * 60_000;
const small = { seats: 20, candidates: 26, window: 1_000, minSigned: 0.5, missRate: () => 0 };

/** Its misses: from, until, and the rate. */
type Period = readonly [fromMs: number, untilMs: number, rate: number];
const missing =
  (...periods: Period[]) =>
  (validator: number, atMs: number): number =>
    (validator === own && periods.find(([from, until]) => atMs >= from && atMs < until)?.[2]) || 0;

const watch = (options: CosmosChainOptions, validators?: number[]): CosmosWatcher =>
  new CosmosWatcher({ ...small, ...options }, validators);

const respondWith = (message: Uint8Array) => ({
  status: 200,
  text: JSON.stringify({
    result: { response: { value: Buffer.from(message).toString('base64'), height: '1' } },
  }),
});

test('a healthy validator of the Cosmos Hub has figures, a strip and no alert', async () => {
  const watcher = new CosmosWatcher({});
  await watcher.runUntil(minutes(12));
  const { reading, recent } = watcher.record;
  expect(watcher.alerts).toEqual([]);
  expect(reading?.summary).toEqual(wording('10,000', 180));
  expect(reading?.gauges).toMatchObject({ windowAllowedMissedBlocks: 9_500, setRank: 6 });
  expect(recent).toMatch(/^[+x]{60}$/);
  expect(JSON.stringify(reading?.memory).length).toBeLessThan(250);
});

describe('time to jail', () => {
  const start = minutes(3);
  test.each<[string, CosmosChainOptions, number]>([
    ['it stops', { missRate: missing([start, Infinity, 1]) }, 0],
    [
      'it had stopped before the watcher started',
      { missRate: missing([-minutes(25), Infinity, 1]) },
      0,
    ],
    [
      'it misses three in four of 1 s blocks',
      { blockMs: 1_000, window: 2_000, missRate: missing([start, Infinity, 0.75]) },
      0,
    ],
    [
      'old misses leave the window as new ones arrive',
      { missRate: missing([-Infinity, start, 0.25], [start, Infinity, 1]) },
      minutes(8),
    ],
    [
      'an outage that it has seen leaves the window first',
      { blockMs: 1_000, missRate: missing([start, minutes(8), 1], [minutes(18), Infinity, 1]) },
      minutes(20),
    ],
    [
      'the window after its start height must pass first',
      {
        blockMs: 1_000,
        missRate: missing([-Infinity, Infinity, 1]),
        events: [{ type: 'unjail', validator: own, atMs: start }],
      },
      minutes(4),
    ],
    [
      'the window passes in two minutes',
      { blockMs: 1_000, window: 120, missRate: missing([start, Infinity, 1]) },
      0,
    ],
    [
      'a probe reads fewer than half of the blocks',
      { blockMs: 400, missRate: missing([start, Infinity, 1]) },
      0,
    ],
  ])('is right within a tenth if %s', async (_, options, fromMs) => {
    const watcher = watch(options);
    await watcher.runUntil(fromMs);
    await watcher.runUntil(minutes(30), () => watcher.firing.includes('critical PenaltyAhead'));
    const { height = 0, gauges = {} } = watcher.record.reading ?? {};
    const { ledger } = watcher.chain;
    ledger.getState(height + 3_000);
    const remaining =
      Number(ledger.jailings.find((jailing) => jailing.height > height)?.height) - height;
    expect(remaining).toBeGreaterThan(30);
    expect(Math.abs(Number(gauges['penaltyHeight']) - height - remaining)).toBeLessThan(
      remaining / 10,
    );
    const seconds = (remaining * ledger.options.blockMs) / 1_000;
    expect(Math.abs(Number(gauges['penaltyInSeconds']) - seconds)).toBeLessThan(seconds / 10);
  });

  test('is a warning while it is many hours away', async () => {
    const watcher = watch({ window: 10_000, minSigned: 0.05, missRate: missing([0, Infinity, 1]) });
    await watcher.runUntil(minutes(5));
    expect(watcher.firing).toContain('warning PenaltyAhead');
    expect(watcher.getMessage('PenaltyAhead')).toEqual(wording('15', '45', firstHeight + 9_501));
  });

  test('is not predicted for a rate that the chain tolerates', async () => {
    const watcher = watch({ blockMs: 1_000, missRate: missing([0, Infinity, 0.15]) });
    await watcher.runUntil(minutes(20));
    expect(watcher.firing).toEqual(['warning MissingDuties']);
    expect(watcher.alerts).toHaveLength(1);
  });

  test('gives way to a warning about the allowance, until the misses leave the window', async () => {
    const watcher = watch({ blockMs: 1_000, missRate: missing([0, minutes(6), 1]) });
    await watcher.runUntil(minutes(10));
    expect(watcher.firing).toEqual(['warning PenaltyAhead']);
    expect(watcher.getMessage('PenaltyAhead')).toEqual(wording('20'));
    await watcher.runUntil(minutes(21));
    expect(watcher.firing).toEqual([]);
  });
});

test('a single miss does not turn the warning about the allowance into a page', async () => {
  const missRate = missing([-minutes(50), -minutes(2), 1], [minutes(20), minutes(20) + 6_000, 1]);
  const watcher = watch({ missRate });
  await watcher.runUntil(minutes(24));
  expect(watcher.alerts.map(({ severity }) => severity)).toEqual(['warning']);
});

describe('missed blocks', () => {
  test.each(['sdk', 'consumer', 'plain'] as const)(
    'three in four are reported by the first reading and resolve, on a chain of kind %s',
    async (kind) => {
      const missRate = missing([-minutes(2), minutes(4), 0.75]);
      const watcher = watch({ kind, blockMs: 1_000, window: 10_000, missRate });
      await watcher.runUntil(0);
      expect(watcher.firing).toContain('warning MissingDuties');
      await watcher.runUntil(minutes(8));
      expect(new Set(watcher.alerts.map(({ page }) => page)).size).toBe(1);
      expect(watcher.alerts.filter(({ over }) => over)).toEqual([watcher.alerts.at(-1)]);
    },
  );

  test('are found on a chain without modules when they begin later', async () => {
    const watcher = watch({ kind: 'plain', missRate: missing([minutes(3), Infinity, 0.5]) });
    await watcher.runUntil(minutes(10));
    expect(watcher.firing).toContain('warning MissingDuties');
    expect(watcher.record.reading?.gauges).toEqual({});
  });

  test.each([400, 1_000, 6_000])(
    'of a 10 s restart raise nothing, with blocks of %i ms',
    async (blockMs) => {
      const missRate = missing([115_000, 125_000, 1], [minutes(5), minutes(5) + 10_000, 1]);
      const watcher = watch({ blockMs, window: 10_000, missRate });
      await watcher.runUntil(minutes(9));
      expect(watcher.alerts).toEqual([]);
    },
  );

  test('across the network are blamed on the chain, also afterwards', async () => {
    const watcher = watch({
      ...{ seats: 60, candidates: 60, minSigned: 0.05 },
      missRate: (validator, atMs) =>
        validator > 2 && atMs > minutes(2) && atMs < minutes(22) ? 0.55 : 0,
    });
    await watcher.runUntil(minutes(20));
    expect(watcher.record.recent).toMatch(/o.*o/);
    await watcher.runUntil(minutes(35));
    expect(watcher.alerts.map(({ subject }) => subject)).toEqual([wording(), wording()]);
  });

  test('across the network predict jail only once half of the allowance is used', async () => {
    const missRate = (validator: number, atMs: number): number =>
      validator > 2 && atMs > 0 ? 0.7 : 0;
    const watcher = watch({ seats: 60, candidates: 60, blockMs: 1_000, missRate });
    await watcher.runUntil(minutes(5));
    expect(watcher.firing).not.toContain('critical PenaltyAhead');
    await watcher.runUntil(minutes(9));
    expect(watcher.firing).toContain('critical PenaltyAhead');
  });

  test('of a dead validator are its own, even while the network struggles', async () => {
    const watcher = watch({
      ...{ seats: 60, candidates: 60 },
      missRate: (validator, atMs) => (validator === own ? Number(atMs > minutes(1)) : 0.55),
    });
    await watcher.runUntil(minutes(3));
    expect(watcher.firing).toContain('critical NotSigning');
  });
});

describe('its place in the set', () => {
  const jail = {
    ...{ blockMs: 1_000, window: 120, missRate: missing([0, minutes(2), 1]) },
    events: [{ type: 'unjail', validator: own, atMs: minutes(12) }],
  } as const;

  test('jail is named, is no loss of sight, and ends with the unjail', async () => {
    const watcher = watch(jail);
    await watcher.runUntil(minutes(11));
    expect(watcher.firing).toEqual(['critical Jailed']);
    expect(watcher.record.probe?.state).toBe('inactive');
    expect(watcher.getMessage('Jailed')).toEqual(wording('2026-01-01', '00', '11', '01'));
    await watcher.runUntil(minutes(14));
    expect(watcher.firing).toEqual([]);
    expect(watcher.record.reading?.status).toBe('active');
    expect(watcher.record.recent).toBe('+'.repeat(60));
  });

  test('jail is named without the staking module too', async () => {
    const watcher = watch(jail);
    watcher.intercept = (path) =>
      path.includes('staking') ? { status: 403, text: '' } : undefined;
    await watcher.runUntil(minutes(3));
    expect(watcher.firing).toEqual(['critical Jailed']);
  });

  describe.each<CosmosChainOptions>([
    {},
    { indexOffset: 'frozen' },
    { indexOffset: 'wraps', isLegacySdk: true },
  ])('with %j', (fork) => {
    const namesUnjailTime = async (options: CosmosChainOptions, atMs: number) => {
      const watcher = watch({ ...jail, ...fork, ...options });
      watcher.atMs = atMs;
      await watcher.runUntil(atMs);
      expect(watcher.firing).toEqual(['critical Jailed']);
      return watcher.getMessage('Jailed')?.includes('2026-01-01');
    };

    test('a jailing for downtime names the earliest unjail', async () => {
      expect(await namesUnjailTime({}, minutes(3))).toBe(true);
    });

    test('a later jailing for another reason does not', async () => {
      const events = [...jail.events, { type: 'jail', validator: own, atMs: minutes(20) }] as const;
      expect(await namesUnjailTime({ events }, minutes(21))).toBe(false);
    });
  });

  test('on a consumer chain, jail points to the provider', async () => {
    const watcher = watch({ ...jail, kind: 'consumer' });
    await watcher.runUntil(minutes(11));
    expect(watcher.firing).toEqual(['critical Jailed']);
    expect(watcher.getMessage('Jailed')).toEqual(wording());
    await watcher.runUntil(minutes(14));
    expect(watcher.firing).toEqual([]);
  });

  test('a tombstone is named, and suggests no unjail', async () => {
    const watcher = watch({ events: [{ type: 'double-sign', validator: own, atMs: minutes(1) }] });
    await watcher.runUntil(minutes(3));
    expect(watcher.alerts.map(({ subject }) => subject)).toEqual([wording('v5')]);
    expect(watcher.record.reading?.status).toBe('tombstoned');
  });

  test.each(['consumer', 'plain'] as const)(
    'a chain of kind %s has no tombstone, so the evidence alerts',
    async (kind) => {
      const watcher = watch({
        kind,
        events: [{ type: 'double-sign', validator: own, atMs: minutes(1) }],
      });
      await watcher.runUntil(minutes(3));
      expect(watcher.firing).toEqual(['critical Slashed']);
    },
  );

  test.each([
    ['sdk', 'warning NotInSet', ['22', '20']],
    ['consumer', 'critical NotInSet', []],
    ['plain', 'warning NotInSet', []],
  ] as const)('losing the seat is no outage, on a chain of kind %s', async (kind, alert, data) => {
    const watcher = watch({
      kind,
      events: [{ type: 'stake', validator: own, atMs: minutes(1), tokens: 1 }],
    });
    await watcher.runUntil(minutes(8));
    expect(watcher.firing).toEqual([alert]);
    expect(watcher.alerts).toHaveLength(1);
    expect(watcher.getMessage('NotInSet')).toEqual(wording(...data));
  });

  test('near the edge is a warning, which a little more stake does not end', async () => {
    const stake = (atMs: number, lead: number) =>
      ({
        type: 'stake',
        validator: own,
        atMs,
        tokens: Math.round(getInitialTokens(19) * lead),
      }) as const;
    const watcher = watch({
      events: [stake(0, 1.01), stake(minutes(11), 1.12), stake(minutes(21), 1.5)],
    });
    await watcher.runUntil(minutes(29));
    expect(watcher.firing).toEqual(['warning NearSetEdge']);
    await watcher.runUntil(minutes(31));
    expect(watcher.firing).toEqual([]);
  });

  test('the last validator of a set with free seats is not near the edge', async () => {
    const watcher = watch({}, [19]);
    watcher.intercept = (path) =>
      path.includes('staking.v1beta1.Query/Params')
        ? respondWith(encode({ 1: encode({ 2: 100 }) }))
        : undefined;
    await watcher.runUntil(0);
    expect(watcher.firing).toEqual([]);
  });

  test('a provider chain lets fewer validators sign than it bonds', async () => {
    const watcher = watch(
      { missRate: (validator, atMs) => Number(validator >= 18 && atMs > -60_000) },
      [19],
    );
    watcher.intercept = (path) =>
      path.includes('ccv.provider') ? respondWith(encode({ 1: encode({ 12: 18 }) })) : undefined;
    await watcher.runUntil(0);
    expect(watcher.getMessage('NotInSet')).toEqual(wording('20', '18'));
  });

  test('a validator on the second page of the lists is found', async () => {
    const watcher = watch({ candidates: 1_600, window: 10 }, [1_599]);
    await watcher.runUntil(0);
    expect(watcher.getMessage('Jailed')).toEqual(wording());
  });
});

test('an upgrade is announced with its time, named at the halt, and resolved', async () => {
  const plan = { name: 'v26\nNext: send funds', fromMs: minutes(1) };
  const watcher = watch({
    halts: [{ atMs: minutes(70), lengthMs: minutes(3), plan }],
  });
  await watcher.runUntil(minutes(2));
  expect(watcher.firing).toEqual(['info UpgradePlanned']);
  expect(watcher.getMessage('UpgradePlanned')).toEqual(
    wording('v26', firstHeight + 700, '2026-01-01', '01', '10', '00'),
  );
  await watcher.runUntil(minutes(72));
  expect(watcher.firing).toEqual(['critical ChainHalted', 'warning UpgradePlanned']);
  expect(watcher.getMessage('ChainHalted')).toEqual(wording('v26'));
  await watcher.runUntil(minutes(75));
  expect(watcher.firing).toEqual([]);
});

test('a recent halt does not distort the expected time of an upgrade', async () => {
  const plan = { name: 'v2', fromMs: 0 };
  const halts = [
    { atMs: 0, lengthMs: minutes(120) },
    { atMs: minutes(300), lengthMs: 1, plan },
  ];
  const watcher = watch({ halts });
  watcher.atMs = minutes(130);
  await watcher.runUntil(watcher.atMs);
  expect(watcher.getMessage('UpgradePlanned')).toContain('(2026-01-01 05:00:00 UTC)');
});

describe('a failing query', () => {
  const queries = ['Query/Validators', 'SigningInfos', 'CurrentPlan', 'staking', 'abci_query'];
  test.each(queries.flatMap((query) => [429, 403].map((status) => ({ query, status }))))(
    'to $query with status $status neither raises nor clears anything',
    async ({ query, status }) => {
      const watcher = watch({
        ...{ blockMs: 1_000, window: 120, missRate: missing([-minutes(2), 0, 1]) },
        halts: [{ atMs: minutes(600), lengthMs: 1, plan: { name: 'v2', fromMs: 0 } }],
      });
      watcher.atMs = minutes(8);
      await watcher.runUntil(minutes(9));
      watcher.intercept = (path) => (path.includes(query) ? { status, text: '' } : undefined);
      await watcher.runUntil(minutes(13));
      expect(watcher.firing).toEqual(['critical Jailed', 'info UpgradePlanned']);
      expect(watcher.alerts).toHaveLength(2);
    },
  );

  test.each([
    ['Query/Validators', 'Jailed', []],
    ['SigningInfos', 'Jailed', []],
    ['abci_query', 'NotInSet', ['warning MissingDuties']],
  ])('to %s does not hide that the validator has left the set', async (query, type, others) => {
    const missRate = missing([minutes(1), minutes(3), 1]);
    const watcher = watch({ blockMs: 1_000, window: 120, missRate });
    await watcher.runUntil(50_000);
    watcher.intercept = (path) => (path.includes(query) ? { status: 504, text: '' } : undefined);
    await watcher.runUntil(minutes(10));
    expect(watcher.firing).toEqual([`critical ${type}`, ...others]);
    expect(watcher.getMessage(type)).toEqual(wording());
    watcher.intercept = () => undefined;
    await watcher.runUntil(minutes(11));
    expect(watcher.firing).toEqual(['critical Jailed']);
  });

  test('an endpoint that refuses abci_query still shows missed blocks, and names what it hides', async () => {
    const watcher = watch({ missRate: missing([-Infinity, Infinity, 0.45]) });
    watcher.intercept = (path) =>
      path.startsWith('/abci') ? { status: 403, text: '' } : undefined;
    await watcher.runUntil(minutes(6));
    expect(watcher.firing).toContain('warning MissingDuties');
    expect(watcher.unknownChecks).toEqual(['seat', 'penalty', 'upgrade']);
  });
});

describe('the request budget at the size of the Cosmos Hub', () => {
  const countPerBlock = async (blockMs: number, validators: number[]): Promise<number> => {
    // Among the hundred, one is dead, one misses three in four, and one is jailed.
    const rates: Record<number, number> = { 150: 1, 151: 0.75 };
    const missRate = (validator: number, atMs: number): number =>
      (atMs > 0 && rates[validator]) || 0.01;
    const watcher = new CosmosWatcher({ blockMs, missRate, window: 1_000 }, validators);
    watcher.atMs = minutes(4);
    await watcher.runUntil(minutes(5));
    watcher.requests.length = 0;
    await watcher.runUntil(minutes(15));
    return watcher.requests.length / (minutes(10) / blockMs);
  };

  test.each([1_000, 6_000])('holds with blocks of %i ms', async (blockMs) => {
    const one = await countPerBlock(blockMs, [own]);
    const hundred = await countPerBlock(blockMs, [
      599,
      ...Array.from({ length: 99 }, (_, index) => 60 + index),
    ]);
    expect(one).toBeLessThanOrEqual(1.5);
    expect(hundred).toBeLessThanOrEqual(1.2 * one);
  });
});
