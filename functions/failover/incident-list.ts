import { getChain } from '../../chains/registries/chains.ts';
import { hashJson } from '../../core/canonical.ts';
import { assessRequest } from '../../core/failover/assess/assess.ts';
import type { AssessInput } from '../../core/failover/assess/assess-input.ts';
import { watchPrincipal } from '../../core/failover/attempts.ts';
import { createBatch, type Batch } from '../../core/failover/requests/batch.ts';
import type { Incident, Member } from '../../core/failover/fencing/incident.ts';
import { planMoves, type MoveSubject } from '../../core/failover/assess/plan-moves.ts';
import type { DisplayRecord } from '../../core/safety/approval.ts';
import { batchId, type BatchId, type ValidatorId } from '../../core/safety/ids.ts';
import type { Deps } from '../middleware/deps.ts';
import { readMachineRequest } from '../queries/incident.ts';
import { readNodesConfig } from '../queries/validator.ts';
import { requireValidatorState } from '../queries/validator-state.ts';

/** Finds or plans the list of a lost machine's failovers, for Assess. */

type ListDeps = Pick<Deps, 'clock' | 'records' | 'lease' | 'approvals'>;

/** A list that nobody was asked about within this time is planned again. */
const maxUnaskedMs = 60_000;
const maxPlans = 30;

type ListedSubject = MoveSubject & { readonly configHash: string };

/** Watch moves no validator that it only watches, or that has left the machine. */
const readSubject = async (
  deps: ListDeps,
  { member, state }: { member: Member; state: AssessInput },
  signal: AbortSignal,
): Promise<ListedSubject | undefined> => {
  const { validator } = member;
  const [stored, lease] = await Promise.all([
    deps.records.readConfig(validator, signal),
    deps.lease.read(validator, signal),
  ]);
  if (!stored || stored.config.policy.mode === 'watch' || lease?.term !== member.term)
    return undefined;
  const { config, hash: configHash } = stored;
  const only = ['paused', 'reports', 'quarantined'] as const;
  return {
    ...(await requireValidatorState(deps, { config, only }, signal)),
    configHash,
    lease,
    // A machine that did not respond to this assessment takes no other validator either.
    silent: state.silent,
    // A quiet standby's height is old. Each failover compares its own with the chain.
    head: null,
  };
};

/** The other validators on the machines that the subjects may move to, which use their capacity. */
const readTenants = async (
  deps: ListDeps,
  subjects: readonly MoveSubject[],
  signal: AbortSignal,
): Promise<MoveSubject[]> => {
  const own = subjects.map(({ config }) => config.id);
  const lists = await Promise.all(
    own.map((id) => deps.records.machines.readNeighbours(id, signal)),
  );
  const read = async (id: ValidatorId): Promise<MoveSubject[]> => {
    const [stored, lease] = await Promise.all([
      readNodesConfig(deps, id, signal),
      deps.lease.read(id, signal),
    ]);
    return stored ? [{ config: stored.config, lease }] : [];
  };
  const others = [...new Set(lists.flat())].filter((id) => !own.includes(id));
  return (await Promise.all(others.map(read))).flat();
};

const planList = async (
  deps: ListDeps,
  { id, incident, state }: { id: BatchId; incident: Incident; state: AssessInput },
  signal: AbortSignal,
): Promise<Batch> => {
  const read = incident.members.map((member) => readSubject(deps, { member, state }, signal));
  const subjects = (await Promise.all(read)).filter((subject) => subject !== undefined);
  const nodes = [...new Set(incident.members.map(({ node }) => node))];
  const { moves } = planMoves(
    [...subjects, ...(await readTenants(deps, subjects, signal))],
    { kind: 'lost-machine', nodes, validators: subjects.map(({ config }) => config.id) },
    state.drains,
  );
  return createBatch({
    id,
    kind: 'lost-machine',
    machines: nodes.slice(0, 1),
    requester: watchPrincipal,
    reason: `${state.config.id} is down, and no guard on ${incident.name} responds.`,
    nowMs: state.nowMs,
    moves: subjects.flatMap(({ config, configHash }) => {
      const needsOperator = getChain(config).standbyNeedsOperator?.(config.chain) ?? false;
      const approvalAlways = state.approvalAlways || needsOperator;
      return moves
        .filter(({ validator }) => validator === config.id)
        .map(({ from, to, term }) => ({ config, configHash, from, to, term, approvalAlways }));
    }),
  });
};

const deriveId = (...parts: readonly string[]): BatchId =>
  batchId.parse(hashJson(parts).slice(0, 12));

/**
 * Concurrent assessments derive the same id, so the first list that is stored is everyone's.
 * @returns undefined if this failover has nothing to do with a list.
 */
export const findIncidentList = async (
  deps: ListDeps,
  { incident, state }: { readonly incident: Incident; readonly state: AssessInput },
  signal: AbortSignal,
): Promise<BatchId | undefined> => {
  const { batches } = deps.records;
  const alone = assessRequest(state);
  if (alone.decision === 'refused' || state.request.cause.by !== watchPrincipal) return undefined;
  const read = (id: string): Promise<DisplayRecord | undefined> =>
    deps.approvals.readForDisplay(id, signal);
  const request = await readMachineRequest(deps, { incident, read }, signal);
  if (request?.record.batch && request.state !== 'over') return request.record.batch.id;
  // A validator in mode auto follows the list too, so that it leaves the others their places.
  const mayAsk = alone.approvalRequired || incident.members.some(({ mode }) => mode === 'approve');
  if (!mayAsk) return undefined;
  let id = deriveId(incident.id, request?.record.id ?? '');
  for (let plans = 0; plans < maxPlans; plans += 1) {
    const stored = await batches.read(id, signal);
    if (!stored) await batches.store(await planList(deps, { id, incident, state }, signal), signal);
    if (!stored || state.nowMs - stored.createdAtMs < maxUnaskedMs) return id;
    id = deriveId(id);
  }
  return undefined;
};
