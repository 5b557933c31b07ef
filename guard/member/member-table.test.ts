import { existsSync, mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, test, vi } from 'vitest';
import { unreachable } from '../../adapters/aws/stores/items.ts';
import type { Member } from '../../core/guard/member.ts';
import type { MemberAdmission } from '../../core/safety/member-table.ts';
import type { TableFacts } from '../../core/safety/table-identity.ts';
import { monotonicMs } from '../../core/safety/time.ts';
import { timing } from '../../core/safety/timing.ts';
import { amber, t, v } from '../../test/support/core.ts';
import { never } from '../../test/support/deps.ts';
import { tempDirForTest } from '../../test/support/temp-dir.ts';
import { wording } from '../../test/support/message-matchers.ts';
import { MemberTable } from './member-table.ts';

const original: TableFacts = { id: 'original', restored: null };
const copy: TableFacts = { id: 'copy', restored: { from: null, atMs: 0 } };
const sealed = { node: amber, term: t(1), box: 'Ym94', dataKey: 'a2V5', grantToken: 'g' };
const replaced = { code: 'TableReplaced' };

/** One disk, and DynamoDB's responses. */
const createNode = () => {
  const stateDir = tempDirForTest('member-table-');
  const node = {
    stateDir,
    nowMs: 0,
    version: 1,
    table: original as TableFacts | null,
    admission: undefined as MemberAdmission | undefined,
    failure: null as string | null,
    identityCalls: 0,
    onReplaced: vi.fn(),
    start: (table: TableFacts | null): MemberTable => {
      node.table = table;
      return new MemberTable({
        stateDir,
        timing: timing.parse({}),
        clock: { monotonicMs: () => monotonicMs(node.nowMs) },
        readMember: async (): Promise<Member> => {
          if (node.failure !== null) throw unreachable('read', { name: node.failure });
          return { validator: v, node: amber, version: node.version, sealed, by: 'kim', atMs: 1 };
        },
        readAdmission: async () => node.admission,
        identity: async () => {
          node.identityCalls += 1;
          return node.table;
        },
        onReplaced: node.onReplaced,
      });
    },
  };
  return node;
};

describe('a membership', () => {
  test('of an earlier release stays valid in a table that was never restored', async () => {
    const node = createNode();
    writeFileSync(join(node.stateDir, 'table'), 'original\n');
    writeFileSync(join(node.stateDir, 'arbiter.json'), '{"":9}');
    const guard = node.start(original);
    for (const _ of [1, 2]) expect(await guard.read(never)).toMatchObject({ version: 1 });
    expect(guard.isCurrent()).toBe(true);
    expect(node.identityCalls).toBe(1);
    expect(existsSync(join(node.stateDir, 'arbiter.json'))).toBe(true);
  });
  test('is void in a restored table, even on a new disk, until it is admitted there', async () => {
    const node = createNode();
    const guard = node.start(copy);
    await expect(guard.read(never)).rejects.toMatchObject(replaced);
    node.admission = { table: 'an-earlier-copy' };
    await expect(guard.read(never)).rejects.toMatchObject(replaced);
    node.admission = { table: copy.id };
    expect(await guard.read(never)).toMatchObject({ version: 1 });
  });
  test.each<[string, (node: ReturnType<typeof createNode>) => unknown]>([
    ['this guard', (node) => node.start(copy).requireRecorded(copy.id, never)],
    ['an earlier release', (node) => writeFileSync(join(node.stateDir, 'table'), 'copy\n')],
    ['a broken file', (node) => writeFileSync(join(node.stateDir, 'member-table.json'), '{')],
  ])('stays void over restarts after %s recorded another table', async (_, record) => {
    const node = createNode();
    await record(node);
    await expect(node.start(original).read(never)).rejects.toMatchObject(replaced);
    writeFileSync(join(node.stateDir, 'table'), 'original\n');
    const guard = node.start(original);
    await expect(guard.read(never)).rejects.toMatchObject(replaced);
    node.version = 2;
    expect(await guard.read(never)).toMatchObject({ version: 2 });
  });
  test('is refused until DynamoDB identifies the table', async () => {
    const node = createNode();
    const guard = node.start(null);
    await expect(guard.read(never)).rejects.toMatchObject({ code: 'GuardRefused' });
    node.table = original;
    expect(await guard.read(never)).toMatchObject({ version: 1 });
  });
});

test('a table that the disk cannot record is neither used nor reported', async () => {
  const node = createNode();
  mkdirSync(join(node.stateDir, 'member-table.json.tmp', 'in-the-way'), { recursive: true });
  const guard = node.start(original);
  await expect(guard.read(never)).rejects.toMatchObject({ code: 'GuardRefused' });
  await expect(guard.requireRecorded(original.id, never)).rejects.toThrow(wording());
});

test("the previous table's write counts are dropped on arrival, and only then", async () => {
  const node = createNode();
  const file = join(node.stateDir, 'arbiter.json');
  for (const isKept of [false, true]) {
    writeFileSync(file, '{"":9}');
    await node.start(copy).requireRecorded(copy.id, never);
    expect(existsSync(file)).toBe(isKept);
  }
});

describe('during an outage', () => {
  const interrupt = async (failure: string) => {
    const node = createNode();
    const guard = node.start(original);
    await guard.read(never);
    node.failure = failure;
    await expect(guard.read(never)).rejects.toMatchObject({ code: 'LeaseUnreachable' });
    node.failure = null;
    return { node, guard };
  };
  test('a short one stops nothing, even if DescribeTable fails afterwards', async () => {
    const { node, guard } = await interrupt('TimeoutError');
    expect(guard.isCurrent()).toBe(true);
    node.table = null;
    expect(await guard.read(never)).toMatchObject({ version: 1 });
  });
  test('a long one suspends signing until the same table is identified', async () => {
    const { node, guard } = await interrupt('TimeoutError');
    node.nowMs += 120_000;
    expect(guard.isCurrent()).toBe(false);
    node.table = null;
    await expect(guard.read(never)).rejects.toMatchObject({ code: 'GuardRefused' });
    node.table = original;
    await guard.read(never);
    expect(guard.isCurrent()).toBe(true);
  });
  test('a missing table suspends signing immediately', async () => {
    const { guard } = await interrupt('ResourceNotFoundException');
    expect(guard.isCurrent()).toBe(false);
  });
  test('a replaced table makes the guard exit', async () => {
    const { node, guard } = await interrupt('TimeoutError');
    node.table = copy;
    await expect(guard.read(never)).rejects.toMatchObject(replaced);
    expect(guard.isCurrent()).toBe(false);
    expect(node.onReplaced).toHaveBeenCalledOnce();
  });
});
