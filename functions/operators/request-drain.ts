import { logAndReturn } from '../../adapters/os/failure-log.ts';
import { mapConcurrently } from '../../adapters/os/map-concurrently.ts';
import { hashJson } from '../../core/canonical.ts';
import { buildUndoNotice } from '../../core/drain/notices.ts';
import {
  addDrain,
  endDrain,
  findDrain,
  getRetryCommand,
  listDrainedMachines,
  listRunningDrains,
  pruneDrains,
  removeExclusions,
  type Drain,
  type DrainedMachine,
  type DrainRecord,
} from '../../core/drain/record.ts';
import {
  checkMove,
  findDrainToJoin,
  requireRoom,
  resolveMachines,
} from '../../core/drain/request.ts';
import { BatonError } from '../../core/errors.ts';
import { truncateText } from '../../core/failover/attempts.ts';
import { buildMoveStart, createBatch, type Batch } from '../../core/failover/requests/batch.ts';
import type {
  DrainRequest,
  RequestResponse,
  StartRequest,
} from '../../core/failover/requests/request.ts';
import { getPrincipalName } from '../../core/safety/approval.ts';
import type { Deps } from '../middleware/deps.ts';
import { maxConcurrentReads, readFleetConfigs, requireBatch } from '../queries/drain.ts';
import { requireConfig } from '../queries/validator.ts';

/** Starts, cancels and undoes drains, and starts and cancels returns. Watch does the rest. */

export type DrainRequestDeps = Pick<Deps, 'clock' | 'records' | 'settings' | 'notify'> & {
  readonly lease: Pick<Deps['lease'], 'read'>;
  readonly workflow: Pick<Deps['workflow'], 'start'>;
};

const maxTries = 8;
/** The batch keeps the whole reason. */
const maxReasonLength = 200;

const buildBatch = async (
  deps: DrainRequestDeps,
  options: { by: string; request: StartRequest; record: DrainRecord; machines: Drain['machines'] },
  signal: AbortSignal,
): Promise<Batch> => {
  const { by, request, record, machines } = options;
  const { id, kind, reason } = request;
  const moves = await mapConcurrently(request.moves, maxConcurrentReads, async (move) => {
    const [{ config, hash }, lease] = await Promise.all([
      requireConfig(deps, move.validator, signal),
      deps.lease.read(move.validator, signal),
    ]);
    checkMove(move, { config, hash, lease, record, drain: { kind, machines, reason } });
    return { ...move, config, configHash: hash, approvalAlways: deps.settings.approvalRequired };
  });
  return createBatch({
    id,
    kind,
    machines: machines.map((machine) => machine.id),
    requester: by,
    reason,
    moves,
    nowMs: deps.clock.epochMs(),
  });
};

const hashContents = (batch: Batch): string =>
  hashJson({ ...batch, createdAtMs: 0, expiresAtMs: 0 });

/** An earlier try of the same request may have stored the list, and got no further. */
const storeBatch = async (
  { records }: DrainRequestDeps,
  batch: Batch,
  signal: AbortSignal,
): Promise<Batch> => {
  if (await records.batches.store(batch, signal)) return batch;
  const [stored, end] = await Promise.all([
    records.batches.read(batch.id, signal),
    records.batches.readEnd(batch.id, signal),
  ]);
  if (stored && !end && hashContents(stored) === hashContents(batch)) return stored;
  throw new BatonError('InputInvalid', `the id ${batch.id} belongs to another list of moves`, {
    field: 'id',
    fix: 'Run the command again.',
  });
};

const findRunning = async (
  deps: DrainRequestDeps,
  { request, record }: { readonly request: StartRequest; readonly record: DrainRecord },
  signal: AbortSignal,
): Promise<Drain | undefined> => {
  const sameKind = listRunningDrains(record).filter(({ kind }) => kind === request.kind);
  const running = await Promise.all(
    sameKind.map(async (drain) => ({ drain, batch: await requireBatch(deps, drain, signal) })),
  );
  return findDrainToJoin(request, running);
};

const start = async (
  by: string,
  request: StartRequest,
  deps: DrainRequestDeps,
  signal: AbortSignal,
): Promise<RequestResponse> => {
  const { id, kind } = request;
  const fleet = kind === 'drain' ? (await readFleetConfigs(deps, signal)).found : [];
  const machines = resolveMachines(
    fleet.map(({ config }) => config),
    request.machines,
  );
  const resolved = { ...request, machines: machines.map((machine) => machine.id) };
  for (let tries = 0; tries < maxTries; tries += 1) {
    const record = await deps.records.drains.read(signal);
    const joined =
      findDrain(record, id) ?? (await findRunning(deps, { request: resolved, record }, signal));
    if (joined) return { by, list: { id: joined.id, attached: joined.id !== id } };

    const planned = await buildBatch(deps, { by, request, record, machines }, signal);
    const batch = await storeBatch(deps, planned, signal);
    const [lead] = batch.moves;
    const atMs = deps.clock.epochMs();
    const reason = truncateText(batch.reason, maxReasonLength);
    const started = lead ? 1 : 0;
    const drain = { id, kind, machines, by, reason, atMs, started, advancedAtMs: atMs };
    const changed = requireRoom(pruneDrains(addDrain(record, drain), atMs));
    if (!(await deps.records.drains.replace(changed, signal))) continue;
    // This only saves the time until Watch's next round, which would start the lead too.
    if (lead) {
      await deps.workflow
        .start(buildMoveStart(batch, lead), signal)
        .catch(logAndReturn(`Starting the first move of ${id}`, false));
    }
    return { by, list: { id, attached: false } };
  }
  throw new BatonError('LeaseUnreachable', `the drains changed ${maxTries} times in between`, {
    reason: 'WriteContention',
    fix: 'Run it again.',
  });
};

/** Ends the batch first, because that is what Assess and TakeTerm check. */
const cancel = async (
  deps: DrainRequestDeps,
  options: { record: DrainRecord; drain: Drain; by: string; verb: string; next: string },
  signal: AbortSignal,
): Promise<DrainRecord> => {
  const { record, drain, by, verb, next } = options;
  const atMs = deps.clock.epochMs();
  await deps.records.batches.end(drain.id, { state: 'cancelled', atMs, by }, signal);
  const message = `${getPrincipalName(by)} ${verb} it.`;
  return endDrain(record, drain.id, { state: 'cancelled', atMs, message, next });
};

const undo = async (
  by: string,
  { machines }: Extract<DrainRequest, { want: 'undo-drain' }>,
  deps: DrainRequestDeps,
  signal: AbortSignal,
): Promise<void> => {
  let undone: DrainedMachine[] = [];
  await deps.records.drains.update(async (record) => {
    undone = listDrainedMachines(record).filter(({ id }) => machines.includes(id));
    if (undone.length === 0) return null;
    let changed = record;
    for (const drain of listRunningDrains(record)) {
      if (!undone.some((machine) => machine.drain.id === drain.id)) continue;
      const options = { record: changed, drain, by, verb: 'undid', next: 'baton status' };
      changed = await cancel(deps, options, signal);
    }
    return removeExclusions(changed, machines);
  }, signal);
  const notices = [...Map.groupBy(undone, ({ drain }) => drain)].map(([drain, own]) =>
    deps.notify.send(buildUndoNotice(drain, own, by), signal),
  );
  await Promise.all(notices);
};

const cancelById = (
  by: string,
  { id }: Extract<DrainRequest, { want: 'cancel-moves' }>,
  deps: DrainRequestDeps,
  signal: AbortSignal,
): Promise<boolean> =>
  deps.records.drains.update((record) => {
    const drain = findDrain(record, id);
    if (!drain) {
      throw new BatonError('MoveUnknown', `no drain or return has the id ${id}`, {
        fix: 'baton status',
      });
    }
    const options = { record, drain, by, verb: 'cancelled', next: getRetryCommand(drain) };
    return drain.end ? null : cancel(deps, options, signal);
  }, signal);

/**
 * Every request can safely be repeated.
 * @param by the caller's ARN, as AWS identified it from the signature.
 */
export const executeDrainRequest = async (
  by: string,
  request: DrainRequest,
  deps: DrainRequestDeps,
  signal: AbortSignal,
): Promise<RequestResponse> => {
  switch (request.want) {
    case 'moves':
      return start(by, request, deps, signal);
    case 'undo-drain':
      await undo(by, request, deps, signal);
      return { by };
    case 'cancel-moves':
      await cancelById(by, request, deps, signal);
      return { by };
  }
};
