import { mapConcurrently } from '../../adapters/os/map-concurrently.ts';
import { logAndReturn, logFailure } from '../../adapters/os/failure-log.ts';
import { isSettledByMove, listMoveProgress, type MoveFacts } from '../../core/drain/moves.ts';
import { needsDetails, type MachineFacts, type Tenant } from '../../core/drain/obstacles.ts';
import {
  getDrainProgress,
  isUnfinishedMove,
  type DrainFacts,
  type DrainProgress,
} from '../../core/drain/progress.ts';
import {
  findDrain,
  listExcludedMachines,
  type Drain,
  type DrainRecord,
  type ListPurpose,
} from '../../core/drain/record.ts';
import { BatonError } from '../../core/errors.ts';
import { isByWatch } from '../../core/failover/attempts.ts';
import {
  getMoveExecution,
  type Batch,
  type BatchMove,
} from '../../core/failover/requests/batch.ts';
import { isStartedInTerm } from '../../core/failover/execution-names.ts';
import { estimateReportAge, getGuardLiveness } from '../../core/guard/report-age.ts';
import type { NodeId, ValidatorId } from '../../core/safety/ids.ts';
import { readVerdict } from './reading.ts';
import type { Sources } from './sources.ts';
import { readNodesConfig, type NodesConfig } from './validator.ts';
import { requireValidatorState } from './validator-state.ts';

/** Reads the inputs of core/drain/. */

export type DrainSources = Pick<
  Sources,
  'clock' | 'records' | 'lease' | 'approvals' | 'tableCheck'
>;

/** The size of one BatchGetItem request. */
export const maxConcurrentReads = 100;

const isMalformed = (error: unknown): error is BatonError =>
  error instanceof BatonError && error.code === 'LeaseInvalid';

/** @returns the results, and the validators for which `read` found a malformed item. */
const readEach = async <T>(
  validators: readonly ValidatorId[],
  read: (validator: ValidatorId) => Promise<T | undefined>,
): Promise<{ found: T[]; unreadable: ValidatorId[] }> => {
  const unreadable: ValidatorId[] = [];
  const results = await mapConcurrently(validators, maxConcurrentReads, (validator) =>
    read(validator).catch((error: unknown) => {
      if (!isMalformed(error)) throw error;
      logFailure(`Reading ${validator}`, error);
      unreadable.push(validator);
      return undefined;
    }),
  );
  return { found: results.filter((result) => result !== undefined), unreadable };
};

/** Every enrolled and every prepared validator. */
export const readFleetConfigs = async (
  { records }: Pick<Sources, 'records'>,
  signal: AbortSignal,
): Promise<{ found: NodesConfig[]; unreadable: ValidatorId[] }> => {
  const lists = await Promise.all([records.readFleet(signal), records.monitored.list(signal)]);
  return readEach([...new Set(lists.flat())], (id) => readNodesConfig({ records }, id, signal));
};

const details = ['paused', 'reports', 'guardFacts', 'quarantined', 'pendingOrders'] as const;

const readDetails = async (
  sources: Pick<Sources, 'records' | 'lease' | 'clock'>,
  { config, lease }: Tenant,
  signal: AbortSignal,
): Promise<Pick<Tenant, (typeof details)[number] | 'silent'>> => {
  const nodes = config.nodes.map(({ id }) => id);
  const { records, clock } = sources;
  const [{ paused, reports, guardFacts, quarantined, pendingOrders }, notes] = await Promise.all([
    requireValidatorState(sources, { config, only: details, known: { lease } }, signal),
    records.journal
      .readSurvey([config.id], signal)
      .catch(logAndReturn("Reading the survey's notes", undefined)),
  ]);
  const nowMs = clock.epochMs();
  const note = notes?.get(config.id)?.reports;
  const silent = nodes.filter((node) => {
    const age = reports[node] && note && estimateReportAge(reports[node], [note], nowMs);
    return age !== undefined && getGuardLiveness(age, false) === 'silent';
  });
  return { paused, reports, guardFacts, silent, quarantined, pendingOrders };
};

const readFailoverTarget = async (
  { records, clock }: Pick<Sources, 'records' | 'clock'>,
  { config, lease }: Tenant,
  signal: AbortSignal,
): Promise<NodeId | undefined> => {
  if (!lease) return undefined;
  const attempts = await records.journal.readAttempts(config.id, signal);
  return attempts
    .filter(isByWatch)
    .filter(({ execution, end }) => !end && isStartedInTerm(execution, lease.term))
    .find(({ move }) => clock.epochMs() < (move?.answerByMs ?? 0))?.move?.to;
};

/** Reads every configuration of the fleet, and the leases of those that name one of the machines. */
export const readMachineFacts = async (
  sources: Pick<Sources, 'clock' | 'records' | 'lease' | 'tableCheck'>,
  drain: ListPurpose,
  signal: AbortSignal,
): Promise<MachineFacts> => {
  const [fleet, table] = await Promise.all([
    readFleetConfigs(sources, signal),
    sources.tableCheck.safety(signal),
  ]);
  const machines = new Set(drain.machines.map(({ id }) => id));
  const concerned = new Map(
    fleet.found
      .filter(({ config }) => config.nodes.some(({ id }) => machines.has(id)))
      .map((entry) => [entry.config.id, entry]),
  );
  const tenants = await readEach([...concerned.keys()], async (validator) => {
    const entry = concerned.get(validator) as NodesConfig;
    const tenant = { ...entry, lease: await sources.lease.read(validator, signal) };
    const hasDetails = needsDetails(drain, tenant);
    const isStandby = tenant.lease !== undefined && !machines.has(tenant.lease.holder);
    return {
      ...tenant,
      ...(isStandby && { failsOverTo: await readFailoverTarget(sources, tenant, signal) }),
      ...(hasDetails && (await readDetails(sources, tenant, signal))),
    };
  });
  const needsLoads = tenants.found.some(
    (tenant) => needsDetails(drain, tenant) && tenant.config.nodes.some(({ capacity }) => capacity),
  );
  const rest = needsLoads ? fleet.found.filter(({ config }) => !concerned.has(config.id)) : [];
  const others = await mapConcurrently(rest, maxConcurrentReads, async ({ config }) => ({
    config,
    lease: await sources.lease
      .read(config.id, signal)
      .catch(logAndReturn(`Reading the lease of ${config.id}`, undefined)),
  }));
  return {
    tenants: tenants.found,
    others,
    unreadable: [...fleet.unreadable, ...tenants.unreadable].toSorted(),
    restoredTable: table.next === undefined ? null : { message: table.sentence, next: table.next },
  };
};

const readMoveFacts = async (
  { records, lease: leases, clock }: Pick<Sources, 'records' | 'lease' | 'clock'>,
  { batch, move }: { readonly batch: Batch; readonly move: BatchMove },
  signal: AbortSignal,
): Promise<MoveFacts> => {
  const { validator } = move;
  const execution = getMoveExecution(batch, move);
  const first = await leases.read(validator, signal);
  if (isSettledByMove(first, move, execution)) return { lease: first };
  const isOvertaken = first?.term !== move.term && first?.claim !== execution;
  const [attempts, history] = await Promise.all([
    records.journal.readAttempts(validator, signal),
    isOvertaken ? records.readHistory(validator, signal) : [],
  ]);
  const attempt = attempts.find((entry) => entry.execution === execution);
  // The execution may have settled and ended between the two reads.
  const lease = attempt?.end ? await leases.read(validator, signal) : first;
  const isUnconfirmed = attempt?.end !== undefined && lease?.phase === 'RELEASED';
  return {
    lease,
    attempt,
    wasSettled: history.some((entry) => entry.execution === execution),
    isInactive:
      isUnconfirmed && (await readVerdict({ records, clock }, validator, signal)) === 'inactive',
  };
};

/** A malformed item stops the list, which would otherwise wait for it for ever. */
export const toMalformedMove = (error: unknown): MoveFacts => {
  if (!isMalformed(error)) throw error;
  return { lease: undefined, malformed: error.message };
};

/** @throws BatonError LeaseInvalid if the list is missing. */
export const requireBatch = async (
  { records }: Pick<Sources, 'records'>,
  drain: Drain,
  signal: AbortSignal,
): Promise<Batch> => {
  const batch = await records.batches.read(drain.id, signal);
  if (batch) return batch;
  throw new BatonError('LeaseInvalid', `the list of moves ${drain.id} is not in the table`, {
    fix: 'baton status',
  });
};

/**
 * Reads only the moves that have had their turn, and the rest of the fleet only after the last.
 * @throws BatonError LeaseUnreachable or LeaseInvalid.
 */
export const readDrainFacts = async (
  sources: DrainSources,
  { record, drain }: { readonly record: DrainRecord; readonly drain: Drain },
  signal: AbortSignal,
): Promise<DrainFacts> => {
  const batch = await requireBatch(sources, drain, signal);
  const moves = new Map<string, MoveFacts>();
  await mapConcurrently(batch.moves.slice(0, drain.started), maxConcurrentReads, async (move) => {
    moves.set(
      move.validator,
      await readMoveFacts(sources, { batch, move }, signal).catch(toMalformedMove),
    );
  });
  const [lead] = batch.moves;
  const mayBeAsking =
    lead !== undefined &&
    batch.policies.length > 0 &&
    moves.get(lead.validator)?.lease?.term === lead.term;
  const approval = mayBeAsking
    ? await sources.approvals.waiting(lead.validator, signal)
    : undefined;
  const nowMs = sources.clock.epochMs();
  const hasMovesLeft =
    !drain.end && listMoveProgress({ drain, batch, facts: moves, nowMs }).some(isUnfinishedMove);
  const scope = { ...drain, machines: listExcludedMachines(record, drain) };
  const isChecked = scope.machines.length > 0 && !hasMovesLeft;
  const machines = isChecked ? await readMachineFacts(sources, scope, signal) : null;
  return { record, drain, batch, moves, approval, machines, nowMs };
};

/** Undefined if no such list is stored, or if it ended long ago and excludes no machine. */
export const readDrainProgress = async (
  sources: DrainSources,
  id: string,
  signal: AbortSignal,
): Promise<DrainProgress | undefined> => {
  const record = await sources.records.drains.read(signal);
  const drain = findDrain(record, id);
  return drain && getDrainProgress(await readDrainFacts(sources, { record, drain }, signal));
};
