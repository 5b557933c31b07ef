import { logAndReturn } from '../../adapters/os/failure-log.ts';
import { getEndReason, type Attempt } from '../../core/failover/attempts.ts';
import { isStartedInTerm } from '../../core/failover/execution-names.ts';
import { findMember, isAffected, type Incident } from '../../core/failover/fencing/incident.ts';
import type { Cause } from '../../core/failover/plan.ts';
import { describeLoss, formatIncidentTitle } from '../../core/alerts/incident.ts';
import type { ValidatorSnapshot } from '../../core/problems/snapshot.ts';
import type { Deps } from '../middleware/deps.ts';
import { readIncident } from '../queries/incident.ts';

/** Of a lost machine's failovers that end for one reason, only the first notifies operators. */

interface Ending {
  readonly snapshot: ValidatorSnapshot;
  readonly attempt: Attempt;
  readonly cause: Cause;
  /** The validator signs again. */
  readonly isBack: boolean;
}

interface Paging {
  readonly repeated?: true;
  readonly incident?: { readonly page: string; readonly subject: string; readonly intro: string };
}

const belongsTo = (incident: Incident, { snapshot, attempt }: Ending): boolean => {
  const { validator, lease, reports } = snapshot;
  const member = findMember(incident, validator);
  if (!member) return false;
  const { closedMs = Infinity } = incident;
  const startedMs =
    snapshot.attempts.find(({ execution }) => execution === attempt.execution)?.startedMs ??
    attempt.startedMs;
  const hasMoved = lease?.claim === attempt.execution && isStartedInTerm(lease.claim, member.term);
  return (
    startedMs <= closedMs &&
    (hasMoved || isAffected(member, { lease, report: reports[member.node] }))
  );
};

const findPaging = async (
  deps: Pick<Deps, 'records'>,
  ending: Ending,
  signal: AbortSignal,
): Promise<Paging> => {
  const { snapshot, attempt, isBack } = ending;
  const { config } = snapshot;
  if (!config) return {};
  const incidents = await Promise.all(
    config.nodes.map(({ id }) => readIncident(deps, config, id, signal)),
  );
  const incident = incidents.find((found) => found && belongsTo(found, ending));
  if (!incident) return {};
  const reason = getEndReason(attempt);
  const report = { reason, execution: attempt.execution };
  if (!(await deps.records.incidents.markReported(incident.id, report, signal))) {
    return { repeated: true };
  }
  // The incident's page may be resolved at any moment, and must not be opened again after that.
  if (isBack || incident.closedMs !== undefined) return {};
  const subject = `Baton: ${reason}, ${formatIncidentTitle(incident)}`.slice(0, 100);
  const intro = `${describeLoss(incident)} The failover of ${config.id} is the first to end this way. Baton sends no further alert for others that end the same way.`;
  return { incident: { page: incident.page, subject, intro } };
};

/** If the incident cannot be read, the execution reports its end by itself. */
export const joinIncidentPage = async (
  deps: Pick<Deps, 'records'>,
  ending: Ending,
  signal: AbortSignal,
): Promise<Paging> =>
  ending.cause.kind === 'operator' || ending.attempt.end?.name === 'Done'
    ? {}
    : findPaging(deps, ending, signal).catch(
        logAndReturn('Reading whether the machine is lost', {}),
      );
