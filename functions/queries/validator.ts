import type { ValidatorConfig } from '../../core/config/config.ts';
import { BatonError } from '../../core/errors.ts';
import type { ValidatorId } from '../../core/safety/ids.ts';
import type { TermOwner, Lease } from '../../core/safety/lease.ts';
import type { Sources } from './sources.ts';

/** The configuration and the lease of one validator, and whether an execution drives its term. */

/** @throws BatonError ValidatorUnknown. */
export const needConfig = async (
  deps: Pick<Sources, 'records'>,
  validator: ValidatorId,
  signal: AbortSignal,
): Promise<{ config: ValidatorConfig; hash: string }> => {
  const found = await deps.records.readConfig(validator, signal);
  if (!found) {
    throw new BatonError('ValidatorUnknown', `no validator ${validator} is configured`, {
      fix: 'baton apply validators.yaml',
    });
  }
  return found;
};

/** The lease, if this execution drives its term. @throws BatonError StaleTerm or LeaseMissing. */
export const needDriven = async (
  deps: Pick<Sources, 'lease'>,
  driven: TermOwner,
  signal: AbortSignal,
): Promise<Lease> => {
  const lease = await deps.lease.read(driven.validator, signal);
  if (!lease) {
    throw new BatonError('LeaseMissing', `${driven.validator} has no lease`, {
      fix: 'baton apply validators.yaml',
    });
  }
  if (lease.term !== driven.term || lease.claim !== driven.claim) {
    throw new BatonError(
      'StaleTerm',
      `term ${driven.term} of ${driven.claim} is over: term ${lease.term} is driven by ${lease.claim}`,
      {
        fix: `baton explain ${lease.claim}`,
      },
    );
  }
  return lease;
};

/**
 * False only when the execution of the claim has ended and the lease still stands as it was: it may
 * have been settled in between.
 */
export const isDriven = async (
  deps: Pick<Sources, 'workflow' | 'lease'>,
  lease: Lease,
  signal: AbortSignal,
): Promise<boolean> => {
  if (lease.phase === 'HELD' || (await deps.workflow.isRunning(lease.claim, signal))) return true;
  return (await deps.lease.read(lease.validator, signal))?.version !== lease.version;
};
