import { logAndReturn } from '../../adapters/os/failure-log.ts';
import { mapConcurrently } from '../../adapters/os/map-concurrently.ts';
import type { ValidatorId } from '../../core/safety/ids.ts';
import type { Deps } from '../middleware/deps.ts';

interface ValidatorTerm {
  readonly validator: ValidatorId;
  readonly term: number;
}

const maxConcurrent = 10;

/**
 * Returns a test of whether the key has been released in a later term. Nothing returns to such a
 * term: a reinstatement, a way back and a restored table all take a new one. No term is past while
 * its lease is missing or cannot be read.
 */
export const readPastTerms = async (
  deps: Pick<Deps, 'lease'>,
  terms: readonly ValidatorTerm[],
  signal: AbortSignal,
): Promise<(term: ValidatorTerm) => boolean> => {
  const validators = [...new Set(terms.map(({ validator }) => validator))];
  const leases = await mapConcurrently(validators, maxConcurrent, (id) =>
    deps.lease.read(id, signal).catch(logAndReturn(`Reading the lease of ${id}`, undefined)),
  );
  const released = new Map(leases.map((lease) => [lease?.validator, lease?.releasedTerm]));
  return ({ validator, term }) => term < (released.get(validator) ?? 0);
};
