import { createHash } from 'node:crypto';
import { canonicalJson } from '../../canonical.ts';
import type { TermOwner } from '../../safety/lease.ts';

/** The safety kernel has no hash function, so `proveStopped` takes this one as an argument. */

/**
 * Binds a fence command to one term of one execution. The 32 hex digits are the same for every
 * retry of the API call.
 * @param attempt numbers the commands of the term: a command that yields no proof is followed by
 * another.
 */
export const deriveFenceNonce = (owner: TermOwner, attempt = 0): string =>
  createHash('sha256')
    .update(
      canonicalJson([
        'fence',
        owner.validator,
        owner.term,
        owner.claim,
        ...(attempt === 0 ? [] : [attempt]),
      ]),
    )
    .digest('hex')
    .slice(0, 32);
