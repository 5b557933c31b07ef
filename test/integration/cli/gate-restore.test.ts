import { beforeEach, describe, expect, test } from 'vitest';
import { ArbiterStore } from '../../../adapters/aws/stores/arbiter.ts';
import { MemberStore } from '../../../adapters/aws/stores/members.ts';
import { TableCheck } from '../../../adapters/aws/stores/table.ts';
import { planRaise } from '../../../core/safety/arbiter.ts';
import type { NodeId } from '../../../core/safety/ids.ts';
import type { NodeReport } from '../../../core/safety/report.ts';
import { estimateWatermark } from '../../../core/safety/watermark.ts';
import { chainSignedBy } from '../../support/cli/admission-harness.ts';
import {
  baton,
  client,
  dynamo,
  enrolled,
  hub,
  batonText,
  records,
  set,
  text,
  printedJson,
  typed,
  useCli,
  expectError,
} from '../../support/cli/cli-harness.ts';
import { amber, attempt, birch, makeReport } from '../../support/core.ts';
import { linesWith } from '../../support/cli/messages.ts';

/** Commands for an active-active validator in a restored table. */

useCli();
beforeEach(() => {
  chainSignedBy();
});

const table = () => ({ client, table: 'baton' });
const readArbiter = () => new ArbiterStore(table()).read(hub);
const readTableId = async () => (await new TableCheck(table()).identity())?.id ?? '';
const upTo = (height: number) => estimateWatermark(height, { kind: 'consensus' });
const refused = { error: { code: 'TableReplaced', fix: 'baton adopt-table validators.yaml' } };

const report = async (node: NodeId, change: Partial<NodeReport> = {}, tableId?: string) => {
  const written = makeReport({
    node,
    signing: false,
    armedTerm: undefined,
    height: null,
    ...change,
  });
  await records().writeReport(written);
  await records().writeRest(written, { table: tableId ?? (await readTableId()), term: 0 });
};

const withMembers = async (): Promise<string> => {
  const path = await enrolled({ custody: 'gate' });
  for (const node of ['amber', 'birch']) expect(await baton('gate', 'add', 'hub-1', node)).toBe(0);
  for (const node of [amber, birch]) await report(node);
  return path;
};

/** The chain has advanced from 100 to 200 since the backup. */
const restore = async (): Promise<void> => {
  await dynamo.restore(await dynamo.backup(), 'baton');
  set({ head: 200 });
};

const restoredWith = async (...moved: NodeId[]): Promise<string> => {
  const path = await withMembers();
  await restore();
  for (const node of moved) await report(node);
  return path;
};

describe('before adoption', () => {
  test.each([
    ['add', 'hub-1', 'amber'],
    ['close', 'hub-1', '--yes'],
  ])('gate %s is refused, even when every node uses the table', async (...args) => {
    await restoredWith(amber, birch);
    expect(await baton('gate', ...args)).toBe(4);
    expect(printedJson).toMatchObject(refused);
    expect(await readArbiter()).toMatchObject({ phase: 'open', version: 1 });
    expect(await new MemberStore(table()).readAdmission(hub, amber)).toBe(undefined);
  });
  test('a member can still be removed', async () => {
    await restoredWith();
    expect(await baton('gate', 'remove', 'hub-1', 'birch')).toBe(0);
  });
});

describe('adopt-table', () => {
  test('adopts nothing while a node may use the previous table', async () => {
    const path = await restoredWith(amber);
    expect(await batonText('adopt-table', path, '--yes')).toBe(4);
    expect(linesWith(text, birch)).toMatchSnapshot();
    expect(text).toMatch(/birch.*baton adopt-table/);
    expect(await readArbiter()).toMatchObject({ watermark: upTo(102) });
    expect(await baton('gate', 'add', 'hub-1', 'amber')).toBe(4);
  });
  test('raises the arbiter above the head once, and each member is then added again', async () => {
    const path = await restoredWith(amber, birch);
    expect(await baton('adopt-table', path, '--yes')).toBe(0);
    expect(printedJson).toMatchObject({
      adopted: true,
      validators: [{ next: 'baton gate add hub-1 amber && baton gate add hub-1 birch' }],
    });
    expect(await readArbiter()).toMatchObject({ watermark: upTo(202), claimed: null });

    expect(await baton('gate', 'add', 'hub-1', 'amber')).toBe(0);
    const members = new MemberStore(table());
    expect(await members.readAdmission(hub, amber)).toEqual({ table: await readTableId() });
    expect(await members.read(hub, amber)).toMatchObject({ version: 2 });
    await batonText('gate', 'add', 'hub-1', 'amber');
    expect(text).toContain('already');

    set({ head: 300 });
    expect(await baton('adopt-table', path, '--yes')).toBe(0);
    expect(printedJson).toMatchObject({
      adopted: false,
      validators: [{ next: 'baton gate add hub-1 birch' }],
    });
    expect(await readArbiter()).toMatchObject({ watermark: upTo(202) });
  });
  test('raises the blocks and votes of every Ethereum key', async () => {
    const publicKeys = [`0x${'a'.repeat(96)}`, `0x${'b'.repeat(96)}`];
    const genesisValidatorsRoot = `0x${'0'.repeat(64)}`;
    const path = await enrolled({
      custody: 'gate',
      chain: { kind: 'ethereum', mode: 'signer', publicKeys, genesisValidatorsRoot },
    });
    await restore();
    for (const node of [amber, birch]) await report(node);
    expect(await baton('adopt-table', path, '--yes', '--chain-not-seen')).toBe(0);
    const store = new ArbiterStore(table());
    for (const key of publicKeys) {
      expect(await store.read(hub, undefined, `${key}block`)).toMatchObject({
        watermark: { slot: 202 },
      });
      expect(await store.read(hub, undefined, `${key}vote`)).toMatchObject({
        watermark: { source: 6, target: 7 },
      });
    }
  });
  test('counts a node that is ahead of the vantages', async () => {
    const path = await restoredWith(amber);
    await report(birch, { height: 202 });
    await baton('adopt-table', path, '--yes');
    expect(await readArbiter()).toMatchObject({ watermark: upTo(204) });
  });
  test('adopts nothing while the head is unknown', async () => {
    const path = await restoredWith(amber, birch);
    set({ head: null });
    await baton('adopt-table', path, '--yes');
    expectError({ code: 'WatermarkUnknown' });
    expect(await new TableCheck(table()).adoption()).toBe(undefined);
  });
  test('continues without a machine that an operator states is gone', async () => {
    const path = await restoredWith(amber);
    typed.word = birch;
    const gone = ['--without', 'birch', '--statement', 'birch was terminated with its disks'];
    expect(await baton('adopt-table', path, '--yes', ...gone)).toBe(0);
    expect(printedJson).toMatchObject({ validators: [{ next: 'baton gate add hub-1 amber' }] });
    expect(await baton('gate', 'add', 'hub-1', 'amber')).toBe(0);
  });
  test('is needed again in a copy of the adopted table', async () => {
    const path = await restoredWith(amber, birch);
    await baton('adopt-table', path, '--yes');
    await baton('gate', 'add', 'hub-1', 'amber');
    await restore();
    for (const node of [amber, birch]) await report(node);
    expect(await baton('gate', 'add', 'hub-1', 'amber')).toBe(4);
  });
  test('leaves a closed arbiter alone', async () => {
    const path = await withMembers();
    await baton('gate', 'close', 'hub-1', '--yes');
    await restore();
    expect(await baton('adopt-table', path, '--yes')).toBe(0);
    expect(await readArbiter()).toMatchObject({ phase: 'closed', watermark: upTo(102) });
  });
});

describe('a copy that DynamoDB does not mark as restored', () => {
  test('accepts no member while a node is known to use another table', async () => {
    await withMembers();
    await report(birch, {}, 'previous');
    expect(await baton('gate', 'add', 'hub-1', 'amber')).toBe(4);
    expect(printedJson).toMatchObject(refused);
  });
  test('must be adopted once a guard reports a void membership', async () => {
    const path = await withMembers();
    await report(amber, { distress: 'TableReplaced: this node signs nothing.' });
    expect(await baton('gate', 'add', 'hub-1', 'amber')).toBe(4);
    set({ head: 200 });
    expect(await baton('adopt-table', path, '--yes')).toBe(0);
    expect(await readArbiter()).toMatchObject({ watermark: upTo(202) });
    expect(await baton('gate', 'add', 'hub-1', 'amber')).toBe(0);
    expect(await new MemberStore(table()).read(hub, amber)).toMatchObject({ version: 2 });
  });
});

test('a raise is refused once the arbiter has changed, so it never lowers or reopens it', async () => {
  await withMembers();
  const store = new ArbiterStore(table());
  const plan = async (height: number) =>
    planRaise(await readArbiter(), { startingWatermark: upTo(height), attempt: attempt('adopt') })!;
  const stale = await plan(150);
  expect(await store.raise(await plan(200))).toMatchObject({ outcome: 'done' });
  expect(await store.raise(stale)).toMatchObject({ outcome: 'refused' });
  expect(await plan(150)).toBe(null);
  const late = await plan(300);
  await baton('gate', 'close', 'hub-1', '--yes');
  expect(await store.raise({ ...late, version: late.version + 1 })).toMatchObject({
    outcome: 'refused',
    found: { phase: 'closed', watermark: upTo(200) },
  });
});
