import { isKmsOutage } from '../adapters/aws/kms/keys.ts';
import { BatonError } from '../core/errors.ts';
import { toDistress, type Distress, type DistressCode } from '../core/guard/distress.ts';
import type { GuardOptions } from './options.ts';

/**
 * What a guard reports after it has failed to open its gate. The report lasts until the node signs,
 * so that it does not get the key again. A cause that passes by itself is the exception, because
 * the validator would otherwise lose this standby for good.
 */

const interrupted: DistressCode = 'OpenInterrupted';

/** A standby's report shows its free disk space, so Assess still refuses a disk that stays full. */
const isDiskFull = (error: unknown): boolean =>
  error instanceof Error &&
  ((error as NodeJS.ErrnoException).code === 'ENOSPC' || isDiskFull(error.cause));

const isTemporary = (error: unknown): boolean =>
  isDiskFull(error) ||
  isKmsOutage(error) ||
  (error instanceof BatonError && error.code === 'LeaseUnreachable');

export const describeOpenFailure = (error: unknown): Distress =>
  isTemporary(error) ? { code: interrupted, message: (error as Error).message } : toDistress(error);

/** Withdraws the report of a temporary failure once the key has moved to another node. */
export const clearPastOpenFailure = ({ reporter, config }: GuardOptions): void => {
  const isReplaced = reporter.lease !== undefined && reporter.lease.holder !== config.node;
  if (isReplaced && reporter.distress?.code === interrupted) reporter.distress = null;
};
