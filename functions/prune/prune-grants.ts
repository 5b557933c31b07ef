import { memberTerm } from '../../core/guard/member.ts';
import { durationMs } from '../../core/safety/time.ts';
import type { Deps } from '../middleware/deps.ts';
import { readPastTerms } from './past-terms.ts';

export type GrantNeed = 'clock' | 'lease' | 'grants';

/** KMS allows an account 50 revocations a second. */
const pauseMs = durationMs(25);

/**
 * Revokes the grants of past terms, because a key with 50,000 grants refuses every further release.
 * Those of the members' term stay: a member that is added again gets the same grant, at any time.
 * @returns how many it revoked.
 */
export const pruneGrants = async (
  deps: Pick<Deps, GrantNeed>,
  signal: AbortSignal,
): Promise<number> => {
  const grants = (await deps.grants.list(signal)).filter(({ term }) => term !== memberTerm);
  const past = grants.filter(await readPastTerms(deps, grants, signal));
  for (const grant of past) {
    await deps.grants.revoke(grant, signal);
    await deps.clock.sleep(pauseMs, signal);
  }
  return past.length;
};
