import type { Notice } from '../approvals/notice.ts';
import { hashJson } from '../canonical.ts';
import { getNodeName } from '../config/node-names.ts';
import { isByWatch, type Attempt } from '../failover/attempts.ts';
import { isDrainMove } from '../failover/execution-names.ts';
import { isThrowaway } from '../self-test/ids.ts';
import { getOngoingOutage, getOutagePage, outageStages, type Outage } from '../watch/outage.ts';
import { formatDowntime } from '../view/downtime.ts';
import { getScope, nameWithChain } from './scope.ts';
import type { ValidatorSnapshot } from '../problems/snapshot.ts';

/** How the end of an execution reaches the destinations. */

const hasEndedSince = (outage: Outage, startedMs: number): boolean =>
  outage.state === 'healthy' && (outage.backMs ?? -Infinity) >= startedMs;

const isRefusalToWatch = (attempt: Attempt): boolean =>
  isByWatch(attempt) && attempt.end?.name === 'Refused';

/** Its outage is over, so there is nothing to repair, and nobody would resolve a page about it. */
export const isObsoleteRefusal = (
  { lease, outage }: ValidatorSnapshot,
  attempt: Attempt,
): boolean =>
  isRefusalToWatch(attempt) &&
  lease?.phase === 'HELD' &&
  outage !== undefined &&
  hasEndedSince(outage, attempt.startedMs);

/**
 * An execution that fails while the validator is down escalates the incident of that outage. So does
 * a refusal of Watch's request after the first new signature, because it leaves nothing to repair.
 */
export const addressFailure = (
  { validator, config, outage }: ValidatorSnapshot,
  attempt: Attempt,
  { isBack, isMachineLost }: { readonly isBack: boolean; readonly isMachineLost: boolean },
): Pick<Notice, 'page' | 'stage' | 'scope'> => {
  const stage = outageStages.failing;
  if (isMachineLost) return { stage };
  const ongoing = getOngoingOutage(outage);
  const isOfOutage =
    ongoing !== undefined && !isBack && (ongoing.backMs === null || isRefusalToWatch(attempt));
  return {
    ...(config && { scope: getScope(config) }),
    ...(isOfOutage && { page: getOutagePage(validator, ongoing), stage }),
  };
};

/**
 * Reports a move that has succeeded, and pages nobody. Null for any other ending, and for the moves
 * of a drain, which Watch reports together.
 */
export const buildMoveReport = (
  snapshot: ValidatorSnapshot,
  { execution, startedMs, planned, end }: Attempt,
): Notice | null => {
  const { validator, config, lease, outage } = snapshot;
  if (end?.name !== 'Done' && end?.name !== 'RejoinFailed') return null;
  if (!config || isDrainMove(execution) || isThrowaway(validator)) return null;
  // Another move may have begun during the quarantine.
  const own = lease?.claim === execution ? lease : undefined;
  const outcome = own ? `signs on ${getNodeName(snapshot, own.holder)}` : 'has moved';
  // Closes the incident too, in case the watcher that saw its end could not.
  const hasEnded = outage !== undefined && hasEndedSince(outage, startedMs);
  const lines = [
    end.what,
    end.downMs !== null && formatDowntime(end.downMs),
    own?.evidence && `Proof that the old holder stopped: ${own.evidence.kind}.`,
    `Next: ${end.next}`,
  ];
  return {
    kind: 'ended',
    over: true,
    // Destinations select a resolution by the severity of what it ends.
    severity: planned ? 'info' : 'critical',
    validator,
    execution,
    scope: getScope(config),
    // Never the execution's key, which the workflow may be about to page under.
    page: hashJson(['moved', execution]).slice(0, 32),
    ...(hasEnded && { page: getOutagePage(validator, outage), stage: outageStages.failing }),
    subject: `Baton: ${planned ? 'switchover' : 'failover'} done, ${nameWithChain(config)} ${outcome}`,
    message: lines.filter(Boolean).join('\n'),
  };
};
