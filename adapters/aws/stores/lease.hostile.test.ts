import { describe, expect, test } from 'vitest';
import { recordProof } from '../../../core/safety/lease.ts';
import { attempt, proof, makeApproval, run, t, v } from '../../../test/support/core.ts';
import { expectRejection, expectUnknown } from '../../../test/support/aws/failure.ts';
import { tableWith } from '../../../test/support/aws/dynamo-wire.ts';
import { Approvals } from './approvals.ts';
import { LeaseStore } from './lease.ts';

describe('a value that could not be read back', () => {
  test('is not written to the lease, because an unreadable lease stops every guard', async () => {
    const { table, sent } = tableWith({});
    const long = recordProof(
      { validator: v, term: t(2), claim: run('one') },
      { evidence: proof({ how: 'x'.repeat(1_001) }), attempt: attempt('a') },
    );
    await expectUnknown(new LeaseStore(table).write(long), {
      code: 'LeaseInvalid',
      reason: 'OutputInvalid',
    });
    expect(sent).toEqual([]);
  });
  test('is not written to an approval either', async () => {
    const { table, sent } = tableWith({});
    const approvals = new Approvals(table);
    await expectRejection(approvals.store(makeApproval({ sentence: 'x'.repeat(2_001) })), {
      code: 'InputInvalid',
    });
    expect(sent).toEqual([]);
  });
});
