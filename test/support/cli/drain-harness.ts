import { Approvals } from '../../../adapters/aws/stores/approvals.ts';
import { itemKeys, putItem } from '../../../adapters/aws/stores/items.ts';
import type { NodeConfig, ValidatorConfig } from '../../../core/config/config.ts';
import {
  changeDrain,
  endDrain,
  excludeStrictly,
  type Drain,
  type DrainEnd,
} from '../../../core/drain/record.ts';
import type { Attempt } from '../../../core/failover/attempts.ts';
import {
  getMoveExecution,
  type Batch,
  type BatchMove,
} from '../../../core/failover/requests/batch.ts';
import { validatorId, type NodeId } from '../../../core/safety/ids.ts';
import type { Lease } from '../../../core/safety/lease.ts';
import { batonTable, records, set } from './cli-harness.ts';
import { amber, makeApproval, makeConfig, makeLease, makeReport, t, withCedar } from '../core.ts';
import { putPendingApproval } from '../approvals.ts';
import { VirtualClock } from '../virtual-clock.ts';

/** For tests of the command line: a fleet on shared machines, and what the stack writes in a drain. */

export const nowMs = new VirtualClock().epochMs();
export const hubs = ['hub-1', 'hub-2', 'hub-3'].map((id) => validatorId.parse(id));

const placement: Readonly<Record<string, Partial<NodeConfig>>> = {
  amber: { priority: 10, labels: { site: 'fra' } },
  birch: { labels: { site: 'ams' } },
  cedar: { labels: { site: 'ams' } },
};

export const putLease = async (id: string, change: Partial<Lease>): Promise<void> => {
  const validator = validatorId.parse(id);
  const holder = change.holder ?? amber;
  const lease = makeLease({ validator, holder, candidate: holder, ...change });
  await putItem(batonTable(), itemKeys.lease(validator), lease, null);
};

/** Stores a validator on amber, birch and cedar, whose guards have all reported. */
export const putValidator = async (
  id: string,
  change: (config: ValidatorConfig) => ValidatorConfig = (config) => config,
): Promise<void> => {
  const base = makeConfig(withCedar);
  const validator = validatorId.parse(id);
  const nodes = base.nodes.map((node) => ({ ...node, ...placement[node.name] }));
  const config = change({ ...base, id: validator, nodes });
  await records().writeConfig(config);
  await records().writeFleet([validator]);
  if (config.custody === 'release') await putLease(id, { holder: config.nodes[0]?.id as NodeId });
  for (const [index, node] of config.nodes.entries()) {
    const signing = index === 0 || config.custody === 'gate';
    await records().writeReport(makeReport({ validator, node: node.id, signing }));
  }
};

export const readLatestList = async (): Promise<{ drain: Drain; batch: Batch }> => {
  const drain = (await records().drains.read()).drains.at(-1);
  const batch = drain && (await records().batches.read(drain.id));
  if (!drain || !batch) throw new Error('no list of moves was requested');
  return { drain, batch };
};

export const requestApproval = async (): Promise<void> => {
  const { batch } = await readLatestList();
  const lead = batch.moves[0] as BatchMove;
  const record = makeApproval({
    validator: lead.validator,
    execution: getMoveExecution(batch, lead),
    expiresAtMs: nowMs + 600_000,
  });
  await putPendingApproval(new Approvals(batonTable()), record);
};

export const startAllWaves = async (): Promise<void> => {
  const { batch } = await readLatestList();
  await records().drains.update((record) =>
    changeDrain(record, batch.id, { started: batch.moves.length }),
  );
};

/** Settles the first `count` moves, or all. */
export const settleMoves = async (count?: number): Promise<void> => {
  const { batch } = await readLatestList();
  for (const move of batch.moves.slice(0, count)) {
    const claim = getMoveExecution(batch, move);
    await putLease(move.validator, { holder: move.to, term: t(move.term + 1), claim });
  }
};

/** Writes a move's journal entry, and returns the name of its execution. */
export const recordMove = async (index: number, end?: Attempt['end']): Promise<string> => {
  const { batch } = await readLatestList();
  const move = batch.moves[index] as BatchMove;
  const execution = getMoveExecution(batch, move);
  await records().journal.recordAttempt(move.validator, {
    execution,
    startedMs: nowMs,
    askedBy: batch.requester,
    reason: batch.reason,
    ...(end && { end }),
  });
  return execution;
};

export const failMove = async (index: number, what: string, next: string): Promise<void> => {
  await recordMove(index, {
    name: 'Refused',
    atMs: nowMs,
    what,
    next,
    answeredBy: [],
    downMs: null,
  });
};

export const endList = async (state: DrainEnd['state'], message = 'It is over.'): Promise<void> => {
  const { id } = (await readLatestList()).drain;
  await records().drains.update((record) =>
    endDrain(state === 'safe' ? excludeStrictly(record, id, nowMs) : record, id, {
      state,
      atMs: nowMs,
      message,
      next: 'baton status',
    }),
  );
};

export const finishList = async (state: DrainEnd['state'] = 'safe'): Promise<void> => {
  await startAllWaves();
  await settleMoves();
  await endList(state);
};

/** Runs one step each time the command sleeps, and fails if it sleeps after the last. */
export const onEachPoll = (...steps: readonly (() => Promise<void> | void)[]): void => {
  const left = [...steps];
  set({
    onSleep: async () => {
      const step = left.shift();
      if (!step) throw new Error('the command is still waiting');
      await step();
    },
  });
};
