import { logAndReturn } from '../../../adapters/os/failure-log.ts';
import { mapConcurrently } from '../../../adapters/os/map-concurrently.ts';
import type { MoveFacts, MoveProgress } from '../../../core/drain/moves.ts';
import { listReadyPeers, type MachineFacts, type Tenant } from '../../../core/drain/obstacles.ts';
import { getDrainProgress, type DrainFacts } from '../../../core/drain/progress.ts';
import { getExcludedNodes, type Drain, type DrainRecord } from '../../../core/drain/record.ts';
import { parseValidatorFromExecution } from '../../../core/failover/execution-names.ts';
import { getActivePause, type Pause } from '../../../core/failover/limits/pause.ts';
import { listAsked } from '../../../core/guard/peer-reliance.ts';
import {
  getStrictSinceMs,
  isReadyToConfirm,
  isTurnDue,
  maxTakeTermMs,
  type ObservedDrain,
} from '../../../core/reconcile/drain.ts';
import { toExecutionStatus } from '../../../core/reconcile/executions.ts';
import type { ValidatorId } from '../../../core/safety/ids.ts';
import { durationMs } from '../../../core/safety/time.ts';
import type { Deps } from '../../middleware/deps.ts';
import { readFreeze } from '../../queries/breaker.ts';
import {
  maxConcurrentReads,
  readDrainFacts,
  readMachineFacts,
  toMalformedMove,
} from '../../queries/drain.ts';
import { observePeers } from '../../queries/peer-reliance.ts';
import { idleReportTimeoutMs, waitForNewReports } from '../../queries/reports.ts';
import type { WatchDeps } from '../watch-state.ts';

/** Reads what `decideDrain` needs, and each part only when the decision depends on it. */

type ObserveDeps = Pick<Deps, WatchDeps>;

/** DescribeExecution refills at 15 requests a second. */
const maxDescribed = 25;
/** The list of running executions may lag by a few seconds. */
const listLagMs = 60_000;
const peerPollMs = durationMs(1_000);

const readWaiting = async (
  { records, lease: leases }: ObserveDeps,
  facts: DrainFacts,
  signal: AbortSignal,
): Promise<Pick<ObservedDrain, 'moves' | 'pauses'>> => {
  const moves = new Map(facts.moves);
  const pauses = new Map<string, Pause>();
  const waiting = facts.batch.moves.slice(facts.drain.started);
  const read = async (validator: ValidatorId): Promise<MoveFacts> => {
    const [lease, stored] = await Promise.all([
      leases.read(validator, signal),
      records.readPause(validator, signal),
    ]);
    const pause = getActivePause(stored, facts.nowMs);
    if (pause) pauses.set(validator, pause);
    return { lease };
  };
  await mapConcurrently(waiting, maxConcurrentReads, async ({ validator }) => {
    moves.set(validator, await read(validator).catch(toMalformedMove));
  });
  return { moves, pauses };
};

/** One request lists the running executions, so only the others are looked up. */
const readExecutions = async (
  { workflow, executions, clock }: ObserveDeps,
  moving: readonly MoveProgress[],
  signal: AbortSignal,
): Promise<ObservedDrain['executions']> => {
  const running = new Set((await workflow.list({ running: true }, signal)).map(({ name }) => name));
  const others = moving.filter(({ execution }) => !running.has(execution)).slice(0, maxDescribed);
  const entries = others.map(async ({ execution }) => {
    const found = await executions.find(execution, signal);
    const status = found
      ? toExecutionStatus(found, clock.epochMs())
      : { state: 'missing' as const };
    return [execution, status] as const;
  });
  return new Map(await Promise.all(entries));
};

/**
 * The executions that may have read the exclusion before it became strict, and not yet have written
 * the lease. One that has settled its term takes no other.
 */
const findContenders = async (
  { workflow, records }: ObserveDeps,
  { machines, nowMs }: DrainFacts,
  signal: AbortSignal,
): Promise<string[]> => {
  const running = Map.groupBy(
    (await workflow.list({ running: true }, signal)).map(({ name }) => name),
    parseValidatorFromExecution,
  );
  const tenants = machines?.tenants.filter(({ lease }) => lease !== undefined) ?? [];
  const found = await mapConcurrently(tenants, maxConcurrentReads, async ({ config, lease }) => {
    const [attempts, history] = await Promise.all([
      records.journal.readAttempts(config.id, signal),
      records.readHistory(config.id, signal),
    ]);
    const recent = attempts.filter(({ startedMs }) => nowMs - startedMs < listLagMs);
    const finished = new Set([
      ...[...attempts.filter(({ end }) => end), ...history].map(({ execution }) => execution),
      ...(lease?.phase === 'HELD' ? [lease.claim] : []),
    ]);
    return [...(running.get(config.id) ?? []), ...recent.map(({ execution }) => execution)].filter(
      (execution) => !finished.has(execution),
    );
  });
  return found.flat();
};

/**
 * A last report may be that of a guard that is dead or cut off. So a member, or a holder that may
 * sign on promises, counts only once it reports again.
 */
const verifyPeers = async (
  deps: ObserveDeps,
  { record, drain }: DrainFacts,
  machines: MachineFacts,
  signal: AbortSignal,
): Promise<MachineFacts> => {
  const scope = { drain, excluded: getExcludedNodes(record) };
  const verify = async (tenant: Tenant): Promise<Tenant> => {
    const { config, lease, isPrepared, reports: before = {} } = tenant;
    if (lease && listAsked(tenant).length > 0) {
      const nodes = drain.machines.map(({ id }) => id);
      return { ...tenant, ...(await observePeers(deps, { lease, nodes }, signal)), lease };
    }
    if (config.custody !== 'gate' || isPrepared) return tenant;
    const peers = listReadyPeers(tenant, scope);
    const fresh = await waitForNewReports(
      deps,
      {
        validator: config.id,
        nodes: peers,
        watched: peers,
        before,
        withinMs: idleReportTimeoutMs,
        pollMs: peerPollMs,
        isEnough: (reports, silent) =>
          listReadyPeers({ ...tenant, reports, silent }, scope).length > 0,
      },
      signal,
    );
    return { ...tenant, ...fresh };
  };
  return { ...machines, tenants: await Promise.all(machines.tenants.map(verify)) };
};

/** The leases are read last, so that they show the term of any execution that has ended meanwhile. */
const confirmSafety = async (
  deps: ObserveDeps,
  facts: DrainFacts,
  signal: AbortSignal,
): Promise<Pick<ObservedDrain, 'contenders' | 'machines'>> => {
  const isQuiet = facts.nowMs - (getStrictSinceMs(facts) ?? Infinity) >= maxTakeTermMs;
  const contenders = isQuiet ? [] : await findContenders(deps, facts, signal);
  if (contenders.length > 0) return { contenders, machines: facts.machines };
  const machines = await readMachineFacts(deps, facts.drain, signal);
  return { contenders, machines: await verifyPeers(deps, facts, machines, signal) };
};

/** @param options.checksExecutions also ask the workflow engine about the moves under way. */
export const observeDrain = async (
  deps: ObserveDeps,
  options: { record: DrainRecord; drain: Drain; checksExecutions: boolean },
  signal: AbortSignal,
): Promise<ObservedDrain> => {
  const [facts, frozen] = await Promise.all([
    readDrainFacts(deps, options, signal),
    readFreeze(deps, signal),
  ]);
  const progress = getDrainProgress(facts);
  const moving = progress.moves.filter(({ state }) => state === 'moving');
  const [waiting, executions, confirmation] = await Promise.all([
    isTurnDue(progress) ? readWaiting(deps, facts, signal) : { pauses: new Map() },
    options.checksExecutions && moving.length > 0
      ? readExecutions(deps, moving, signal).catch(
          logAndReturn('Reading the executions', new Map()),
        )
      : new Map(),
    facts.machines && isReadyToConfirm(facts)
      ? confirmSafety(deps, facts, signal)
      : { contenders: null },
  ]);
  return { ...facts, frozen, executions, ...waiting, ...confirmation };
};
