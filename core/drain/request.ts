import { nodeName, type ValidatorConfig } from '../config/config.ts';
import { BatonError } from '../errors.ts';
import type { Batch, BatchMove } from '../failover/requests/batch.ts';
import type { StartRequest } from '../failover/requests/request.ts';
import { indexMachines, listMachines, type Fleet } from '../failover/placement/machines.ts';
import type { NodeId } from '../safety/ids.ts';
import type { Lease } from '../safety/lease.ts';
import {
  formatMachineNames,
  getRetryCommand,
  type Drain,
  type DrainRecord,
  type ListPurpose,
  nameList,
} from './record.ts';

/** Validates a requested list of moves against what is stored. */

/**
 * Adds the other node ids of the same machines, because a reboot stops those too. A name that
 * several machines have is replaced by the id, so that every suggested command is unambiguous.
 * @throws BatonError InputInvalid if no validator has a node with one of the ids.
 */
export const resolveMachines = (fleet: Fleet, ids: readonly NodeId[]): Drain['machines'] => {
  const all = listMachines(fleet);
  const byId = indexMachines(all);
  const names = all.flatMap(({ nodes }) => [...new Set(nodes.map(({ node }) => node.name))]);
  const machines = ids.map((id) => {
    const machine = byId.get(id);
    if (machine) return machine;
    throw new BatonError('InputInvalid', `no validator has a node with the id ${id}`, {
      field: 'machines',
      fix: 'baton status',
    });
  });
  return [...new Set(machines)].flatMap((machine) => {
    const isUnique = names.indexOf(machine.name) === names.lastIndexOf(machine.name);
    return machine.ids.map((id) => ({ id, name: isUnique ? machine.name : machine.id }));
  });
};

interface RunningList {
  readonly drain: Drain;
  readonly batch: Pick<Batch, 'moves'>;
}

/**
 * The running list that already does all that the request asks for, if any. A machine or a
 * validator is in at most one running list of a kind.
 * @throws BatonError MovePlanned if a running list does only a part of it.
 */
export const findDrainToJoin = (
  request: Pick<StartRequest, 'kind' | 'machines' | 'moves'>,
  running: readonly RunningList[],
): Drain | undefined => {
  const isDrain = request.kind === 'drain';
  const wanted = isDrain ? request.machines : request.moves.map(({ validator }) => validator);
  for (const { drain, batch } of running) {
    const covered = new Set<string>(
      isDrain ? drain.machines.map(({ id }) => id) : batch.moves.map(({ validator }) => validator),
    );
    const shared = wanted.filter((id) => covered.has(id));
    if (shared.length === wanted.length) return drain;
    if (shared.length === 0) continue;
    const message = isDrain
      ? `a drain of ${formatMachineNames(drain.machines)} is already running`
      : `the running ${nameList(drain)} already moves ${shared[0]}`;
    throw new BatonError('MovePlanned', message, {
      fix: `Leave that out, or wait until it has ended: ${getRetryCommand(drain)}`,
    });
  }
  return undefined;
};

interface StoredFacts {
  readonly config: ValidatorConfig;
  readonly hash: string;
  readonly lease: Lease | undefined;
  readonly record: DrainRecord;
  readonly drain: ListPurpose;
}

const explainOutdated = (move: BatchMove, facts: StoredFacts): string | null => {
  const { config, hash, lease, record } = facts;
  if (hash !== move.config) return 'its configuration has changed';
  if (lease?.term !== move.term || lease.holder !== move.from || lease.phase !== 'HELD') {
    return `${nodeName(config, move.from)} does not hold it in term ${move.term}`;
  }
  const isDrained = record.exclusions.some(({ node }) => node === move.to);
  return isDrained ? `${nodeName(config, move.to)} is drained` : null;
};

const explainInvalid = ({ from, to }: BatchMove, { config, drain }: StoredFacts): string | null => {
  const isDrained = (node: NodeId): boolean => drain.machines.some(({ id }) => id === node);
  if (!config.nodes.some(({ id }) => id === to)) return `${to} is not one of its nodes`;
  if (isDrained(to)) return `${nodeName(config, to)} is one of the machines to drain`;
  if (drain.kind === 'drain' && !isDrained(from)) {
    return `${nodeName(config, from)} is not one of the machines to drain`;
  }
  return null;
};

/** @throws BatonError PlanChanged if the move is out of date, or InputInvalid if it never fitted. */
export const checkMove = (move: BatchMove, facts: StoredFacts): void => {
  const fix = getRetryCommand(facts.drain);
  const outdated = explainOutdated(move, facts);
  if (outdated !== null) {
    const message = `the move of ${move.validator} is out of date: ${outdated}`;
    throw new BatonError('PlanChanged', message, { field: 'moves', fix });
  }
  const invalid = explainInvalid(move, facts);
  if (invalid !== null) {
    const message = `the move of ${move.validator} does not belong in this list: ${invalid}`;
    throw new BatonError('InputInvalid', message, { field: 'moves', fix });
  }
};

/** Half of DynamoDB's limit for an item. Watch needs the rest for how each list ended. */
const maxRecordBytes = 200_000;

/** @throws BatonError InputInvalid. */
export const requireRoom = (record: DrainRecord): DrainRecord => {
  if (Buffer.byteLength(JSON.stringify(record)) <= maxRecordBytes) return record;
  throw new BatonError('InputInvalid', 'too many machines are drained to record another drain', {
    field: 'machines',
    fix: 'End the drains that are over: baton drain MACHINE --undo',
  });
};
