import { BatonError } from '../../core/errors.ts';
import { frozenBy, unreadable, type Frozen } from '../../core/failover/breaker.ts';
import type { Sources } from './sources.ts';

/**
 * What freezes the fleet now, or null.
 * @throws BatonError LeaseUnreachable: whoever cannot read it goes on with nothing.
 */
export const frozenNow = async (
  { records }: Pick<Sources, 'records'>,
  signal?: AbortSignal,
): Promise<Frozen | null> => {
  try {
    return frozenBy(await records.readBreaker(signal));
  } catch (error) {
    if (error instanceof BatonError && error.code === 'LeaseInvalid') {
      return unreadable(error.message);
    }
    throw error;
  }
};

/** @throws BatonError FleetFrozen, or LeaseUnreachable when nobody can tell. */
export const needClosedBreaker = async (
  deps: Pick<Sources, 'records'>,
  of: { readonly may?: (frozen: Frozen) => boolean },
  signal: AbortSignal,
): Promise<void> => {
  const frozen = await frozenNow(deps, signal);
  if (frozen && of.may?.(frozen) !== true) {
    throw new BatonError('FleetFrozen', frozen.sentence, { fix: 'baton breaker' });
  }
};
