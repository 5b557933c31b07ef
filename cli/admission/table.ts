import { BatonError } from '../../core/errors.ts';
import { adoptCommand, adoptedHere } from '../../core/safety/table-identity.ts';
import { durationMs } from '../../core/safety/time.ts';
import type { Context } from '../context.ts';

const tableMs = durationMs(10_000);

const describeFix = 'Check that you may call dynamodb:DescribeTable on it, then run it again.';

/**
 * Claims and leases exclude nobody in a table that is not strongly consistent, and a restored table
 * lacks the validators that were enrolled after its backup.
 * @throws BatonError TableUnsafe, TableReplaced, or LeaseUnreachable if DynamoDB does not respond.
 */
export const requireSafeTable = async ({ tableCheck, clock }: Context): Promise<void> => {
  const { state, sentence, next } = await tableCheck.safety(clock.timeout(tableMs));
  if (state === 'unsafe') {
    throw new BatonError('TableUnsafe', sentence, {
      fix:
        next ??
        'Use a single-Region table, or a strongly consistent one (both ReplicaRegion parameters of the stack), and enrol there.',
    });
  }
  if (state === 'unknown') throw new BatonError('LeaseUnreachable', sentence, { fix: describeFix });
  const table = await tableCheck.identity(clock.timeout(tableMs));
  if (table === null) {
    throw new BatonError('LeaseUnreachable', 'DynamoDB does not report which table this is', {
      fix: describeFix,
    });
  }
  if (table.restored && !adoptedHere(table, await tableCheck.adoption(clock.timeout(tableMs)))) {
    throw new BatonError(
      'TableReplaced',
      'the table was restored from a backup, and nodes may still sign by the old one',
      { fix: adoptCommand },
    );
  }
};
