import { expect, test } from 'vitest';
import type { HttpRequest } from '../../../chains/shared/rpc/http.ts';
import type { ConditionType } from '../../../core/config/health.ts';
import { emptyHealthRecord } from '../../../core/health/record.ts';
import { summarizeHealth, type HealthSummary } from '../../../core/health/summary.ts';
import { epochSlot, MainnetNode } from '../../../test/support/chains/ethereum-mainnet.ts';
import { readThrough } from '../../../test/support/health-attempt.ts';
import { wording } from '../../../test/support/message-matchers.ts';
import type { ChainScript } from '../../../test/system/watch/ethereum-chain.ts';

const nothing = /^$/;

/** Two vantages of one chain, each of which refuses some paths. */
const setUp = (
  refused: { east: RegExp; west: RegExp },
  { mute = [], ...script }: Partial<ChainScript> & { mute?: ConditionType[] } = {},
) => {
  const node = new MainnetNode({ watched: [100], ...script });
  const config = { ...node.config, health: { mute } };
  /** The minutes in which each was asked. */
  const asked = { east: new Set<number>(), west: new Set<number>() };
  let record = emptyHealthRecord;
  let minute = 0;
  const connect =
    (name: 'east' | 'west'): HttpRequest =>
    async (url, ...rest) => {
      asked[name].add(minute);
      return refused[name].test(url.pathname)
        ? { status: 403, text: '' }
        : node.request(url, ...rest);
    };
  const vantages = { east: connect('east'), west: connect('west') };
  const readUntil = async (last: number, isInactive = false): Promise<HealthSummary> => {
    for (; minute <= last; minute += 1) {
      node.setSlot(epochSlot(0) + 5 * minute);
      record = await readThrough(config, { vantages, record, isInactive, nowMs: minute * 60_000 });
    }
    return summarizeHealth({ config, record }, last * 60_000);
  };
  return { refused, asked, readUntil };
};

test('a vantage that refuses a check is asked only twice an hour', async () => {
  const { asked, readUntil } = setUp({ east: /finality/, west: nothing });
  expect((await readUntil(31)).level).toBe('ok');
  expect([...asked.east]).toEqual([0, 30]);
});

test('two vantages that refuse different checks complete each other', async () => {
  const { readUntil } = setUp({ east: /finality/, west: /proposer/ });
  expect((await readUntil(2)).level).toBe('ok');
});

test('a check that no vantage can run is unknown at once, and a warning after 20 minutes', async () => {
  const { refused, asked, readUntil } = setUp({ east: /finality/, west: /finality/ });
  expect(await readUntil(0)).toMatchObject({ level: 'unknown', status: 'active' });
  expect((await readUntil(19)).conditions).toEqual([]);
  expect([...asked.west]).toEqual([0, 5, 10, 15]);
  expect((await readUntil(21)).conditions).toMatchObject([
    {
      type: 'HealthUnknown',
      severity: 'warning',
      message: wording('network', 'finality_checkpoints', '403'),
      action: wording('ChainDegraded'),
    },
  ]);
  refused.west = nothing;
  expect(await readUntil(25)).toMatchObject({ level: 'ok', conditions: [] });
});

test('a muted check asks no other vantage, and raises nothing', async () => {
  const { asked, readUntil } = setUp(
    { east: /finality/, west: nothing },
    { mute: ['ChainDegraded'] },
  );
  expect(await readUntil(21)).toMatchObject({ level: 'ok', conditions: [] });
  expect(asked.west.size).toBe(0);
});

test('no check still counts as passed once no vantage responds', async () => {
  const { refused, readUntil } = setUp({ east: nothing, west: /./ });
  await readUntil(0);
  refused.east = /./;
  const { level, checks } = await readUntil(1);
  expect(new Set([level, ...checks.map(({ result }) => result)])).toEqual(new Set(['unknown']));
});

test('a check that cannot run keeps its condition', async () => {
  const lives = new Map([[100, { slashedSlot: epochSlot(-1) }]]);
  const { refused, readUntil } = setUp({ east: nothing, west: /./ }, { lives });
  const { conditions } = await readUntil(0, true);
  refused.east = /validators/;
  expect(await readUntil(9, true)).toMatchObject({ level: 'critical', status: null, conditions });
});

test('an absence from the set is critical if its cause cannot be read', async () => {
  const { readUntil } = setUp({ east: /validators/, west: /./ });
  expect((await readUntil(5, true)).conditions).toMatchObject([
    { type: 'NotInSet', severity: 'critical' },
  ]);
});
