import { createHash } from 'node:crypto';
import { canonicalJson } from '../canonical.ts';
import type { TermOwner } from '../safety/lease.ts';

/** The safety kernel has no hash function, so `proofOfStop` takes this one as an argument. */

/**
 * Ties one fence command to one term of one execution: 32 hex digits, the same on each retry of its
 * call.
 * @param attempt counts the commands of the term: one that came to nothing is followed by another.
 */
export const nonceOf = (of: TermOwner, attempt = 0): string =>
  createHash('sha256')
    .update(
      canonicalJson([
        'fence',
        of.validator,
        of.term,
        of.claim,
        ...(attempt === 0 ? [] : [attempt]),
      ]),
    )
    .digest('hex')
    .slice(0, 32);
