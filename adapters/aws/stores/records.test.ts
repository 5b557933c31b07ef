import { describe, expect, test } from 'vitest';
import { hashJson } from '../../../core/canonical.ts';
import type { PlannedMove } from '../../../core/failover/requests/planned-move.ts';
import { validatorId } from '../../../core/safety/ids.ts';
import {
  alex,
  amber,
  birch,
  makeConfig,
  makeReport,
  run,
  t,
  v,
} from '../../../test/support/core.ts';
import { someSignal } from '../../../test/support/chains/wire.ts';
import { conditionFailed, recordsWith } from '../../../test/support/aws/dynamo-wire.ts';
import { wording } from '../../../test/support/message-matchers.ts';
import { toItem } from './items.ts';
import type { Records } from './records.ts';
import type { WatchRecord } from './watch-records.ts';

const nonce = '0123456789abcdef'.repeat(2);
const vault = {
  box: 'Ym94',
  dataKey: 'a2V5',
  publicKey: 'cHVi',
  watermark: { kind: 'slot', slot: 4 },
} as const;
const pause = { by: alex, reason: 'Upgrade.', atMs: 1 };
const planned: PlannedMove = {
  execution: run('one'),
  to: birch,
  notBeforeMs: 1,
  notAfterMs: 2,
  by: alex,
  reason: 'Upgrade.',
};
const watch: WatchRecord = {
  samples: [{ observations: { a: 'signing', b: 'failing', c: 'halted', d: 'unobservable' } }],
  state: 'suspect',
  episode: 'e1',
  paged: false,
};
const lost = new Error('socket hang up');

const holding = (item: Record<string, unknown>): Records =>
  recordsWith(() => ({ Item: toItem(item) })).records;

/** Each item that is read: its key, a valid value, and the function that reads it. */
type Read = [
  string,
  Record<string, unknown>,
  (records: Records, signal?: AbortSignal) => Promise<unknown>,
  unknown?,
];
const reads: Read[] = [
  [`node#hub-1#${amber}`, makeReport(), (records, signal) => records.readReport(v, amber, signal)],
  [
    'config#hub-1',
    { config: makeConfig(), hash: hashJson(makeConfig()) },
    (records, signal) => records.readConfig(v, signal),
  ],
  [
    'fleet',
    { validators: ['hub-1', 'hub-2'] },
    (records, signal) => records.readFleet(signal),
    ['hub-1', 'hub-2'],
  ],
  ['pause#hub-1', pause, (records, signal) => records.readPause(v, signal)],
  ['planned#hub-1', planned, (records, signal) => records.readPlanned(v, signal)],
  ['vault#hub-1', vault, (records, signal) => records.readVault(v, signal)],
  [
    'vault#hub-1',
    { box: 'Ym94', dataKey: 'a2V5' },
    (records, signal) => records.readVault(v, signal),
  ],
  ['fence#hub-1#2', { nonce }, (records, signal) => records.readFenceIntent(v, t(2), signal)],
  [
    'fence#hub-1#2',
    { nonce, commandId: 'c-1' },
    (records, signal) => records.readFenceIntent(v, t(2), signal),
  ],
  ['watch#hub-1#home', watch, (records, signal) => records.readWatch(v, 'home', signal)],
  [
    'history#hub-1',
    { failovers: [{ execution: 'x', atMs: 1 }] },
    (records, signal) => records.readHistory(v, signal),
    [{ execution: 'x', atMs: 1 }],
  ],
];

describe('reads', () => {
  test.each(reads)(
    '%s is one item under its own key, and the read is abortable',
    async (pk, stored, read, expected = stored) => {
      const { sent, records } = recordsWith(() => ({ Item: toItem({ pk, ...stored }) }));
      const signal = someSignal();
      expect(await read(records, signal)).toEqual(expected);
      expect(sent).toEqual([
        {
          action: 'GetItem',
          input: { TableName: 'baton', Key: { pk: { S: pk } }, ConsistentRead: true },
          signal,
        },
      ]);
    },
  );
  test('the shard key is read from a configuration, whatever else it contains', async () => {
    const vantages = [{ name: 'one', url: 'http://a.example:1' }];
    const config = {
      chain: { kind: 'cometbft', chainId: 'x' },
      vantages,
      timing: { probeMs: 2_000, pollMs: 'broken' },
      nodes: 'broken',
    };
    const { records } = recordsWith(() => ({
      Item: toItem({ pk: 'config#hub-1', config, hash: 'of something else' }),
    }));
    expect(await records.readShardKey(v)).toEqual({
      asks: '["cometbft","[\\"one\\",\\"http://a.example:1\\"]"]',
      probeMs: 2_000,
    });
    expect(await recordsWith(() => ({})).records.readShardKey(v)).toBeUndefined();
    const broken = toItem({ pk: 'config#hub-1', config: { ...config, timing: { probeMs: 0 } } });
    await expect(
      recordsWith(() => ({ Item: broken })).records.readShardKey(v),
    ).rejects.toMatchObject({
      code: 'LeaseInvalid',
    });
  });
  test('a missing item is undefined, and a missing list is empty', async () => {
    const { records } = recordsWith(() => ({}));
    expect(await records.readConfig(v)).toBeUndefined();
    expect(await records.readFleet()).toEqual([]);
    expect(await records.readHistory(v)).toEqual([]);
  });
  const readIntent: Read[2] = (records) => records.readFenceIntent(v, t(2));
  const readWatch: Read[2] = (records) => records.readWatch(v, 'home');
  const readWatcher: Read[2] = (records) => records.readWatcher('home');
  test.each<[string, Record<string, unknown>, string, Read[2]]>([
    [
      'a validator in the fleet that is none',
      { validators: ['Hub 1'] },
      'validators.0',
      (records) => records.readFleet(),
    ],
    [
      'more than 10000 validators',
      { validators: Array.from({ length: 10_001 }, (_, n) => `v-${n}`) },
      'validators',
      (records) => records.readFleet(),
    ],
    ['a pause by nobody', { reason: 'Upgrade.', atMs: 1 }, 'by', (records) => records.readPause(v)],
    ['a vault without its data key', { box: 'Ym94' }, 'dataKey', (records) => records.readVault(v)],
    ['a nonce cut short', { nonce: nonce.slice(1) }, 'nonce', readIntent],
    ['a nonce too long', { nonce: `${nonce}0` }, 'nonce', readIntent],
    ['a nonce before other text', { nonce: `x${nonce}` }, 'nonce', readIntent],
    ['a nonce in capitals', { nonce: nonce.toUpperCase() }, 'nonce', readIntent],
    ['a command id too long', { nonce, commandId: 'c'.repeat(65) }, 'commandId', readIntent],
    ['a state that does not exist', { ...watch, state: 'fine' }, 'state', readWatch],
    [
      'an observation that does not exist',
      { ...watch, samples: [{ observations: { a: 'ok' } }] },
      'samples.0.observations.a',
      readWatch,
    ],
    [
      'more than 40 samples',
      { ...watch, samples: Array.from({ length: 41 }, () => ({ observations: {} })) },
      'samples',
      readWatch,
    ],
    ['an episode too long', { ...watch, episode: 'e'.repeat(41) }, 'episode', readWatch],
    ['a watcher without rounds', { owner: 'first', generation: 2 }, 'round', readWatcher],
    ['half a round', { owner: 'first', generation: 2, round: 0.5 }, 'round', readWatcher],
    [
      'a failover without its time',
      { failovers: [{ execution: 'x' }] },
      'failovers.0.atMs',
      (records) => records.readHistory(v),
    ],
    [
      'more than 20 failovers',
      { failovers: Array.from({ length: 21 }, (_, atMs) => ({ execution: `x-${atMs}`, atMs })) },
      'failovers',
      (records) => records.readHistory(v),
    ],
  ])('%s is not trusted', async (_, stored, field, read) => {
    await expect(read(holding(stored))).rejects.toMatchObject({
      code: 'LeaseInvalid',
      message: expect.stringContaining(field) as string,
    });
  });
  test.each([
    ['another node', { node: birch }, 'node', amber],
    ['another validator', { validator: validatorId.parse('hub-2') }, 'validator', 'hub-1'],
  ])('a report of %s is not trusted', async (_, other, field, expected) => {
    await expect(holding(makeReport(other)).readReport(v, amber)).rejects.toMatchObject({
      message: wording('node#hub-1#', amber, field, expected),
    });
  });
});

describe('the configuration', () => {
  const config = makeConfig();
  const { custody: _, ...older } = config;

  test('of an older version is verified against the hash of its stored fields, then filled with defaults', async () => {
    expect(await holding({ config: older, hash: hashJson(older) }).readConfig(v)).toEqual({
      config,
      hash: hashJson(older),
    });
  });
  test.each<[string, Record<string, unknown>, string[]]>([
    ['with the hash of another', { config: older, hash: hashJson(config) }, []],
    [
      'of another validator',
      { config: { ...config, id: 'hub-2' }, hash: hashJson({ ...config, id: 'hub-2' }) },
      ['hub-2'],
    ],
    ['without a hash', { config }, []],
    ['that is no object', { config: 'c', hash: hashJson('c') }, []],
    [
      'with a wrong field',
      { config: { ...config, nodes: [] }, hash: hashJson({ ...config, nodes: [] }) },
      ['config.nodes'],
    ],
  ])('%s is not trusted', async (_, stored, data) => {
    await expect(holding(stored).readConfig(v)).rejects.toMatchObject({
      code: 'LeaseInvalid',
      message: wording('config#hub-1', ...data),
    });
  });
  test('whose read fails is not mistaken for a missing one', async () => {
    await expect(recordsWith(() => lost).records.readConfig(v)).rejects.toMatchObject({
      code: 'LeaseUnreachable',
    });
  });
});

describe('writes', () => {
  test.each<[string, (records: Records) => Promise<unknown>]>([
    ['write pause#hub-1', (records) => records.pause(v, pause)],
    ['delete pause#hub-1', (records) => records.resume(v)],
    ['take watcher#home', (records) => records.takeWatcher('home', { owner: 'first', plan: 'p1' })],
    ['keep watcher#home', (records) => records.keepWatcher('home', { owner: 'first', atMs: 7 })],
    [`write node#hub-1#${amber}`, (records) => records.writeReport(makeReport())],
  ])('no response to "%s" is reported', async (what, write) => {
    await expect(write(recordsWith(() => lost).records)).rejects.toMatchObject({
      code: 'LeaseUnreachable',
      message: wording(what),
      cause: { message: 'socket hang up' },
    });
  });
  const [me, other] = ['a'.repeat(32), 'b'.repeat(32)];
  const next = makeReport({ writer: me, sequence: 8, after: 7 });
  test('a refusal returns the stored report, and an identical one may come from a copy of the guard', async () => {
    const over = { me, base: { writer: me, sequence: 7 } };
    const stored = [
      makeReport({ writer: other, sequence: 9 }),
      next,
      { ...next, rival: other },
      { ...next, height: 3 },
    ];
    const { records } = recordsWith((_, index) => conditionFailed(stored[index] ?? {}));
    expect(await records.writeReport(next, over)).toEqual({ outcome: 'refused', found: stored[0] });
    expect(await records.writeReport(next, over)).toEqual({ outcome: 'unknown' });
    expect(await records.writeReport(next, over)).toEqual({ outcome: 'unknown' });
    expect(await records.writeReport(next, over)).toEqual({ outcome: 'refused', found: stored[3] });
    await expect(records.writeReport(next, over)).rejects.toMatchObject({ code: 'LeaseInvalid' });
  });
});

describe('an intent to fence', () => {
  const intent = { nonce, commandId: 'c-1' };
  test('for a later command of the term has its own item, with the time', async () => {
    const { sent, records } = recordsWith(() => ({}));
    await records.writeFenceIntent(v, t(2), { ...intent, waitedMs: 12_000 }, undefined, 1);
    expect(sent[0]).toMatchObject({
      input: { Item: toItem({ ...intent, waitedMs: 12_000, pk: 'fence#hub-1#2#1' }) },
    });
    await records.readFenceIntent(v, t(2), undefined, 1);
    expect(sent[1]).toMatchObject({ input: { Key: toItem({ pk: 'fence#hub-1#2#1' }) } });
  });
  test('leaves its own intent unchanged if that has a command id', async () => {
    const { sent, records } = recordsWith(() => conditionFailed({ nonce, commandId: 'c-0' }));
    await records.writeFenceIntent(v, t(2), intent);
    expect(sent.length).toBe(1);
  });
  test.each([
    ['the intent of another', { nonce: 'b'.repeat(32) }],
    ['what is not shown', undefined],
  ])('that finds %s must not send a command', async (_, found) => {
    const { records } = recordsWith(() => conditionFailed(found));
    await expect(records.writeFenceIntent(v, t(2), intent)).rejects.toMatchObject({
      code: 'StaleTerm',
      message: wording('fence#hub-1#2'),
      fix: 'baton status hub-1',
    });
  });
});
