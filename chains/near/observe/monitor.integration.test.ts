import { describe, expect, test } from 'vitest';
import { listUnknownChecks } from '../../../core/health/checks.ts';
import { HealthReader } from '../../../test/support/health-reader.ts';
import { wording } from '../../../test/support/message-matchers.ts';
import {
  createNearChain,
  getEpochStartMs,
  type NearScript,
  type Outage,
  type Pool,
} from '../../../test/system/watch/near-chain.ts';
import { during, hours, minutes } from '../../../test/system/watch/rpc-network.ts';
import { nearMonitor } from './monitor.ts';
import { formatKickout } from './seat-health.ts';

/** NEAR's monitor against a simulated mainnet. Minute 0 is one hour into an epoch of 7.2 hours. */

const watch = (pool: Partial<Pool>, script: Partial<NearScript> = {}): HealthReader =>
  new HealthReader(
    nearMonitor,
    createNearChain({ pools: [{ name: 'amber', share: 0.01, ...pool }], ...script }),
  );
const miss = (share: number, from: number, length: number, kinds?: Outage['kinds']): Outage[] => [
  { ...during(minutes(from), minutes(length)), share, ...(kinds && { kinds }) },
];
const epochStart = (epoch: number): number => getEpochStartMs(epoch) / 60_000;

describe('work', () => {
  test('a healthy pool raises nothing across an epoch’s end, with a restart just after it', async () => {
    const reader = watch({ outages: miss(1, epochStart(1), 2) });
    const reading = await reader.follow(epochStart(1) - 5, epochStart(1) + 15);
    expect(reader.changes).toEqual([]);
    expect(reading).toMatchObject({ status: 'active', gauges: { inNextSet: 1 } });
    expect(reading.summary).toMatchSnapshot();
    expect(JSON.stringify(reading.memory).length).toBeLessThan(300);
    expect(reader.calls.filter((method) => method.endsWith('protocol_config'))).toHaveLength(2);
  });

  test('half of the duties is a finding at the first reading', async () => {
    const { conditions } = await watch({ outages: miss(0.5, -60, 600) }).read(0);
    expect(conditions.MissingDuties?.message).toEqual(wording());
    expect(conditions.PenaltyAhead?.message).toEqual(wording('80'));
  });

  test('endorsements do not hide missing chunks, and the forecast is within 10 %', async () => {
    const reader = watch({ share: 0.04, outages: miss(1, 0, 300, ['chunk']) });
    const { gauges, duties } = await reader.follow(0, 10, 2);
    expect(gauges.endorsementRatio).toBeGreaterThan(0.95);
    expect(duties).toContainEqual(expect.objectContaining({ kind: 'chunk', done: 0 }));
    // A fifth of the epoch is 86 minutes.
    expect((gauges.penaltyInSeconds ?? 0) / (76 * 60)).toBeCloseTo(1, 1);
    expect((await reader.read(80)).gauges.penaltyInSeconds).toBeGreaterThan(0);
    expect((await reader.read(92)).conditions.PenaltyAhead?.message).toEqual(wording());
  });

  test.each([
    [80, true],
    [40, false],
  ])('the threshold of %i %% comes from the chain', async (percent, isAhead) => {
    const kickout = { block: percent, chunk: percent, endorsement: 70 };
    const reader = watch({ outages: miss(0.4, -60, 600) }, { kickout });
    expect((await reader.read(60)).conditions.PenaltyAhead !== null).toBe(isAhead);
  });

  test.each([
    ['only endorses', 0, true],
    ['also produces', 0.01, false],
  ])(
    'missing endorsements remove a pool only if it only endorses: it %s',
    async (_, share, isAhead) => {
      const reader = watch({ share, outages: miss(0.6, -60, 600, ['endorsement']) });
      const { conditions } = await reader.read(200);
      expect(conditions.PenaltyAhead !== null).toBe(isAhead);
      expect(conditions.LowRewards?.message).toEqual(wording('100'));
    },
  );

  test('an outage raises each condition once, and only the lost reward outlasts it', async () => {
    const reader = watch({ outages: miss(1, 2, 20) });
    await reader.follow(0, 60);
    expect(reader.changes.map((change) => change.replace(/^\d+ amber /, ''))).toEqual([
      'MissingDuties warning',
      'PenaltyAhead warning',
      'LowRewards warning',
      'MissingDuties over',
      'PenaltyAhead over',
    ]);
  });

  test('a sick network is not the pool’s fault, but a dead pool in it is', async () => {
    const pools = [
      { name: 'amber', share: 0.01 },
      { name: 'dead', share: 0.01, outages: miss(1, 0, 12) },
    ];
    const reader = watch({}, { pools, incidents: miss(0.4, 0, 12) });
    const { duties } = await reader.follow(0, 12);
    expect(duties).toContainEqual(expect.objectContaining({ kind: 'chunk', chainWide: true }));
    expect(reader.changes.filter((change) => change.includes('amber'))).toEqual([
      expect.stringContaining('ChainDegraded warning'),
    ]);
    expect(reader.changes).toContainEqual(expect.stringContaining('dead MissingDuties'));
  });

  test('without the thresholds, the penalty is unknown and the rest stands', async () => {
    const reader = watch({ outages: miss(0.5, -60, 600) });
    reader.limited = ['EXPERIMENTAL_protocol_config'];
    const { conditions } = await reader.read(0);
    expect(conditions).not.toHaveProperty('PenaltyAhead');
    expect(conditions.MissingDuties).not.toBeNull();
  });

  test.each([
    ['next_validators', ['seat']],
    ['_endorsements', ['duties']],
    ['epoch_length', ['penalty', 'rewards']],
  ])('a response without %s leaves only %j unknown', async (field, unknown) => {
    const chain = createNearChain({ pools: [{ name: 'amber', share: 0 }] });
    const respond: typeof chain.respond = (...args) => ({
      status: 200,
      text: chain.respond(...args).text.replaceAll(field, 'other'),
    });
    const { checks } = await new HealthReader(nearMonitor, { ...chain, respond }).read(0);
    expect(listUnknownChecks(checks ?? {})).toEqual(unknown);
  });

  test('100 pools need three requests', async () => {
    const chain = createNearChain({ pools: [] });
    const validators = Array.from({ length: 100 }, (_, index) => ({
      id: `pool-${index}`,
      chain: { kind: 'near', chainId: 'mainnet', accountId: `validator-${index}.poolv1.near` },
    }));
    const reader = new HealthReader(nearMonitor, { ...chain, validators });
    await reader.read(0);
    expect(reader.calls).toHaveLength(3);
    expect(reader.changes).toEqual([]);
  });
});

describe('the seat', () => {
  test('a kick-out is announced an epoch ahead, and its reason is remembered', async () => {
    const reader = watch({ outages: [{ ...during(0, hours(3)), share: 1, kinds: ['chunk'] }] });
    const leaving = await reader.read(epochStart(1) + 12);
    expect(leaving.gauges.inNextSet).toBe(0);
    expect(leaving.conditions.LeavingSet?.message).toEqual(wording('59', 'NotEnoughChunks'));
    const out = await reader.read(epochStart(2) + 1);
    expect(out).toMatchObject({ status: 'pending', conditions: { LeavingSet: null } });
    expect(out.conditions.NotInSet?.message).toEqual(wording('NotEnoughChunks'));
    const back = await reader.read(epochStart(3) + 1);
    expect(back).toMatchObject({ status: 'active', conditions: { NotInSet: null } });
  });

  test.each<[string, unknown, string[]]>([
    ['Unstaked', null, ['Unstaked']],
    [
      'NotEnoughStake',
      { stake_u128: `9${'0'.repeat(27)}`, threshold_u128: `11${'0'.repeat(27)}` },
      ['NotEnoughStake', '9000', '11000'],
    ],
    [
      'ProtocolVersionTooOld',
      { version: 84, network_version: 85 },
      ['ProtocolVersionTooOld', '84', '85'],
    ],
    ['New\nReason', { unknown: 1 }, []],
  ])('the reason %j is shown with its figures', (reason, details, data) => {
    const text = formatKickout({ account: 'amber.near', reason, details });
    for (const value of data) expect(text).toContain(value);
    expect(text).not.toContain('\n');
    expect(text).toMatchSnapshot();
  });
});

describe('finding a pool', () => {
  const pools = ['amber', 'amber-two', 'beryl'].map((name) => ({ name, share: 0 }));
  const reader = watch({}, { pools });
  const find = (query: string) => nearMonitor.findValidator(reader.connect(0), query);

  test.each([
    ['amber.poolv1.near', 'amber'],
    [' @Amber ', 'amber'],
    ['r-tw', 'amber-two'],
  ])('%j is %s', async (query, name) => {
    const chain = { kind: 'near', chainId: 'mainnet', accountId: `${name}.poolv1.near` };
    expect(await find(query)).toEqual({ chain, name });
  });

  test.each([
    ['amb', ['amber.poolv1.near', 'amber-two.poolv1.near']],
    ['berryl.poolv1.near', ['beryl.poolv1.near']],
    ['', []],
  ])('%j is refused', async (query, data) => {
    await expect(find(query)).rejects.toMatchObject({
      code: 'InputInvalid',
      message: wording(...data),
    });
  });

  test('a 404 is another chain, and a 429 is an error', async () => {
    const findAt = (status: number) =>
      nearMonitor.findValidator(
        { ...reader.connect(0), request: async () => ({ status, text: '' }) },
        'amber',
      );
    expect(await findAt(404)).toBeNull();
    await expect(findAt(429)).rejects.toThrow('429');
  });
});
