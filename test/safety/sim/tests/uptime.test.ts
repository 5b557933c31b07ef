import { describe, expect, test } from 'vitest';
import { catalogue, selectEvents } from '../../../../bench/uptime/catalogue.ts';
import { measure } from '../../../../bench/uptime/measure.ts';
import type { Measurement, Setup } from '../../../../bench/uptime/report.ts';

/** The most important events of bench/uptime. Their seconds are virtual. */

const run = async (id: string, setup: Setup): Promise<Measurement> => {
  const [event] = selectEvents(id);
  return (await measure(event!, setup, 1)).measurement;
};

const healthy = { recovered: true, reachedStep: true, needlessPowerOffs: 0, violations: [] };

test.each<[string, Setup]>([
  ['outage/dynamo-60s', 'auto'],
  ['holder/no-aws-30s', 'auto'],
  ['holder/guard-crash-reporting', 'auto'],
  ['holder/reset-expired-credentials', 'approve'],
  ['planned/CheckRelease/east-down', 'auto'],
  ['planned/TakeTerm/standby-lost', 'auto'],
  ['incident/move-to-stale-key', 'auto'],
])('%s in mode %s costs at most 10 s more than without Baton', async (id, mode) => {
  const plain = await run(id, 'plain');
  const baton = await run(id, mode);
  expect(baton).toMatchObject({ ...healthy, powerOffs: 0 });
  expect(baton.seconds).toBeLessThanOrEqual(plain.seconds + 10);
});

test.each(['failover/Fence/dynamo-down', 'failover/ReleaseKey/lambda-down'])(
  '%s ends with the standby signing, soon after the outage',
  async (id) => {
    const baton = await run(id, 'auto');
    expect(baton).toMatchObject(healthy);
    expect(baton.seconds).toBeGreaterThan(90);
    expect(baton.seconds).toBeLessThan(240);
  },
);

describe('the benchmark itself', () => {
  test.each([
    ['holder/guard-crash', 0],
    ['holder/reset-30s', 30],
    ['holder/lost', 1_800],
  ])('without Baton, %s costs about %i s', async (id, seconds) => {
    const plain = await run(id, 'plain');
    expect(plain.seconds).toBeGreaterThanOrEqual(seconds);
    expect(plain.seconds).toBeLessThanOrEqual(seconds + 5);
  });

  test('counts a power-off as needless only if the machine would have come back in time', async () => {
    expect(await run('holder/lost', 'auto')).toMatchObject({ powerOffs: 1, needlessPowerOffs: 0 });
    expect(await run('holder/freeze-20s', 'auto')).toMatchObject({ needlessPowerOffs: 1 });
  });

  test('gives each event its own id, and refuses an unknown one', () => {
    expect(new Set(catalogue.map(({ id }) => id)).size).toBe(catalogue.length);
    expect(() => selectEvents('holder/*,holder.lost')).toThrow('--only holder.lost: no event');
  });
});
