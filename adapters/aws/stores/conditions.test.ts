import { beforeEach, describe, expect, test } from 'vitest';
import { hashJson } from '../../../core/canonical.ts';
import { MemoryTable } from '../../../test/support/memory-table.ts';
import { drainId } from '../../../test/support/batch.ts';
import {
  amber,
  birch,
  makeConfig,
  robin,
  run,
  t,
  v,
  withOneNode,
} from '../../../test/support/core.ts';
import { DrainRecords } from './drain-records.ts';
import { Incidents } from './incidents.ts';
import { KeyClaims } from './key-claims.ts';
import { MachineRecords } from './machine-records.ts';
import { MemberStore } from './members.ts';
import { MonitoredRecords } from './monitored-records.ts';
import { PastConfigs } from './past-configs.ts';
import { createRecords } from './records.ts';
import { Reservations } from './reservations.ts';
import { SentAlerts } from './sent-alerts.ts';

/** The stores on an in-memory table, which evaluates their conditions. */

const memory = new MemoryTable();
const table = memory.connect();
const records = createRecords(table);
const machines = new MachineRecords(table);
beforeEach(() => {
  memory.items.clear();
});

const id = 'a1'.repeat(16);
const configAt = (version: number) => (version === 1 ? makeConfig() : makeConfig(withOneNode));

/** Writes a version on top of the one before. Each writer stores different content. */
type Write = (version: number, writer: number) => Promise<boolean>;

test.each<[string, Write]>([
  [
    'config##drains',
    (version, writer) =>
      new DrainRecords(table).replace({
        version: version - 1,
        exclusions: [{ node: amber, drain: drainId, strictSinceMs: writer }],
        drains: [],
      }),
  ],
  [
    'watch##alert#jailed#home',
    (version, writer) => {
      const after = {
        severity: 'critical' as const,
        over: false,
        sentMs: null,
        claimedMs: 5,
        claimedBy: `a${writer}`,
        validators: [v],
        version,
      };
      const before = version === 1 ? undefined : { ...after, version: version - 1 };
      return new SentAlerts(table).write({ key: 'jailed', vantage: 'home' }, { before, after });
    },
  ],
  [
    `config##key#${hashJson('key')}`,
    (version, writer) =>
      new KeyClaims(table).replace(
        'key',
        { validator: v, attempt: `${version}-${writer}` },
        version === 1 ? undefined : { validator: v, attempt: '1-1' },
      ),
  ],
  [
    'fence##cut#rack',
    (version, atMs) =>
      machines.writeSharedPower('rack', {
        version,
        sender: run('one'),
        atMs,
        isAccepted: true,
        terms: [],
      }),
  ],
  [
    `member#hub-1#${amber}`,
    (version, atMs) =>
      new MemberStore(table).write(
        { validator: v, node: amber, version, sealed: null, by: robin, atMs },
        version === 1 ? null : version - 1,
      ),
  ],
  [
    `approvals##incident#${id}`,
    (version, writer) =>
      new Incidents(table).setRequestId(id, {
        from: version === 1 ? undefined : '11'.repeat(16),
        to: `${version}${writer}`.repeat(16),
      }),
  ],
  [
    'config#hub-1#monitored',
    (version, atMs) =>
      new MonitoredRecords(table).write(configAt(version), {
        over: version === 1 ? null : hashJson(configAt(1)),
        atMs,
      }),
  ],
])(
  'of two writers that read the same version of %s, only the first succeeds',
  async (pk, write) => {
    for (const version of [1, 2]) {
      expect(await write(version, 1)).toBe(true);
      const written = memory.copy();
      expect(await write(version, 2)).toBe(false);
      expect(memory.items).toEqual(written);
    }
    expect([...memory.items.keys()]).toEqual([pk]);
  },
);

test('concurrent updates of the drains are both kept', async () => {
  const drains = new DrainRecords(table);
  await Promise.all(
    [amber, birch].map((node) =>
      drains.update((record) => ({
        ...record,
        exclusions: [...record.exclusions, { node, drain: drainId }],
      })),
    ),
  );
  expect(await drains.readExcluded()).toEqual({ [amber]: 'draining', [birch]: 'draining' });
});

test('a power cut does not replace that of a later term', async () => {
  for (const term of [t(1), t(3), t(2)])
    await machines.writeCut(v, amber, { term, atMs: 5, failures: 0, isClosed: false });
  expect(await machines.readCut(v, amber)).toMatchObject({ term: 3 });
});

test('moves that saw the same free places reserve no more than those', async () => {
  const entry = { validator: v, reservation: { term: t(2), claim: run('one'), expiresAtMs: 5 } };
  const reserve = () => new Reservations(table).add(amber, entry, { count: 0, free: 2 });
  expect([await reserve(), await reserve(), await reserve()]).toEqual([true, true, false]);
});

describe('a retirement', () => {
  const past = new PastConfigs(table);
  const config = makeConfig();
  const retired = { config, by: robin, atMs: 5 };
  beforeEach(async () => {
    await records.writeConfig(config);
  });

  test('replaces only the expected configuration, and can be undone', async () => {
    expect(await past.retire(retired, 'another hash')).toBe(false);
    expect(await past.retire(retired, hashJson(config))).toBe(true);
    expect(await past.retirement(v)).toEqual(retired);
    expect(await past.restore({ ...retired, atMs: 4 })).toBe(false);
    expect(await past.restore(retired)).toBe(true);
    expect(await records.readConfig(v)).toMatchObject({ config });
  });
  test('is final once the key has gone elsewhere', async () => {
    await past.retire(retired, hashJson(config));
    expect(await past.markCarried(retired, 'hub-2')).toBe(true);
    expect(await past.markCarried(retired, 'hub-3')).toBe(false);
    expect(await past.restore(retired)).toBe(false);
    expect(await past.retirement(v)).toMatchObject({ carriedTo: 'hub-2' });
  });
});
