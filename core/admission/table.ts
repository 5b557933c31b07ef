import { BatonError } from '../errors.ts';
import type { Purpose } from './plan.ts';

/**
 * Claims and leases give no mutual exclusion in a table that is not strongly consistent. A restored
 * table that has not been adopted lacks the validators that were enrolled after its backup.
 * @throws BatonError TableUnsafe, or LeaseUnreachable if DynamoDB does not respond.
 */
export const requireSafeTable = (
  {
    state,
    sentence,
    next,
  }: { state: 'safe' | 'unsafe' | 'unknown'; sentence: string; next?: string },
  purposes: readonly Purpose[],
): void => {
  // The other steps prepare an adoption, and release no key.
  const needsAdoption = purposes.some((purpose) => ['enrol', 'export', 'use'].includes(purpose));
  const isAdoptable = next !== undefined;
  if (state === 'unsafe' && (needsAdoption || !isAdoptable)) {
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
