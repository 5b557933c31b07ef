import { describe, expect, test } from 'vitest';
import { alex, makeApproval, v } from '../../../test/support/core.ts';
import { conditionFailed, tableWith } from '../../../test/support/aws/dynamo-wire.ts';
import { captureFailures } from '../../../test/support/failure-log.ts';
import { Refusal, someSignal, type FakeResponse } from '../../../test/support/chains/wire.ts';
import { wording } from '../../../test/support/message-matchers.ts';
import { Approvals } from './approvals.ts';
import { toItem } from './items.ts';

const id = 'a'.repeat(32);
const otherId = 'b'.repeat(32);
const pk = `approval#${id}`;

const approvalsWith = (response: FakeResponse) => {
  const { sent, table } = tableWith(response);
  return { sent, signal: someSignal(), approvals: new Approvals(table) };
};
const buildPut = (item: Record<string, unknown>, field: string, seen: unknown) => ({
  TableName: 'baton',
  Item: toItem(item),
  ConditionExpression: `#${field} = :seen`,
  ExpressionAttributeNames: { [`#${field}`]: field },
  ExpressionAttributeValues: toItem({ ':seen': seen }),
  ReturnValuesOnConditionCheckFailure: 'ALL_OLD',
});

describe.each<[string, FakeResponse, boolean]>([
  ['without a race', {}, true],
  ['in a lost race', conditionFailed(), false],
])('%s', (_, response, isWritten) => {
  test('the pointer replaces only the expected request', async () => {
    const { sent, signal, approvals } = approvalsWith(response);
    expect(await approvals.setLatest(makeApproval(), otherId, signal)).toBe(isWritten);
    const input = buildPut({ pk: 'approvals#hub-1', open: id }, 'open', otherId);
    expect(sent).toEqual([{ action: 'PutItem', input, signal }]);
  });
  test('closing expires only the version that was read', async () => {
    const { sent, signal, approvals } = approvalsWith(response);
    expect(await approvals.close(makeApproval({ version: 4 }), signal)).toBe(isWritten);
    const input = buildPut({ pk, ...makeApproval({ state: 'expired', version: 5 }) }, 'version', 4);
    expect(sent).toEqual([{ action: 'PutItem', input, signal }]);
  });
  test('decisions are copied only onto the version that was read, which keeps its token', async () => {
    const { sent, signal, approvals } = approvalsWith(response);
    const decided = makeApproval({
      state: 'approved',
      decisions: [{ by: alex, answer: 'approve', atMs: 1 }],
    });
    const from = { ...decided, id: otherId, token: 'other' };
    await approvals.copyDecisions(from, makeApproval({ version: 4, quorum: 2 }), signal);
    const input = buildPut({ pk, ...decided, version: 5 }, 'version', 4);
    expect(sent).toEqual([{ action: 'PutItem', input, signal }]);
  });
  test('withdrawing changes only a pending request', async () => {
    const { sent, signal, approvals } = approvalsWith(response);
    await approvals.withdraw(id, signal);
    const input = {
      TableName: 'baton',
      Key: toItem({ pk }),
      UpdateExpression: 'SET #expiresAtMs = :never ADD #version :one',
      ConditionExpression: '#state = :pending',
      ExpressionAttributeNames: {
        '#expiresAtMs': 'expiresAtMs',
        '#version': 'version',
        '#state': 'state',
      },
      ExpressionAttributeValues: toItem({ ':never': 0, ':one': 1, ':pending': 'pending' }),
    };
    expect(sent).toEqual([{ action: 'UpdateItem', input, signal }]);
  });
});

test('withdrawing throws if the table does not respond', async () => {
  await expect(
    approvalsWith(new Error('socket hang up')).approvals.withdraw(id),
  ).rejects.toMatchObject({
    code: 'LeaseUnreachable',
    message: expect.stringContaining(`withdraw ${pk}`) as string,
  });
});

test('no record is read if there is no pointer', async () => {
  const { sent, approvals } = approvalsWith({});
  expect([await approvals.waiting(v), sent.length]).toEqual([undefined, 1]);
});

describe("a request's list of moves", () => {
  test('is read without the token or any other field', async () => {
    const { sent, signal, approvals } = approvalsWith({ Item: {} });
    expect(await approvals.readBatchRef(id, signal)).toBeUndefined();
    const input = {
      TableName: 'baton',
      Key: toItem({ pk }),
      ConsistentRead: true,
      ProjectionExpression: '#batch',
      ExpressionAttributeNames: { '#batch': 'batch' },
    };
    expect(sent).toEqual([{ action: 'GetItem', input, signal }]);
  });
  test('is rejected if it is malformed', async () => {
    const { approvals } = approvalsWith({ Item: toItem({ batch: 7 }) });
    await expect(approvals.readBatchRef(id)).rejects.toMatchObject({
      code: 'LeaseInvalid',
      field: 'batch',
    });
  });
});

test.each([
  ["Reading the request's list of moves", 'readBatchRef'],
  ['Reading the baseline probes', 'readBaselines'],
] as const)('%s without permission is only logged', async (_, read) => {
  const failures = captureFailures();
  const { approvals } = approvalsWith(new Refusal('AccessDeniedException'));
  expect(await approvals[read](id)).toBeUndefined();
  expect(failures).toMatchObject([{ action: wording() }]);
});
