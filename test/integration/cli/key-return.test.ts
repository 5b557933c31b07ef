import assert from 'node:assert/strict';
import { describe, expect, onTestFinished, test } from 'vitest';
import { createSilentOutput } from '../../../cli/operations/sandbox/enrol.ts';
import { removeNodes } from '../../../cli/commands/node/remove.ts';
import { explainsSignatures, precedesProof } from '../../../cli/operations/admission/own-signer.ts';
import type { KeyFiles } from '../../../core/guard/key-files.ts';
import type { NodeId } from '../../../core/safety/ids.ts';
import { isEnded } from '../../../core/safety/lease.ts';
import type { NodeReport } from '../../../core/safety/report.ts';
import type { Watermark } from '../../../core/safety/watermark.ts';
import {
  chainSignedBy,
  enrolKey,
  fileFor,
  powerOff,
  readLease,
  run,
  runGuard,
} from '../../support/cli/admission-harness.ts';
import { makeBeaconState, serveBeacon, slotsPerEpoch } from '../../support/chains/beacon.ts';
import {
  createTestContext,
  restoreTable,
  hub,
  records,
  set,
  text,
  typed,
  useCli,
} from '../../support/cli/cli-harness.ts';
import { alex, amber, birch, hubKey, makeConfig, makeReport, proof } from '../../support/core.ts';
import { chainRoot } from '../../support/chains/ethereum.ts';

/** A key that may sign outside Baton: on one of its nodes, or anywhere else. */

useCli({ inMemory: true });

const context = () => createTestContext(createSilentOutput(() => undefined));
const undo = (...more: string[]) => run('undo', 'hub-1', '--yes', ...more);
const stop = (...more: string[]) => run('retire', 'hub-1', '--stop', '--yes', ...more);
const adopt = (...more: string[]) => run('adopt-table', fileFor('hub-1'), '--yes', ...more);
const exportState = (...more: string[]) =>
  run('export-state', 'hub-1', '--format', 'tmkms', ...more);

const voteAt = (height: number): Watermark => ({ kind: 'consensus', height, round: 0, step: 3 });
const destroyed = 'The provider destroyed the machine and its disk on Monday.';

const observing = (node: NodeId, code = 'OwnKey') =>
  makeReport({ node, signing: false, armedTerm: undefined, distress: `${code}: see the node.` });

/** A guard that keeps reporting, and responds to a wake-up signal if it knows its last duty. */
const keepReporting = async (fields: Partial<NodeReport>, lastDuty?: Watermark) => {
  let sequence = 1_000;
  const cycle = async () => {
    sequence += 1;
    const report = makeReport({ ...fields, sequence });
    await records().writeReport(report);
    if (lastDuty && (await readLease())?.call) await records().writeLastDuty(report, lastDuty);
  };
  await cycle();
  set({ onSleep: cycle });
};

const writeInventory = (node: NodeId, inventory: KeyFiles['inventory'], more = {}) =>
  records().writeKeyFiles(
    { validator: hub, node },
    {
      handOver: 'none',
      inventory,
      unit: 'a.service',
      files: [],
      searched: [],
      isComplete: true,
      ...more,
    },
  );
const unknown = { state: 'unknown', cause: 'a script hides it', fix: 'Pass --home.' } as const;

const enrol = async (fields: object = {}) => {
  chainSignedBy();
  expect(await enrolKey('hub-1', hubKey, fields)).toBe('ok');
};

const leave = async () => {
  await enrol();
  await runGuard(hub, voteAt(104));
  expect(await stop()).toBe('ok');
  powerOff();
};

describe('a node with its own key', () => {
  test.each(['OwnKey', 'KeyUnknown', 'NotHandedOver'])('%s blocks an enrolment', async (code) => {
    await records().writeReport(observing(birch, code));
    expect(await enrolKey('hub-1')).toBe('StillInUse');
    expect(await readLease()).toBeUndefined();
  });

  test('an inventory blocks an enrolment until it finds no key', async () => {
    await writeInventory(amber, { state: 'own' });
    expect(await enrolKey('hub-1')).toBe('StillInUse');
    await writeInventory(amber, unknown);
    expect(await enrolKey('hub-1')).toBe('StillInUse');
    expect(text).toContain(unknown.cause);
    expect(text).toContain(unknown.fix);
    await writeInventory(amber, { state: 'none' });
    expect(await enrolKey('hub-1')).toBe('ok');
  });

  test.each([amber, birch])('on %s blocks an undo until its hand-over', async (node) => {
    await leave();
    await records().writeReport(observing(node));
    expect(await undo()).toBe('StillInUse');
    await records().writeReport(makeReport({ node, signing: false }));
    expect(await undo()).toBe('ok');
  });

  test('an unknown inventory blocks an undo only after the lease has ended', async () => {
    await enrol();
    await writeInventory(birch, unknown);
    await runGuard();
    await run('retire', 'hub-1', '--yes');
    expect([await undo(), await stop(), await undo()]).toEqual(['ok', 'ok', 'StillInUse']);
  });

  test('what it signed outside Baton blocks an undo until the chain has passed it', async () => {
    await leave();
    await writeInventory(amber, { state: 'none' }, { lastDuty: voteAt(90_000) });
    expect(await undo()).toBe('WatermarkUnknown');
    await writeInventory(amber, { state: 'none' }, { lastDuty: voteAt(50) });
    expect(await undo()).toBe('ok');
  });

  test('blocks a membership of another node', async () => {
    await enrol({ custody: 'gate' });
    await records().writeReport(observing(birch));
    expect(await run('gate', 'add', 'hub-1', 'amber')).toBe('StillInUse');
  });

  test('blocks an adoption, unless it is left out', async () => {
    await enrol();
    await records().writeReport(observing(birch));
    await restoreTable();
    expect(await adopt()).toBe('StillInUse');
    typed.word = birch;
    set({ onConfirm: async () => true });
    expect(await adopt('--without', 'birch', '--statement', destroyed)).toBe('ok');
  });

  test('leaves the configuration only when it is gone, and cannot come back', async () => {
    await enrol();
    const at = () => assert.fail('passed the checks');
    const admin = { ...context(), at, stack: { outputs: { InstallBucketName: 'bucket' } } };
    const remove = (gone: boolean) =>
      removeNodes(admin, ['birch'], { file: fileFor('hub-1'), gone });
    const nodes = makeConfig().nodes.filter(({ id }) => id !== birch);
    const drop = () => run('apply', fileFor('hub-1', hubKey, { nodes }), '--yes');
    await keepReporting(observing(birch));
    await expect(remove(true)).rejects.toMatchObject({ code: 'StillInUse' });
    expect(await drop()).toBe('StillInUse');
    powerOff();
    await expect(remove(false)).rejects.toMatchObject({ code: 'StillInUse' });
    await expect(remove(true)).rejects.toThrow('passed the checks');
    expect([await drop(), await undo()]).toEqual(['ok', 'StillInUse']);
  });

  test('keeps the key from another id until its machine is gone', async () => {
    await leave();
    await keepReporting(observing(amber));
    expect(await enrolKey('hub-2')).toBe('StillInUse');
    powerOff();
    expect(await enrolKey('hub-2')).toBe('ok');
  });

  test('a lost holder gives way to another id after a statement', async () => {
    await enrol();
    await records().writeReport(observing(amber));
    await run('retire', 'hub-1', '--yes');
    set({ caller: alex });
    expect([await stop('--attest', destroyed), await enrolKey('hub-2')]).toEqual(['ok', 'ok']);
  });
});

describe.each([
  ['undo', () => run('retire', 'hub-1', '--yes'), undo],
  ['adopt-table', restoreTable, adopt],
])('%s', (_, prepare, command) => {
  test.each<[string, string, Partial<NodeReport>, Watermark?]>([
    ['has signed the latest block', 'ok', {}, voteAt(201)],
    ['looks healthy, but signed long ago', 'HolderSigns', {}, voteAt(150)],
    ['is healthy under an older guard', 'ok', {}],
    ['is stopped', 'HolderSigns', { synced: false, height: null }],
    ['reports a fault', 'HolderSigns', { distress: 'ValidatorDown: it is inactive.' }],
    ['is far behind', 'HolderSigns', { height: 10 }],
  ])('with an open gate and a node that %s gives %s', async (_, expected, fields, lastDuty) => {
    await enrol();
    await prepare();
    set({ head: 200 });
    chainSignedBy(hubKey);
    await keepReporting({ height: 200, ...fields }, lastDuty);
    expect(await command()).toBe(expected);
  });

  test('needs the word of the operator if the chain cannot be read', async () => {
    await enrolKey('hub-1');
    await prepare();
    expect([await command(), await command('--chain-not-seen')]).toEqual(['ProbeFailed', 'ok']);
  });

  test('lets no option outweigh a signature', async () => {
    await enrol();
    await prepare();
    chainSignedBy(hubKey);
    expect(await command('--chain-not-seen')).toBe('HolderSigns');
  });
});

test('a starting watermark above the head explains no signature', async () => {
  await enrol();
  await run('retire', 'hub-1', '--yes');
  chainSignedBy(hubKey);
  await keepReporting({}, (await readLease())?.watermark);
  expect(await undo()).toBe('HolderSigns');
});

describe('a holder that is cut off from AWS', () => {
  test('is neither attested nor exported while it signs', async () => {
    await enrol();
    await records().writeReport(makeReport({ armed: false }));
    chainSignedBy(hubKey);
    expect(await stop()).toBe('HolderSigns');
    expect(text).not.toContain('--attest');
    set({ caller: alex });
    expect(await stop('--attest', `${destroyed} Chain not seen.`)).toBe('HolderSigns');
    expect(isEnded(await readLease())).toBe(false);
    expect(await exportState()).toBe('HolderSigns');
    chainSignedBy();
    expect([await stop('--attest', destroyed), await exportState()]).toEqual(['ok', 'ok']);
  });

  test('is not taken for silent if the chain cannot be read', async () => {
    await enrolKey('hub-1');
    await run('retire', 'hub-1', '--yes');
    set({ caller: alex });
    expect(await exportState('--chain-not-seen')).toBe('HolderSigns');
    expect(await stop('--attest', destroyed)).toBe('ProbeFailed');
    expect(await stop('--attest', `${destroyed} Chain not seen.`)).toBe('ok');
    expect(await exportState()).toBe('ok');
  });
});

test.each([
  [104, 'ok'],
  [105, 'HolderSigns'],
])('export-state after a stop at 104, with a signature at %i, gives %s', async (head, expected) => {
  await leave();
  set({ head });
  chainSignedBy(hubKey);
  expect(await exportState()).toBe(expected);
});

describe('an Ethereum key that voted in slot 41, in epoch 5', () => {
  const serveChain = async (mode: string) => {
    await enrol();
    const key = `0x${'a'.repeat(96)}`;
    const world = { ...makeBeaconState(), head: 46, electra: true, keys: new Map([[1, key]]) };
    const server = await serveBeacon({ ...world, live: true });
    onTestFinished(server.close);
    set({ head: 46 });
    const chain = {
      kind: 'ethereum',
      mode,
      publicKeys: [key],
      genesisValidatorsRoot: chainRoot,
      slotsPerEpoch,
    };
    return { ...makeConfig({ chain }), vantages: [{ name: 'one', url: server.url }] };
  };
  const votedIn = (target: number): Watermark => ({ kind: 'eip3076', slot: 0, source: 0, target });

  test.each([
    ['signer', votedIn(5), true],
    ['signer', votedIn(4), false],
    ['signer', undefined, false],
    ['keymanager', undefined, true],
  ])('in mode %s with the last duty %j signs through Baton: %s', async (mode, duty, expected) => {
    const config = await serveChain(mode);
    await keepReporting({ height: 46 }, duty);
    expect(await explainsSignatures(context(), config)).toBe(expected);
  });

  test.each([
    [2, true],
    [20, false],
  ])('voted before a proof that is %i slots old: %s', async (slots, expected) => {
    const config = await serveChain('keymanager');
    const atMs = context().clock.epochMs() - slots * 12_000;
    expect(await precedesProof(context(), config, { ...proof(), atMs })).toBe(expected);
  });
});
