import { writeFileSync } from 'node:fs';
import { describe, expect, test, vi } from 'vitest';
import { stringify } from 'yaml';
import { MemberStore } from '../../../adapters/aws/stores/members.ts';
import { buildClaim } from '../../../core/safety/arbiter.ts';
import {
  baton,
  client,
  enrolled,
  hub,
  batonText,
  records,
  set,
  stopTable,
  printedJson,
  typed,
  useCli,
  arbiter,
  members,
  writeValidators,
  applyAttested,
  expectError,
} from '../../support/cli/cli-harness.ts';
import { amber, birch, makeReport, robin, t, yaml } from '../../support/core.ts';

/** Commands for an active-active validator. */

useCli();

const activeActive = (item: Record<string, unknown>): void => {
  item['custody'] = 'gate';
};
/** The head is 100, the margin 2. */
const floor = { kind: 'consensus', height: 102, round: 2_147_483_647, step: 3 };
const signedWatermark = { kind: 'consensus', height: 110, round: 0, step: 3 } as const;
const claimDuty = () =>
  arbiter().claim(
    buildClaim({
      validator: hub,
      node: amber,
      duty: signedWatermark,
      claimed: { content: 'a'.repeat(64), signature: 'QQ==', time: { seconds: '1', nanos: 0 } },
    }),
  );

describe('apply', () => {
  test('opens the arbiter above what may have been signed, with no members and no lease', async () => {
    const path = await enrolled(activeActive);
    expect(await arbiter().read(hub)).toMatchObject({
      phase: 'open',
      watermark: floor,
      claimed: null,
      version: 1,
    });
    expect(await baton('gate', 'show', 'hub-1')).toBe(0);
    expect(printedJson).toMatchObject({
      validator: 'hub-1',
      phase: 'open',
      watermark: floor,
      signer: null,
      nodes: [{ member: false }, { member: false }],
    });
    expect(await baton('apply', path, '--yes')).toBe(0);
    expect(printedJson).toMatchObject({ changes: [{ kind: 'unchanged' }], applied: false });
  });
  test('a change of its configuration leaves the arbiter alone', async () => {
    const path = await enrolled(activeActive);
    await claimDuty();
    writeFileSync(
      path,
      stringify(
        yaml((item) => {
          activeActive(item);
          item['policy'] = { approvers: ['role/approver'], maxLag: 7 };
        }),
      ),
    );
    expect(await baton('apply', path, '--yes')).toBe(0);
    expect(printedJson).toMatchObject({ changes: [{ kind: 'change' }], applied: true });
    expect(await arbiter().read(hub)).toMatchObject({ watermark: signedWatermark, version: 2 });
  });
  test.each([
    ['gate', undefined],
    [undefined, 'gate'],
  ])('custody %s never becomes %s', async (before, after) => {
    const withCustody = (custody: string | undefined) => (item: Record<string, unknown>) => {
      if (custody !== undefined) item['custody'] = custody;
    };
    await enrolled(withCustody(before));
    const path = writeValidators(withCustody(after), 'other.yaml');
    expect(await applyAttested(path)).toBe(4);
    expectError({ code: 'CustodyFixed', field: 'hub-1.custody' });
    expect((await records().readConfig(hub))?.config.custody).toBe(before ?? 'release');
  });
  test('custody stays fixed even if the configuration is gone and only the other custody’s item remains', async () => {
    await enrolled();
    const { DeleteItemCommand } = await import('@aws-sdk/client-dynamodb');
    await client.send(
      new DeleteItemCommand({ TableName: 'baton', Key: { pk: { S: 'config#hub-1' } } }),
    );
    const path = writeValidators(activeActive, 'other.yaml');
    expect(await applyAttested(path)).toBe(4);
    expectError({ code: 'CustodyFixed' });
    expect(await arbiter().read(hub)).toBe(undefined);
  });
});

describe('Ethereum', () => {
  const keys = [`0x${'a'.repeat(96)}`, `0x${'b'.repeat(96)}`];
  const beacon = (item: Record<string, unknown>): void => {
    item['custody'] = 'gate';
    item['chain'] = {
      kind: 'ethereum',
      mode: 'signer',
      publicKeys: keys,
      genesisValidatorsRoot: `0x${'0'.repeat(64)}`,
    };
  };
  test('each key has a lane for blocks and one for votes, and all are opened and closed together', async () => {
    const path = await enrolled(beacon);
    // The head is 100, the margin 2: slot 102 is in epoch 3.
    const combined = { kind: 'eip3076', slot: 102, source: 3, target: 4 };
    for (const key of keys) {
      expect(await arbiter().read(hub, undefined, `${key}block`)).toMatchObject({
        phase: 'open',
        watermark: { kind: 'slot', slot: 102 },
      });
      expect(await arbiter().read(hub, undefined, `${key}vote`)).toMatchObject({
        watermark: { kind: 'eip3076', slot: 0, source: 3, target: 4 },
      });
    }
    expect(await baton('gate', 'show', 'hub-1')).toBe(0);
    expect(printedJson).toMatchObject({
      phase: 'open',
      watermark: combined,
      signer: null,
      writes: 4,
    });
    expect(await baton('apply', path, '--yes')).toBe(0);
    expect(printedJson).toMatchObject({ changes: [{ kind: 'unchanged' }], applied: false });
    typed.word = 'hub-1';
    expect(await baton('gate', 'close', 'hub-1')).toBe(0);
    expect(printedJson).toEqual({ validator: 'hub-1', closed: true, watermark: combined });
    for (const key of keys) {
      expect(await arbiter().read(hub, undefined, `${key}vote`)).toMatchObject({ phase: 'closed' });
    }
  });
  test('an arbiter with missing lanes counts as missing, and apply opens the rest', async () => {
    const path = await enrolled(beacon);
    const { DeleteItemCommand } = await import('@aws-sdk/client-dynamodb');
    await client.send(
      new DeleteItemCommand({
        TableName: 'baton',
        Key: { pk: { S: `arbiter#hub-1#${keys[1] ?? ''}vote` } },
      }),
    );
    expect(await baton('gate', 'show', 'hub-1')).toBe(4);
    expectError({ code: 'ArbiterMissing' });
    expect(await applyAttested(path)).toBe(0);
    expect(await baton('gate', 'show', 'hub-1')).toBe(0);
  });
  test('keys that the client holds cannot use the arbiter', async () => {
    const path = writeValidators((item) => {
      beacon(item);
      (item['chain'] as Record<string, unknown>)['mode'] = 'keymanager';
    }, 'held.yaml');
    expect(await applyAttested(path)).toBe(2);
    expectError({ code: 'ConfigInvalid', field: 'hub-1.custody' });
  });
});

describe('members', () => {
  test('join and leave while the others run, each time with the next version', async () => {
    await enrolled(activeActive);
    expect(await baton('gate', 'add', 'hub-1', 'birch')).toBe(0);
    expect(printedJson).toEqual({ validator: 'hub-1', node: birch, member: true });
    expect(await members().read(hub, birch)).toMatchObject({
      version: 1,
      sealed: { node: birch, term: 1 },
      by: robin,
    });
    expect(await baton('gate', 'add', 'hub-1', birch)).toBe(0);
    expect((await members().read(hub, birch))?.version).toBe(1);
    expect(await baton('gate', 'remove', 'hub-1', 'birch')).toBe(0);
    expect(await members().read(hub, birch)).toMatchObject({ version: 2, sealed: null });
    expect(await baton('gate', 'remove', 'hub-1', 'birch')).toBe(0);
    expect(await baton('gate', 'add', 'hub-1', 'birch')).toBe(0);
    expect(await members().read(hub, birch)).toMatchObject({ version: 3, sealed: { term: 1 } });
  });
  test('are shown with what their guards report', async () => {
    await enrolled(activeActive);
    await baton('gate', 'add', 'hub-1', 'amber');
    await baton('gate', 'add', 'hub-1', 'birch');
    await claimDuty();
    await records().writeReport(makeReport({ node: amber, signing: true, synced: true }));
    await records().writeReport(
      makeReport({ node: birch, signing: false, synced: false, distress: 'ArbiterSilent: x' }),
    );
    expect(await baton('gate', 'show', 'hub-1')).toBe(0);
    expect(printedJson).toMatchObject({
      watermark: signedWatermark,
      signer: amber,
      writes: 2,
      nodes: [
        { id: amber, member: true, signing: true, distress: null },
        { id: birch, member: true, signing: false, distress: 'ArbiterSilent: x' },
      ],
    });
  });
  test('are not overwritten after a concurrent change', async () => {
    await enrolled(activeActive);
    const sealed = { node: birch, term: t(1), box: 'Ym94', dataKey: 'a2V5', grantToken: 'g' };
    vi.spyOn(MemberStore.prototype, 'read').mockImplementationOnce(async () => {
      await members().write(
        { validator: hub, node: birch, version: 1, sealed, by: 'kim', atMs: 1 },
        null,
      );
      return undefined;
    });
    expect(await baton('gate', 'add', 'hub-1', 'birch')).toBe(4);
    expectError({ code: 'StaleTerm' });
    expect(await members().read(hub, birch)).toMatchObject({ version: 1, by: 'kim' });
  });
  test.each([
    [['gate', 'add', 'hub-1', 'nobody'], 2, 'HolderUnknown'],
    [['gate', 'add', 'hub-1'], 2, 'HolderUnknown'],
    [['gate', 'open', 'hub-1'], 2, 'InputInvalid'],
    [['gate', 'show', 'hub-9'], 2, 'ValidatorUnknown'],
  ])('%j is refused with %i, %s', async (args, code, name) => {
    await enrolled(activeActive);
    expect(await baton(...args)).toBe(code);
    expectError({ code: name });
  });
  test('a validator of custody release has none', async () => {
    await enrolled();
    expect(await baton('gate', 'show', 'hub-1')).toBe(2);
    expectError({ code: 'InputInvalid', field: 'VALIDATOR' });
  });
});

describe('close', () => {
  test('prompts for the id, closes permanently, and prints the last duty', async () => {
    await enrolled(activeActive);
    await claimDuty();
    expect(await baton('gate', 'close', 'hub-1')).toBe(4);
    expect(printedJson).toEqual({ validator: 'hub-1', closed: false, watermark: null });
    typed.word = 'hub-1';
    expect(await baton('gate', 'close', 'hub-1')).toBe(0);
    expect(printedJson).toEqual({ validator: 'hub-1', closed: true, watermark: signedWatermark });
    expect(await baton('gate', 'close', 'hub-1', '--yes')).toBe(0);
    expect((await claimDuty()).outcome).toBe('refused');
    expect(await baton('gate', 'add', 'hub-1', 'birch')).toBe(4);
    expectError({ code: 'ArbiterClosed' });
  });
  test('reports an unknown outcome if the table does not respond', async () => {
    await enrolled(activeActive);
    set({});
    await stopTable();
    expect(await batonText('gate', 'close', 'hub-1', '--yes')).toBe(5);
  });
});
