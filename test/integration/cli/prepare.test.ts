import { describe, expect, test } from 'vitest';
import { stringify } from 'yaml';
import type { Admin } from '../../../cli/operations/nodes/admin.ts';
import type { Output } from '../../../cli/io/output.ts';
import { createRollActions } from '../../../cli/commands/upgrade/actions.ts';
import { toMonitored } from '../../../core/config/monitored.ts';
import {
  alive,
  applyAttested,
  arbiter,
  baton,
  batonText,
  createTestContext,
  enrolled,
  expectError,
  file,
  hub,
  leases,
  printedJson,
  records,
  seal,
  started,
  text,
  useCli,
  writeValidators,
} from '../../support/cli/cli-harness.ts';
import { amber, birch, hubKey, makeConfig, makeKeyFromSeed, yaml } from '../../support/core.ts';
import { expectFailure, linesWith } from '../../support/cli/messages.ts';

/** The Prepare stage in the commands: a validator with nodes, but without a key or a lease. */

useCli();

const [hubEntry] = (yaml() as { validators: [Record<string, unknown>] }).validators;
const hubWithoutNodes = { id: hub, chain: hubEntry['chain'], vantages: hubEntry['vantages'] };
const otherEntry = {
  ...hubEntry,
  id: 'other',
  chain: { kind: 'cometbft', chainId: 'hub', publicKey: `${'B'.repeat(42)}A=` },
};
const kmsKey = 'arn:aws:kms:us-east-1:123456789012:key/0a1b2c3d-0000-4000-8000-0123456789ab';

const writeFile = (...validators: readonly object[]): string =>
  file('validators.yaml', stringify({ version: 1, validators }));
const prepare = (path: string = writeValidators()): Promise<number> =>
  baton('apply', path, '--prepare', '--yes');

const expectNotEnrolled = async (): Promise<void> => {
  expect(await records().readFleet()).toEqual([]);
  expect(await records().readConfig(hub)).toBeUndefined();
  expect(await leases().read(hub)).toBeUndefined();
  expect(await arbiter().read(hub)).toBeUndefined();
};

describe('apply --prepare', () => {
  test('stores the nodes of a watched validator, and Watch still reads none', async () => {
    await baton('apply', writeFile(hubWithoutNodes), '--yes');
    const path = writeValidators();
    await batonText('plan', path, '--prepare');
    const plan = /next: baton apply \S+ --prepare --plan (\w+)/.exec(text)?.[1] ?? '';
    await baton('apply', path, '--yes', '--plan', plan);
    expectError({ code: 'PlanChanged' });
    expect(await baton('apply', path, '--prepare', '--yes', '--plan', plan)).toBe(0);
    expect(printedJson).toEqual({
      changes: [],
      monitored: [{ validator: hub, kind: 'prepare', prepared: true }],
      applied: true,
    });
    await expectNotEnrolled();
    expect(await records().monitored.list()).toEqual([hub]);
    expect((await records().monitored.read(hub))?.config).toEqual(toMonitored(makeConfig()));
    expect(await records().monitored.readPrepared(hub)).toEqual(makeConfig());
    await prepare();
    expect(printedJson).toMatchObject({ applied: false, monitored: [{ kind: 'unchanged' }] });
  });

  test('enrols nobody, even with a sealed key and a statement', async () => {
    const path = writeValidators();
    await seal(hubKey.file, '--file', path);
    expect(await baton('apply', path, '--prepare', '--yes', '--attest', 'x'.repeat(30))).toBe(0);
    await expectNotEnrolled();
    expect(await records().monitored.list()).toEqual([hub]);
  });

  test.each([{ custody: 'gate' }, { custody: 'gate', kmsKey }])('covers %j', async (custody) => {
    expect(await prepare(writeValidators(custody))).toBe(0);
    await expectNotEnrolled();
    expect(await records().monitored.readPrepared(hub)).toEqual(makeConfig(custody));
  });

  test('changes an enrolled validator of the same file as usual', async () => {
    await enrolled();
    expect(await prepare(writeFile({ ...hubEntry, health: { mute: [] } }, otherEntry)), text).toBe(
      0,
    );
    expect(printedJson).toMatchObject({
      changes: [{ validator: hub, kind: 'change' }],
      monitored: [{ validator: 'other', kind: 'prepare' }],
    });
    expect(await records().readFleet()).toEqual([hub]);
  });

  test('records that it shares a machine, so that a fence spares it', async () => {
    await prepare(writeFile(otherEntry));
    await enrolled();
    expect(await records().machines.readNeighbours(hub)).toEqual(['other']);
  });

  test('refuses a validator whose enrolment was interrupted', async () => {
    await records().writeConfig(makeConfig());
    await prepare();
    expectError({ code: 'AlreadyEnrolled', field: '--prepare' });
  });
});

describe('a plain apply', () => {
  test('updates a prepared validator that has no key, and says that it stays prepared', async () => {
    await prepare();
    const change = { health: { mute: ['NotInSet'] } };
    expect(await batonText('apply', writeValidators(change), '--yes')).toBe(0);
    expect(text).toMatchSnapshot();
    expect(await records().monitored.readPrepared(hub)).toEqual(makeConfig(change));
    await expectNotEnrolled();
  });

  test('enrols it once its key is sealed, with the statement', async () => {
    const path = writeValidators();
    await prepare(path);
    expect(await seal(hubKey.file)).toBe(0);
    await baton('plan', path);
    expect(printedJson).toMatchObject({ changes: [{ kind: 'enrol' }] });
    await baton('apply', path, '--yes');
    expectError({ field: '--attest' });
    expect(await applyAttested(path)).toBe(0);
    expect(await leases().read(hub)).toMatchObject({ term: 1 });
    expect(await records().monitored.list()).toEqual([]);
    expect(await records().monitored.readPrepared(hub)).toBeUndefined();
  });

  test('mentions --prepare for a validator that has no key and was never prepared', async () => {
    const fix = expect.stringContaining('--prepare') as string;
    await baton('apply', writeValidators(), '--yes');
    expectError({ field: '--attest', fix });
    await applyAttested(writeValidators());
    expectError({ code: 'KeyMissing', fix });
  });

  test('takes it back to Watch when the file drops its nodes', async () => {
    await prepare();
    expect(await baton('apply', writeFile(hubWithoutNodes), '--yes')).toBe(0);
    expect(printedJson['monitored']).toEqual([{ validator: hub, kind: 'unprepare' }]);
    expect(await records().monitored.readPrepared(hub)).toBeUndefined();
    expect(await records().monitored.list()).toEqual([hub]);
  });
});

test('status, fence-test, seal and retire know it', async () => {
  await prepare();
  await batonText('status', hub);
  expect(text.split('\n')[0]).toMatchSnapshot();
  expect(text).toContain('baton fence-test hub-1');
  await baton('status');
  expect(printedJson['monitored']).toMatchObject([
    { prepared: { nodes: [{ name: 'amber' }, { name: 'birch' }], fences: { ok: false } } },
  ]);
  await baton('fence-test');
  expect(printedJson).toMatchObject({ validators: [{ validator: hub }] });
  await batonText(
    'seal',
    hub,
    '--key-file',
    file('key', makeKeyFromSeed(Buffer.alloc(32, 9)).file),
  );
  expect(linesWith(text, /^! .*baton apply/)).toMatchSnapshot();
  await batonText('retire', hub, '--yes');
  expect(text).toMatchSnapshot();
  expect(await records().monitored.list()).toEqual([]);
});

test('adopt-table warns that it may have been enrolled after the backup', async () => {
  await prepare();
  await batonText('adopt-table', writeValidators(), '--yes');
  expect(linesWith(text, 'baton apply')).toMatchSnapshot();
});

test('commands that need a lease name the next command, and start nothing', async () => {
  await prepare();
  for (const args of [
    ['failover', hub],
    ['switchover', hub],
    ['history', hub],
    ['readmit', hub, 'amber'],
    ['retire', hub, '--stop', '--yes'],
    ['upgrade', hub, '--client-path', '/usr/bin/gaiad'],
    ['export-key', hub, '--to', kmsKey],
  ]) {
    expect(await baton(...args), args.join(' ')).toBe(2);
    expectError({ reason: 'NotEnrolled', fix: expect.stringContaining('baton seal') as string });
  }
  expect(started).toEqual([]);
});

test('an upgrade needs only live guards, and finds no holder to move from', async () => {
  await prepare();
  const admin = createTestContext({ progress: () => undefined } as unknown as Output) as Admin;
  const options = { client: undefined, waitMs: 0, isPrepared: true };
  const { requireHealthy } = createRollActions(admin, makeConfig(), options);
  await expectFailure(() => requireHealthy('before'), 'UpgradeStopped');
  alive([amber, birch]);
  expect(await requireHealthy('before')).toBeUndefined();
});
