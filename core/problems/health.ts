import { describeProbation, findProbationEndMs } from '../watch/probation.ts';
import type { VerdictState } from '../watch/verdict.ts';
import type { ValidatorSnapshot } from './snapshot.ts';

/** Whether a validator signs, as far as the stored verdict can be trusted. */

/**
 * `unknown` is separate from every verdict: the validator was not probed, or the result could not
 * be read.
 */
export type DisplayHealth = VerdictState | 'unknown';

export const verdictDescriptions: Readonly<Record<VerdictState, string>> = {
  healthy: 'Its signatures land on the chain.',
  suspect: 'Some of the last checks saw no signature.',
  failing: 'Its signatures do not land on the chain.',
  halted: 'The chain has halted.',
  unobservable: 'Too few vantages show whether it signs.',
  inactive: 'It is not in the active set, and has no duties.',
};

export const getHealth = ({
  verdict,
  readErrors,
  watchAlive,
  isProbeOverdue,
  outage,
  atMs,
}: ValidatorSnapshot): { readonly health: DisplayHealth; readonly healthWhy: string } => {
  const unknown = (healthWhy: string) => ({ health: 'unknown' as const, healthWhy });
  if (readErrors.unreachable) return unknown('DynamoDB or Step Functions did not respond.');
  if (watchAlive === null) return unknown('There is no record of the last watch round.');
  if (!watchAlive) return unknown('The watch is not running.');
  if (verdict === null || readErrors.malformed !== null) {
    return unknown('One of its items in the table cannot be read.');
  }
  if (verdict === 'healthy') {
    if (isProbeOverdue) return unknown('The watch is overloaded, and has not probed it in time.');
    if (isProbeOverdue === null) return unknown("The record of the watch's load cannot be read.");
  }
  // The recorded outage is more stable than one round's verdict.
  const isUnsure = verdict === 'unobservable' || verdict === 'suspect';
  const health = isUnsure && outage?.state === 'failing' ? 'failing' : verdict;
  const endMs = health === 'suspect' ? findProbationEndMs(outage?.probation, atMs) : null;
  const healthWhy = endMs === null ? verdictDescriptions[health] : describeProbation(endMs);
  return { health, healthWhy };
};
