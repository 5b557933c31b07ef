import type { ValidatorConfig } from '../config/config.ts';
import { type Assessment, assessRequest } from '../failover/assess/assess.ts';
import { findOwnKeyRefusal } from '../failover/assess/candidate.ts';
import { findUnavailability, isPlacementKnown } from '../failover/placement/placement.ts';
import type { Cause } from '../failover/plan.ts';
import { getPrincipalName } from '../safety/approval.ts';
import type { ExecutionName } from '../safety/ids.ts';
import { epochMs } from '../safety/time.ts';
import { toValidatorState, type NodeView } from './nodes.ts';
import type { ValidatorSnapshot } from './snapshot.ts';
import type { DisplayHealth } from './signing-status.ts';
import { replaceIdsWithNames } from '../format.ts';
import { getNodeName } from './format.ts';

/** Whether Assess would accept a failover that an operator requested now. */
export interface CouldMove {
  readonly answer: 'yes' | 'no' | 'unknown';
  /** The first reason against it, or for `yes`, the node that would take over. */
  readonly reason: string;
  /** The command that removes that reason. */
  readonly next: string | null;
}

export const hypotheticalCause: Cause = { kind: 'operator', by: 'you', reason: '' };

/** What Assess would decide if the chain is as Watch last saw it. The plan is not stored. */
export const simulateAssess = (
  snapshot: ValidatorSnapshot,
  config: ValidatorConfig,
  {
    kind,
    health,
    cause,
  }: {
    readonly kind: 'failover' | 'switchover';
    readonly health: DisplayHealth;
    readonly cause: Cause;
  },
): Assessment =>
  assessRequest({
    ...snapshot,
    ...toValidatorState(snapshot, config),
    configHash: '',
    verdict: health === 'unknown' ? 'unobservable' : health,
    paused: snapshot.pause ?? null,
    nowMs: epochMs(snapshot.atMs),
    request: { execution: 'supposed' as ExecutionName, kind, cause },
    dryRun: false,
    approvalAlways: false,
    window: null,
  });

const no = (reason: string, next: string | null): CouldMove => ({ answer: 'no', reason, next });
const unknown = (reason: string): CouldMove => ({ answer: 'unknown', reason, next: null });

export const checkCouldMove = (
  snapshot: ValidatorSnapshot,
  health: DisplayHealth,
  nodes: readonly NodeView[],
): CouldMove => {
  const { validator, config, pause, readErrors } = snapshot;
  const doctor = `baton doctor ${validator}`;
  if (readErrors.malformed !== null)
    return no(`It cannot be read: ${readErrors.malformed}.`, doctor);
  if (readErrors.unreachable || !config) return unknown('Part of its state could not be read.');
  if (snapshot.restored) {
    return no('The table is a restored copy.', 'baton adopt-table validators.yaml');
  }
  if (pause)
    return no(`It is paused by ${getPrincipalName(pause.by)}.`, `baton resume ${validator}`);

  const assessment = simulateAssess(snapshot, config, {
    kind: 'failover',
    // For a holder that signs in an unsettled term, Assess would not look at the standbys.
    health: health === 'healthy' && snapshot.lease?.phase === 'RELEASED' ? 'failing' : health,
    cause: hypotheticalCause,
  });
  if (assessment.decision === 'proceed') {
    if (!isPlacementKnown(snapshot)) return unknown('Its machines may be drained or full.');
    const { candidate } = assessment.plan;
    return nodes.some(({ id, guard }) => id === candidate && guard === 'alive')
      ? { answer: 'yes', reason: `to ${getNodeName(snapshot, candidate)}`, next: null }
      : unknown(`The age of the report of ${getNodeName(snapshot, candidate)} is not known.`);
  }
  if (assessment.code === 'ClaimRunning')
    return no('A failover is already running.', assessment.next);
  if (assessment.code === 'NoCandidate') {
    const ownKey = snapshot.lease && findOwnKeyRefusal({ ...snapshot, config }, snapshot.lease);
    return no(assessment.sentence, ownKey ? ownKey.next : 'baton recover --help');
  }
  if (assessment.code !== 'CandidateNotReady')
    return no(replaceIdsWithNames(snapshot, assessment.sentence), assessment.next);
  const standbys = nodes.filter(({ holder }) => !holder);
  const isUnavailable = ({ id }: NodeView): boolean =>
    findUnavailability({ ...snapshot, config }, snapshot.lease, id, { isDown: false }) !== null;
  if (standbys.every(isUnavailable)) {
    return no(replaceIdsWithNames(snapshot, assessment.sentence), assessment.next);
  }
  const quarantinedStandby = standbys.find(({ quarantined, drain }) => quarantined && !drain);
  return quarantinedStandby
    ? no(
        `No standby: ${quarantinedStandby.name} has not been brought back since the last failover.`,
        `baton readmit ${validator} ${quarantinedStandby.name}`,
      )
    : no(replaceIdsWithNames(snapshot, assessment.sentence), doctor);
};
