import { beforeEach, describe, expect, onTestFinished, test, vi } from 'vitest';
import { LeaseStore } from '../../../adapters/aws/stores/lease.ts';
import { MemberStore } from '../../../adapters/aws/stores/members.ts';
import { itemKeys, putItem } from '../../../adapters/aws/stores/items.ts';
import { TableCheck } from '../../../adapters/aws/stores/table.ts';
import { hashJson } from '../../../core/canonical.ts';
import { BatonError } from '../../../core/errors.ts';
import { appendProtocols } from '../../../core/guard/builds.ts';
import { digestSettings } from '../../../core/guard/settings-digest.ts';
import { nodeId, type NodeId } from '../../../core/safety/ids.ts';
import type { NodeReport } from '../../../core/safety/report.ts';
import { chainSignedBy, readLease, run } from '../../support/cli/admission-harness.ts';
import {
  arbiter,
  batonTable,
  batonText,
  enrolled,
  file,
  hub,
  members,
  printedJson,
  records,
  restoreTable,
  set,
  statement,
  text,
  useCli,
  writeValidators,
} from '../../support/cli/cli-harness.ts';
import {
  beacon,
  chainOf,
  fileForSet,
  publicKeyOf,
  root,
  useBeacon,
  writeKeystores,
} from '../../support/cli/key-set-harness.ts';
import { amber, birch, makeConfig, makeReport } from '../../support/core.ts';
import { VirtualClock } from '../../support/virtual-clock.ts';

/** Who may sign for an active-active validator, and what the commands around it make of that. */

useCli({ inMemory: true });
useBeacon();

const cedar = nodeId.parse('i-0cedaa0000000003');
const ids = { amber, birch, cedar };
const threeNodes = Object.entries(ids).map(([name, id]) => ({
  name,
  id,
  principal: `arn:aws:sts::123456789012:assumed-role/node/${id}`,
}));
const gate = { custody: 'gate', nodes: threeNodes };
const withoutCedar = { ...gate, nodes: threeNodes.slice(0, 2) };

let sequence = 0;
const report = (node: NodeId, fields: Partial<NodeReport> = {}) =>
  records().writeReport(makeReport({ node, sequence: (sequence += 1), ...fields }));
const addMembers = async (names = Object.keys(ids)) => {
  for (const name of names) expect(await run('gate', 'add', hub, name), text).toBe('ok');
};
const listStored = async () => (await records().readConfig(hub))?.config.nodes.map(({ id }) => id);

/** What `apply` of 0.6.0 did with a file that lacks cedar. */
const unlistCedar = async ({ keepsPrevious = true } = {}) => {
  const { config } = (await records().readConfig(hub)) ?? expect.fail();
  const next = { ...config, nodes: config.nodes.filter(({ id }) => id !== cedar) };
  await records().past.savePrevious(keepsPrevious ? config : next, next);
  await records().writeConfig(next, { over: hashJson(config) });
};

const denyScan = () => {
  const denied = new BatonError('LeaseUnreachable', 'denied', { reason: 'AccessDenied', fix: '' });
  const spy = vi.spyOn(MemberStore.prototype, 'readIndex').mockRejectedValue(denied);
  onTestFinished(() => spy.mockRestore());
};

describe('a member stays among the nodes', () => {
  beforeEach(async () => {
    await enrolled(withoutCedar);
    expect(await run('apply', writeValidators(gate), '--yes'), text).toBe('ok');
    await addMembers();
  });
  const replaced = threeNodes.with(2, { ...threeNodes[2], id: 'i-0cedaa0000000004' } as never);

  test.each([
    ['plan', () => ['plan', writeValidators(withoutCedar)], 'HolderUnknown'],
    ['apply', () => ['apply', writeValidators(withoutCedar), '--yes'], 'HolderUnknown'],
    ['undo', () => ['undo', hub, '--yes'], 'HolderUnknown'],
    [
      'another machine under its name',
      () => ['apply', writeValidators({ ...gate, nodes: replaced }), '--yes'],
      'HolderUnknown',
    ],
    [
      'node remove',
      () => ['node', 'remove', 'cedar', '--file', writeValidators(gate)],
      'StillInUse',
    ],
  ])('%s is refused', async (_, getCommand, code) => {
    expect(await run(...getCommand())).toBe(code);
    expect(text).toContain('baton gate remove hub-1 cedar');
    expect(await listStored()).toEqual([amber, birch, cedar]);
  });

  test('and may leave them once its membership has ended', async () => {
    expect(await run('gate', 'remove', hub, 'cedar'), text).toBe('ok');
    expect(await run('undo', hub, '--yes'), text).toBe('ok');
    expect(await listStored()).toEqual([amber, birch]);
  });

  test('for a role that may not scan, too', async () => {
    denyScan();
    expect(await run('plan', writeValidators(withoutCedar))).toBe('HolderUnknown');
  });

  test('if it is added just before the write that drops it', async () => {
    const before = (await members().read(hub, cedar)) ?? expect.fail();
    await run('gate', 'remove', hub, 'cedar');
    const past = Object.getPrototypeOf(records().past) as ReturnType<typeof records>['past'];
    vi.spyOn(past, 'savePrevious').mockImplementationOnce(async () => {
      await members().write({ ...before, version: 3 }, 2);
    });
    expect(await run('apply', writeValidators(withoutCedar), '--yes')).toBe('HolderUnknown');
    expect(await listStored()).toEqual([amber, birch, cedar]);
  });

  test('and a node that is dropped just before its membership is written does not become one', async () => {
    await run('gate', 'remove', hub, 'cedar');
    const write = vi.spyOn(MemberStore.prototype, 'write');
    write.mockImplementationOnce(async (...args) => {
      await unlistCedar();
      return members().write(...args);
    });
    onTestFinished(() => write.mockRestore());
    expect(await run('gate', 'add', hub, 'cedar')).toBe('PlanChanged');
    expect(await members().read(hub, cedar)).toMatchObject({ sealed: null });
  });
});

test('the candidate of a move stays among the nodes too', async () => {
  await enrolled({ nodes: threeNodes });
  const lease = { ...(await readLease()), phase: 'FENCING', term: 2, candidate: cedar };
  await putItem(
    batonTable(),
    itemKeys.lease(hub),
    { ...lease, sealed: undefined, evidence: undefined },
    null,
  );
  expect(await new LeaseStore(batonTable()).read(hub)).toMatchObject({ candidate: cedar });
  const path = writeValidators({ nodes: withoutCedar.nodes });
  expect(await run('apply', path, '--yes')).toBe('HolderUnknown');
  expect(await listStored()).toEqual([amber, birch, cedar]);
});

describe.each([
  ['whose name is still known', true, 'cedar'],
  ['whose name is forgotten', false, cedar],
])('a member that is missing from the nodes, and %s,', (_, keepsPrevious, name) => {
  const removeCommand = `baton gate remove hub-1 ${cedar}`;
  beforeEach(async () => {
    await enrolled(gate);
    await addMembers();
    for (const node of [amber, birch, cedar]) await report(node);
    await unlistCedar({ keepsPrevious });
  });

  test('is shown until it is removed', async () => {
    for (const command of [['status'], ['status', hub], ['gate', 'show', hub], ['doctor', hub]]) {
      await batonText(...command);
      expect(text, command.join(' ')).toContain(removeCommand);
    }
    await run('gate', 'show', hub);
    expect(printedJson).toMatchObject({ nodes: [{}, {}, { name, member: true, listed: false }] });
    expect(await run('gate', 'remove', hub, name, '--yes'), text).toBe('ok');
    expect(await members().read(hub, cedar)).toMatchObject({ sealed: null });
    await batonText('status', hub);
    expect(text).not.toContain(cedar);
  });

  test('blocks a change of its validator, except one that lists it again', async () => {
    expect(await run('apply', writeValidators(withoutCedar), '--yes'), text).toBe('ok');
    const policy = { approvers: ['role/approver'], maxLag: 7 };
    expect(await run('apply', writeValidators({ ...withoutCedar, policy }), '--yes')).toBe(
      'HolderUnknown',
    );
    expect(await run('apply', writeValidators(gate), '--yes'), text).toBe('ok');
  });

  test('keeps a restored table from being adopted, because it may use the previous one', async () => {
    chainSignedBy();
    await restoreTable();
    const table = (await new TableCheck(batonTable()).identity())?.id ?? '';
    for (const node of [amber, birch]) {
      const written = makeReport({ node, signing: false, sequence: (sequence += 1) });
      await records().writeReport(written);
      await records().writeRest(written, { table, term: 0 });
    }
    expect(await run('adopt-table', writeValidators(withoutCedar), '--yes')).toBe('exit 4');
    expect(text).toContain(cedar);
    expect(await run('gate', 'remove', hub, cedar, '--yes')).toBe('TableReplaced');
  });
});

describe('a key that has left an Ethereum set', () => {
  const key = publicKeyOf(2);
  const apply = (keys: number[], fields: object = gate, id: string = hub) =>
    run('apply', fileForSet(keys, fields, id), '--yes', '--attest', `${statement} ${key}`);
  const seal = async (keys: number[], ...more: string[]) =>
    run('seal', hub, ...(await writeKeystores(keys)), ...more);
  const exportKey = () => run('export-state', hub, '--format', 'eip3076', '--key', key);
  const readVoteLane = () => arbiter().read(hub, undefined, `${key}vote`);
  const reportKeys = (node: NodeId, keys: number[], signing = true) => {
    const settings = { ...gate, chain: chainOf(keys), onControlPlaneLoss: 'hold', keyId: '' };
    const build = appendProtocols('test', digestSettings(settings), { follows: true });
    return report(node, { signing, build });
  };
  beforeEach(async () => {
    await seal([1, 2], '--replace');
    expect(await apply([1, 2]), text).toBe('ok');
  });

  /** Only cedar is a member, and it is cut off, so that it keeps the key. */
  const leaveKeyWithCedar = async () => {
    await reportKeys(cedar, [1, 2], false);
    await addMembers(['cedar']);
    await reportKeys(cedar, [1, 2]);
    await apply([1]);
  };

  test('is not exported while an unlisted member has it', async () => {
    await leaveKeyWithCedar();
    await unlistCedar({ keepsPrevious: false });
    expect(await exportKey()).toBe('HolderSigns');
    expect(text).toContain(`baton gate remove hub-1 ${cedar}`);
    denyScan();
    expect(await exportKey()).toBe('LeaseUnreachable');
  });

  test('is exported with the last vote of a member that was removed a moment ago', async () => {
    await leaveKeyWithCedar();
    expect(await run('gate', 'remove', hub, 'cedar', '--yes'), text).toBe('ok');
    const last = { kind: 'eip3076', slot: 0, source: 40, target: 41 } as const;
    set({
      onSleep: async () => {
        const lane = { ...(await readVoteLane()), watermark: last };
        await putItem(batonTable(), itemKeys.arbiter(hub, `${key}vote`), lane, null);
        await reportKeys(cedar, [1], false);
      },
    });
    expect(await exportKey(), text).toBe('ok');
    expect(printedJson).toMatchObject({ watermark: { target: 41 } });
  });

  test.each([
    ['with its history', 103],
    ['without a history', null],
  ])('returns %s above what it has signed elsewhere', async (_, target) => {
    expect(await apply([1]), text).toBe('ok');
    const other = await arbiter().read(hub, undefined, `${publicKeyOf(1)}vote`);
    beacon.head = 100 * chainOf([]).slotsPerEpoch;
    beacon.justified = 99;
    set({ head: beacon.head });
    const history = {
      metadata: { interchange_format_version: '5', genesis_validators_root: root },
      data: [
        {
          pubkey: key,
          signed_blocks: [],
          signed_attestations: [{ source_epoch: '99', target_epoch: String(target) }],
        },
      ],
    };
    const state = target ? ['--state', file('history.json', JSON.stringify(history))] : [];
    expect(await seal([2], '--add', ...state), text).toBe('ok');
    expect(await apply([1, 2]), text).toBe('ok');
    expect(await readVoteLane()).toMatchObject({
      phase: 'open',
      watermark: { target: target ?? 101 },
    });
    expect(await arbiter().read(hub, undefined, `${publicKeyOf(1)}vote`)).toEqual(other);
  });

  test('stays usable where it is, if it cannot return from another validator', async () => {
    await seal([1], '--replace');
    expect(await apply([1]), text).toBe('ok');
    await run('seal', 'other', ...(await writeKeystores([2, 3])), '--replace');
    expect(await apply([2, 3], gate, 'other'), text).toBe('ok');
    await run('seal', 'other', ...(await writeKeystores([3])), '--replace');
    expect(await apply([3], gate, 'other'), text).toBe('ok');
    await seal([2], '--add');
    expect(await apply([1, 2])).toBe('ArbiterClosed');
    expect(text).not.toContain('gate close');
    expect(
      await arbiter().read(makeConfig({ id: 'other' }).id, undefined, `${key}vote`),
    ).toMatchObject({
      phase: 'open',
    });
  });
});

test('one of three new members is removed without a question before the first survey', async () => {
  await enrolled(gate);
  await addMembers();
  for (const node of Object.values(ids)) await report(node);
  expect(await run('gate', 'remove', hub, 'amber'), text).toBe('ok');
});

describe('with members that are dead', () => {
  /** The survey has seen the same report of each dead node for 25 minutes. */
  const start = async (dead: readonly NodeId[], fields: Partial<NodeReport> = {}) => {
    await enrolled(gate);
    await addMembers();
    const nowMs = new VirtualClock().epochMs();
    const nodes: Record<string, { sequence: number; seenMs: number; afterMs: number }> = {};
    for (const node of Object.values(ids)) {
      await report(node, node === amber ? {} : fields);
      const seenMs = nowMs - (dead.includes(node) ? 25 * 60_000 : 10_000);
      nodes[node] = { sequence, seenMs, afterMs: seenMs - 60_000 };
    }
    const note = { reports: { atMs: nowMs - 10_000, nodes }, heads: [], problems: [] };
    await records().journal.writeSurvey(new Map([[hub, note]]));
  };

  test('gate show has the lines of the status', async () => {
    await start([birch, cedar]);
    const listNodeLines = () => text.split('\n').filter((line) => /^ {2}\w+ \(i-/.test(line));
    await batonText('status', hub);
    const expected = listNodeLines();
    await batonText('gate', 'show', hub);
    expect([expected.length, listNodeLines()]).toEqual([3, expected]);
    await run('gate', 'show', hub);
    const silent = { member: true, guard: 'silent', signing: null };
    expect(printedJson).toMatchObject({ nodes: [{ signing: true }, silent, silent] });
  });

  test.each([
    ['the last live one', 'amber', [birch, cedar], {}, true],
    ['the last one that is synced', 'amber', [], { synced: false }, true],
    ['one of two live ones', 'amber', [cedar], {}, false],
    ['a dead one', 'birch', [birch, cedar], {}, false],
    ['one of three dead ones', 'amber', [amber, birch, cedar], {}, false],
  ] as const)('removing %s', async (_, name, dead, fields, asks) => {
    await start(dead, fields);
    expect(await run('gate', 'remove', hub, name)).toBe(asks ? 'ApprovalInvalid' : 'ok');
    expect((await members().read(hub, ids[name]))?.sealed !== null).toBe(asks);
    set({ onConfirm: async () => true });
    expect(await run('gate', 'remove', hub, name), text).toBe('ok');
    expect(await members().read(hub, ids[name])).toMatchObject({ sealed: null });
  });
});
