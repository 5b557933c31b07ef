import type { IndexEntry } from '../../../adapters/aws/stores/incidents.ts';
import { logAndReturn } from '../../../adapters/os/failure-log.ts';
import { mapConcurrently } from '../../../adapters/os/map-concurrently.ts';
import {
  getSlotName,
  hasRecovered,
  type Incident,
} from '../../../core/failover/fencing/incident.ts';
import type { ApprovalRecord } from '../../../core/safety/approval.ts';
import { buildIncidentPage, buildIncidentResolution } from '../../../core/alerts/incident.ts';
import { firstSenderMs } from '../../../core/problems/kinds.ts';
import { noteNews, sendAlert } from '../../alerts/send-alert.ts';
import { manyDown, sendUnlessFolded } from '../../alerts/shared-cause.ts';
import type { Deps } from '../../middleware/deps.ts';
import { isStillLost, readMachineRequest, type MachineRequest } from '../../queries/incident.ts';

/**
 * Pages about each open incident, frees the executions that wait for its request in vain, and
 * resolves it. Every watcher does this, and the sender lets one of them publish.
 */

type TrackDeps = Pick<
  Deps,
  'clock' | 'randomHex' | 'records' | 'lease' | 'limits' | 'approvals' | 'taskCanceller' | 'notify'
>;

interface Tracking {
  readonly deps: TrackDeps;
  readonly vantage: string;
  readonly signal: AbortSignal;
}

const maxConcurrent = 10;
/** After this time, a watcher finishes what another has begun. */
const takeOverMs = 30_000;

const haveAllRecovered = async (
  { deps, vantage, signal }: Tracking,
  { members, openedMs }: Incident,
): Promise<boolean> => {
  const openForMs = deps.clock.epochMs() - openedMs;
  for (const member of members) {
    const [lease, report, watched] = await Promise.all([
      deps.lease.read(member.validator, signal),
      deps.records.readReport(member.validator, member.node, signal),
      deps.records.readWatch(member.validator, vantage, signal),
    ]);
    if (!hasRecovered(member, { lease, report, verdict: watched?.state, openForMs })) return false;
  }
  return true;
};

/** A machine that came back before anything moved does not count towards the hourly limits. */
const releaseUnusedSlots = async (
  { deps, signal }: Tracking,
  incident: Incident,
): Promise<void> => {
  const release = { execution: getSlotName(incident), calls: false, nowMs: deps.clock.epochMs() };
  const moved = await Promise.all(
    incident.members.map(
      async ({ validator, term }) => (await deps.lease.read(validator, signal))?.term !== term,
    ),
  );
  if (moved.includes(true)) return;
  for (const chain of new Set(incident.members.map((member) => member.chain))) {
    await deps.limits.releaseSlot(chain, release, signal);
  }
};

const resolve = async (tracking: Tracking, incident: Incident): Promise<void> => {
  const { deps, vantage, signal } = tracking;
  const closed = {
    ...incident,
    version: incident.version + 1,
    closedMs: deps.clock.epochMs(),
    writer: deps.randomHex(4),
  };
  if (!(await deps.records.incidents.write(closed, signal))) return;
  const alert = { key: closed.page, vantage, notice: buildIncidentResolution(closed) };
  if (!(await sendAlert(deps, alert, signal))) return;
  await deps.records.incidents.unlist(incident.id, signal);
  await releaseUnusedSlots(tracking, incident);
};

/** The request for approval is the better page, because it says how to answer. */
const pageIfDue = async (
  { deps, vantage, signal }: Tracking,
  incident: Incident,
  request: ApprovalRecord | undefined,
): Promise<void> => {
  const { page: key, machine, members, openedMs, isPaged } = incident;
  const expectsRequest = request !== undefined || members.some(({ mode }) => mode === 'approve');
  const isEarly = deps.clock.epochMs() - (request?.createdAtMs ?? openedMs) < firstSenderMs;
  if (isPaged || (expectsRequest && isEarly)) return;
  const alert = { key, vantage, notice: buildIncidentPage(incident) };
  const caused = { ...alert, cause: manyDown, subject: machine };
  const delivery = await sendUnlessFolded(deps, caused, signal);
  if (delivery === 'failed') return;
  // Its item then shows that there is no page to resolve.
  if (delivery === 'folded') await noteNews(deps, alert, signal);
  const paged = {
    ...incident,
    version: incident.version + 1,
    isPaged: true,
    writer: deps.randomHex(4),
  };
  await deps.records.incidents.write(paged, signal);
};

/** Watch starts each of them again, and Assess then finds out what it needs. */
const withdrawOutdated = async (
  tracking: Tracking,
  incident: Incident,
  request: MachineRequest<ApprovalRecord>,
): Promise<void> => {
  const { deps, signal } = tracking;
  const isLost = await isStillLost(deps, incident, signal);
  const reason = isLost
    ? `the request for all validators of ${incident.name} is closed`
    : `${incident.name} responds again`;
  await mapConcurrently(incident.members, maxConcurrent, async ({ validator }) => {
    const open = await deps.approvals.findOpen(validator, signal);
    if (open?.state !== 'pending' || open.expiresAtMs <= deps.clock.epochMs()) return;
    const isShared = open.joins !== undefined || open.id === request.record.id;
    const isInForce = request.state === 'pending' && (open.joins ?? open.id) === request.record.id;
    if (!isShared || (isLost && isInForce)) return;
    const attempts = await deps.records.journal.readAttempts(validator, signal);
    if (attempts.some(({ execution, end }) => execution === open.execution && end)) return;
    await deps.taskCanceller.sendWithdrawn(open.token, signal, reason);
  });
};

const track = async (tracking: Tracking, entry: IndexEntry): Promise<void> => {
  const { deps, signal } = tracking;
  const incident = await deps.records.incidents.read(entry.machine, signal);
  const nowMs = deps.clock.epochMs();
  if (incident?.id !== entry.id) {
    if (nowMs - entry.openedMs >= takeOverMs) await deps.records.incidents.unlist(entry.id, signal);
    return;
  }
  if (incident.closedMs !== undefined) {
    if (nowMs - incident.closedMs >= takeOverMs) await resolve(tracking, incident);
    return;
  }
  const read = (id: string): Promise<ApprovalRecord | undefined> => deps.approvals.read(id, signal);
  const request = await readMachineRequest(deps, { incident, read }, signal);
  if (request) await withdrawOutdated(tracking, incident, request);
  if (await haveAllRecovered(tracking, incident)) await resolve(tracking, incident);
  else await pageIfDue(tracking, incident, request?.record);
};

/** @returns whether any incident is open. */
export const trackIncidents = async (
  deps: TrackDeps,
  vantage: string,
  signal: AbortSignal,
): Promise<boolean> => {
  const entries = await deps.records.incidents.list(signal);
  await mapConcurrently(entries, maxConcurrent, (entry) =>
    track({ deps, vantage, signal }, entry).catch(
      logAndReturn(`Tracking the loss of ${entry.machine}`, undefined),
    ),
  );
  return entries.length > 0;
};
