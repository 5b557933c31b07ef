import { BatonError } from '../../../core/errors.ts';
import { adoptCommand } from '../../../core/safety/table-identity.ts';
import { durationMs } from '../../../core/safety/time.ts';
import type { Context } from '../context.ts';

const tableMs = durationMs(10_000);

/**
 * Claims and leases give no mutual exclusion in a table that is not strongly consistent. A restored
 * table that has not been adopted lacks the validators that were enrolled after its backup.
 * @param options.needsAdoption false for the steps that prepare an adoption: they release no key.
 * @throws BatonError TableUnsafe, or LeaseUnreachable if DynamoDB does not respond.
 */
export const requireSafeTable = async (
  { tableCheck, clock }: Context,
  { needsAdoption }: { readonly needsAdoption: boolean },
): Promise<void> => {
  const { state, sentence, next } = await tableCheck.safety(clock.timeout(tableMs));
  if (state === 'unsafe' && (needsAdoption || next !== adoptCommand)) {
    throw new BatonError('TableUnsafe', sentence, {
      fix:
        next ??
        'Use a single-Region table, or a strongly consistent one (both ReplicaRegion parameters of the stack), and enrol there.',
    });
  }
  if (state === 'unknown')
    throw new BatonError('LeaseUnreachable', sentence, {
      fix: 'Check that you may call dynamodb:DescribeTable on it, then run it again.',
    });
};
