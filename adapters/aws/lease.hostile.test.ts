import type { DynamoDBClient } from '@aws-sdk/client-dynamodb';
import { describe, expect, test } from 'vitest';
import { recordProof } from '../../core/safety/lease.ts';
import { attempt, proof, makeApproval, run, t, v } from '../../test/support/core.ts';
import { Approvals } from './approvals.ts';
import { LeaseStore } from './lease.ts';

const recordingClient = (): { client: DynamoDBClient; sent: unknown[] } => {
  const sent: unknown[] = [];
  const send = async (command: unknown): Promise<unknown> => {
    sent.push(command);
    return {};
  };
  return { client: { send } as unknown as DynamoDBClient, sent };
};

describe('a value that could not be read back', () => {
  test('is not written to the lease, because an unreadable lease stops every guard', async () => {
    const { client, sent } = recordingClient();
    const long = recordProof(
      { validator: v, term: t(2), claim: run('one') },
      { evidence: proof({ how: 'x'.repeat(1_001) }), attempt: attempt('a') },
    );
    expect(await new LeaseStore({ client, table: 'baton' }).write(long)).toMatchObject({
      outcome: 'unknown',
      cause: { code: 'LeaseInvalid', fix: 'This is a defect of Baton: report it.' },
    });
    expect(sent).toEqual([]);
  });
  test('is not written to an approval either', async () => {
    const { client, sent } = recordingClient();
    const approvals = new Approvals({ client, table: 'baton' });
    await expect(
      approvals.store(makeApproval({ sentence: 'x'.repeat(2_001) })),
    ).rejects.toMatchObject({
      code: 'InputInvalid',
      message: expect.stringMatching(/^approval of hub-1: sentence is /) as unknown,
      fix: 'Shorten what is stated.',
    });
    expect(sent).toEqual([]);
  });
});
