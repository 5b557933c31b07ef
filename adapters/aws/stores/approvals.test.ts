import { describe, expect, test } from 'vitest';
import type { ApprovalRecord, Decision } from '../../../core/safety/approval.ts';
import { alex, birch, makeApproval, robin, sam, t, v } from '../../../test/support/core.ts';
import {
  Refusal,
  someSignal,
  type FakeResponse,
  type Sent,
} from '../../../test/support/chains/wire.ts';
import { tableWith } from '../../../test/support/aws/dynamo-wire.ts';
import { wording } from '../../../test/support/message-matchers.ts';
import { Approvals } from './approvals.ts';
import { toItem } from './items.ts';

const id = 'a'.repeat(32);
const approve = (by: string): Decision => ({ by, answer: 'approve', atMs: 1 });
const stored = (record: ApprovalRecord) => toItem({ pk: `approval#${record.id}`, ...record });
const refusedBy = (record?: ApprovalRecord): FakeResponse =>
  new Refusal('ConditionalCheckFailedException', record ? { Item: stored(record) } : {});

const approvalsWith = (answer: (sent: Sent, index: number) => FakeResponse) => {
  const { sent, table } = tableWith(answer);
  return { sent, approvals: new Approvals(table) };
};
const getKeys = (sent: readonly Sent[]): string[] =>
  sent.map(({ action, input }) => {
    const { pk } = (input['Key'] ?? input['Item']) as { pk: { S: string } };
    return `${action} ${pk.S}`;
  });

describe('a new record', () => {
  test('is stored if its id is new, and then the pointer is set', async () => {
    const { sent, approvals } = approvalsWith(() => ({}));
    const signal = someSignal();
    expect(await approvals.store(makeApproval(), signal)).toBe(true);
    expect(await approvals.setLatest(makeApproval(), undefined, signal)).toBe(true);
    expect(sent.map(({ signal: passed }) => passed)).toEqual([signal, signal]);
    expect(sent.map(({ input }) => input)).toEqual([
      {
        TableName: 'baton',
        Item: stored(makeApproval()),
        ConditionExpression: 'attribute_not_exists(#pk)',
        ExpressionAttributeNames: { '#pk': 'pk' },
        ReturnValuesOnConditionCheckFailure: 'ALL_OLD',
      },
      expect.objectContaining({
        Item: { pk: { S: 'approvals#hub-1' }, open: { S: id } },
        ConditionExpression: 'attribute_not_exists(#pk)',
      }),
    ]);
  });
  test('that is already pending may be pointed to again, because the first pointer write may have been lost', async () => {
    const { sent, approvals } = approvalsWith((_, index) =>
      index === 0 ? refusedBy(makeApproval({ version: 2, decisions: [approve(sam)] })) : {},
    );
    expect(await approvals.store(makeApproval())).toBe(true);
    expect(getKeys(sent)).toEqual([`PutItem approval#${id}`]);
  });
  test.each<[string, ApprovalRecord | undefined]>([
    ['approved', makeApproval({ state: 'approved' })],
    ['denied', makeApproval({ state: 'denied' })],
    ['not shown', undefined],
  ])('that is %s is left unchanged, and so is the pointer', async (_, found) => {
    const { sent, approvals } = approvalsWith(() => refusedBy(found));
    expect(await approvals.store(makeApproval())).toBe(false);
    expect(getKeys(sent)).toEqual([`PutItem approval#${id}`]);
  });
});

describe('a record read for a Slack message', () => {
  test('has every field except the token, which is never read', async () => {
    const { token: _token, ...shown } = makeApproval({ accepts: ['stopped'] });
    const { sent, approvals } = approvalsWith(() => ({
      Item: toItem({ ...shown, pk: `approval#${id}` }),
    }));
    const signal = someSignal();
    expect(await approvals.readForDisplay(id, signal)).toEqual(shown);
    const names = Object.values(
      (sent[0]!.input as { ExpressionAttributeNames: Record<string, string> })
        .ExpressionAttributeNames,
    );
    expect([names.includes('accepts'), names.includes('token'), sent[0]?.signal]).toEqual([
      true,
      false,
      signal,
    ]);
    expect(getKeys(sent)).toEqual([`GetItem approval#${id}`]);
  });
  test('is undefined if it is missing, and another record under its key is rejected', async () => {
    expect(await approvalsWith(() => ({})).approvals.readForDisplay(id)).toBeUndefined();
    const { token: _token, ...shown } = makeApproval({ id: 'b'.repeat(32) });
    const { approvals } = approvalsWith(() => ({
      Item: toItem({ ...shown, pk: `approval#${id}` }),
    }));
    await expect(approvals.readForDisplay(id)).rejects.toMatchObject({ code: 'LeaseInvalid' });
  });
});

describe('the newest record', () => {
  const pointingAt = (open: string) =>
    approvalsWith((_, index) => ({
      Item:
        index === 0 ? toItem({ pk: 'approvals#hub-1', open }) : stored(makeApproval({ id: open })),
    }));

  test('is found by its pointer, whatever its state', async () => {
    const open = `0123456789abcdef${'f'.repeat(16)}`;
    const { sent, approvals } = pointingAt(open);
    const signal = someSignal();
    expect(await approvals.findOpen(v, signal)).toEqual(makeApproval({ id: open }));
    expect(getKeys(sent)).toEqual(['GetItem approvals#hub-1', `GetItem approval#${open}`]);
    expect(sent.map(({ signal: passed }) => passed)).toEqual([signal, signal]);
  });
  test('is undefined if approval was never requested', async () => {
    const { sent, approvals } = approvalsWith(() => ({}));
    expect(await approvals.findOpen(v)).toBeUndefined();
    expect(getKeys(sent)).toEqual(['GetItem approvals#hub-1']);
  });
  test.each(['a'.repeat(31), 'a'.repeat(33), 'A'.repeat(32), 'g'.repeat(32)])(
    'is not looked up under the id %s',
    async (open) => {
      await expect(pointingAt(open).approvals.findOpen(v)).rejects.toMatchObject({
        code: 'LeaseInvalid',
        field: 'open',
      });
    },
  );
  test('stored under another id is not trusted', async () => {
    const { approvals } = approvalsWith(() => ({
      Item: stored(makeApproval({ id: 'b'.repeat(32) })),
    }));
    await expect(approvals.read(id)).rejects.toMatchObject({
      message: wording(id),
    });
  });
});

describe("the operators' view of the newest record", () => {
  const open = 'b'.repeat(32);
  const { token: _token, ...shown } = makeApproval({
    id: open,
    createdAtMs: 5,
    term: t(2),
    node: birch,
  });
  const seeing = (item: Record<string, unknown> | undefined) =>
    approvalsWith((_, index) =>
      index === 0
        ? { Item: toItem({ pk: 'approvals#hub-1', open }) }
        : item
          ? { Item: toItem(item) }
          : {},
    );

  test('is read with a projection that omits the token', async () => {
    const { sent, approvals } = seeing(shown);
    const signal = someSignal();
    expect(await approvals.waiting(v, signal)).toEqual(shown);
    expect(getKeys(sent)).toEqual(['GetItem approvals#hub-1', `GetItem approval#${open}`]);
    expect(sent.map(({ signal: passed }) => passed)).toEqual([signal, signal]);
    const names = Object.values(
      (sent[1]?.input ?? {})['ExpressionAttributeNames'] as Record<string, string>,
    );
    expect(names.toSorted()).toEqual([
      ...[
        'approvers',
        'createdAtMs',
        'decisions',
        'execution',
        'expiresAtMs',
        'id',
        'node',
        'planHash',
        'purpose',
      ],
      ...['quorum', 'requester', 'sentence', 'state', 'term', 'validator', 'version'],
    ]);
    expect((sent[1]?.input ?? {})['ProjectionExpression']).toBe(
      names.map((name) => `#${name}`).join(', '),
    );
  });
  test('is undefined if approval was never requested or the record is gone', async () => {
    expect(await approvalsWith(() => ({})).approvals.waiting(v)).toBeUndefined();
    expect(await seeing(undefined).approvals.waiting(v)).toBeUndefined();
  });
  test.each<[string, Record<string, unknown>, string[]]>([
    ['of another id', { ...shown, id }, [open]],
  ])('%s is rejected', async (_, item, data) => {
    await expect(seeing(item).approvals.waiting(v)).rejects.toMatchObject({
      code: 'LeaseInvalid',
      message: wording(...data),
    });
  });
  test.each(['A'.repeat(32), 'b'.repeat(31)])(
    'is not looked up under the id %s',
    async (pointer) => {
      const { approvals } = approvalsWith(() => ({
        Item: toItem({ pk: 'approvals#hub-1', open: pointer }),
      }));
      await expect(approvals.waiting(v)).rejects.toMatchObject({
        code: 'LeaseInvalid',
        field: 'open',
      });
    },
  );
});

describe('a decision', () => {
  /** A table in which every write loses to a newer record. The reads return `records` in turn. */
  const losingRaces = (...records: ApprovalRecord[]) => {
    let reads = 0;
    return approvalsWith(({ action }) => {
      const found = records[Math.min(action === 'GetItem' ? reads++ : reads, records.length - 1)];
      if (!found) return {};
      return action === 'GetItem' ? { Item: stored(found) } : refusedBy(found);
    });
  };

  test('is recorded by one write, conditional on the version and state that were read', async () => {
    const { sent, approvals } = approvalsWith(({ action }) =>
      action === 'GetItem' ? { Item: stored(makeApproval({ version: 4, quorum: 2 })) } : {},
    );
    const signal = someSignal();
    const counted = makeApproval({ version: 5, quorum: 2, decisions: [approve(alex)] });
    expect(await approvals.decide(id, approve(alex), signal)).toEqual(counted);
    expect(sent.map(({ signal: passed }) => passed)).toEqual([signal, signal]);
    expect(sent[1]?.input).toEqual({
      TableName: 'baton',
      Item: stored(counted),
      ConditionExpression: '#version = :seen AND #state = :pending',
      ExpressionAttributeNames: { '#version': 'version', '#state': 'state' },
      ExpressionAttributeValues: { ':seen': { N: '4' }, ':pending': { S: 'pending' } },
      ReturnValuesOnConditionCheckFailure: 'ALL_OLD',
    });
  });
  test('on a missing record throws', async () => {
    await expect(
      approvalsWith(() => ({})).approvals.decide(id, approve(alex)),
    ).rejects.toMatchObject({
      code: 'ApprovalUnknown',
      message: wording(),
      fix: 'baton status',
    });
  });
  test.each<[string, ApprovalRecord, Decision, string]>([
    [
      'of the requester',
      makeApproval({ approvers: ['role/requester'] }),
      approve(robin),
      'ApproverNotAllowed',
    ],
    ['that comes too late', makeApproval({ expiresAtMs: 1 }), approve(alex), 'ApprovalExpired'],
    [
      'that was given before',
      makeApproval({ quorum: 2, decisions: [approve(alex)] }),
      approve(alex),
      'ApprovalInvalid',
    ],
  ])('%s is refused, and nothing is written', async (_, record, given, code) => {
    const { sent, approvals } = approvalsWith(() => ({ Item: stored(record) }));
    await expect(approvals.decide(id, given)).rejects.toMatchObject({
      code,
      message: wording(),
      fix: 'baton status hub-1',
    });
    expect(getKeys(sent)).toEqual([`GetItem approval#${id}`]);
  });
  test('that is found after a lost race was written by a request whose response was lost', async () => {
    const both = makeApproval({ quorum: 3, version: 3, decisions: [approve(sam), approve(alex)] });
    const { sent, approvals } = losingRaces(makeApproval({ quorum: 3 }), both);
    expect(await approvals.decide(id, approve(alex))).toEqual(both);
    expect(sent.map(({ action }) => action)).toEqual(['GetItem', 'PutItem', 'GetItem']);
  });
  test('by the same approver at another time is not mistaken for this one', async () => {
    const theirs = makeApproval({
      quorum: 3,
      version: 2,
      decisions: [{ ...approve(alex), atMs: 2 }],
    });
    await expect(
      losingRaces(makeApproval({ quorum: 3 }), theirs).approvals.decide(id, approve(alex)),
    ).rejects.toMatchObject({ code: 'ApprovalInvalid' });
  });
  test('that keeps losing races fails after 11 attempts', async () => {
    const { sent, approvals } = losingRaces(
      makeApproval({ quorum: 3, version: 2, decisions: [approve(birch)] }),
    );
    await expect(approvals.decide(id, approve(alex))).rejects.toMatchObject({
      code: 'LeaseUnreachable',
      message: wording('11'),
      fix: wording(),
    });
    expect(sent.filter(({ action }) => action === 'PutItem').length).toBe(11);
  });
  test.each(['GetItem', 'PutItem'])(
    'whose %s gets no response is not reported as recorded',
    async (silent) => {
      const { approvals } = approvalsWith(({ action }) =>
        action === silent ? new Error('socket hang up') : { Item: stored(makeApproval()) },
      );
      await expect(approvals.decide(id, approve(alex))).rejects.toMatchObject({
        code: 'LeaseUnreachable',
        cause: { message: 'socket hang up' },
      });
    },
  );
});

describe('the baseline probes', () => {
  const probes = {
    east: {
      memory: { head: 90, lastSigned: null, stillMs: 0, observation: 'failing' as const },
      atMs: 1_000,
    },
  };

  test('are stored beside the record, which earlier versions parse strictly', async () => {
    const { sent, approvals } = approvalsWith(() => ({}));
    await approvals.saveBaselines(id, probes);
    expect(sent.map(({ input }) => input)).toMatchObject([
      { Item: toItem({ pk: `looks#${id}`, looks: probes }) },
    ]);
  });
  test('are read back, and are undefined if missing or malformed', async () => {
    const found = (item?: Record<string, unknown>) =>
      approvalsWith(() =>
        item === undefined ? {} : { Item: toItem({ pk: `looks#${id}`, ...item }) },
      ).approvals.readBaselines(id);
    expect(await found({ looks: probes })).toEqual(probes);
    expect([await found(), await found({ looks: 7 }), await found({})]).toEqual([
      undefined,
      undefined,
      undefined,
    ]);
  });
});
