import { selectCounted } from '../../core/alerts/survey-totals.ts';
import { findDueDrills, type DrillSubject, type DrillStart } from '../../core/fleet/drills-due.ts';
import type { ProblemCode } from '../../core/problems/kinds.ts';
import type { ValidatorSnapshot } from '../../core/problems/snapshot.ts';
import { buildValidatorStatus } from '../../core/view/status.ts';
import { drill as contract } from '../contract.ts';
import type { Deps } from '../middleware/deps.ts';
import { createHandler, type Task } from '../middleware/handler.ts';
import * as make from '../middleware/make.ts';
import { type SnapshotSources, readSnapshots } from '../queries/snapshot.ts';
import { maxConcurrentValidators } from '../survey/survey-read.ts';

/**
 * How many candidate drills to try. A candidate is skipped if its execution name was used before.
 */
const maxCandidates = 20;

/** These rule out a drill, and so does whatever an alarm counts. */
const blockingCodes: readonly ProblemCode[] = ['Paused', 'AwaitingAnswer', 'TableRestored'];

/** Empty unless Watch and Survey have just seen the validator and all of its guards. */
const toDrillSubject = (snapshot: ValidatorSnapshot): DrillSubject[] => {
  const { config, lease, history } = snapshot;
  const { problems, health, nodes } = buildValidatorStatus(snapshot);
  const isKnown = health !== 'unknown' && nodes.every(({ guard }) => guard !== 'unknown');
  if (!config || !lease || !isKnown) return [];
  const blockers = [
    ...problems.filter(({ code }) => blockingCodes.includes(code)),
    ...selectCounted(problems),
  ];
  const twoGates = problems.find(({ code }) => code === 'TwoGates');
  const blocker = health === 'inactive' ? undefined : blockers[0];
  const concern = (twoGates ?? blocker)?.concern ?? null;
  return [{ config, lease, verdict: health, concern, history }];
};

const startDrill = (
  { workflow }: Pick<Deps, 'workflow'>,
  planned: DrillStart,
  signal: AbortSignal,
): Promise<boolean> => {
  const { validator, to, reason } = planned;
  const input = {
    validator,
    kind: 'switchover',
    ...(to === undefined ? {} : { to }),
    cause: { kind: 'drill', by: 'schedule', reason },
  };
  return workflow.start({ name: planned.execution, input }, signal);
};

/**
 * Starts at most one drill, and only if nothing else is running, awaiting approval or in need of
 * attention. A drill goes through Assess, approval and fencing like any other plan.
 */
export const drill: Task<typeof contract, keyof SnapshotSources> = async (_, deps, signal) => {
  const { clock, records, workflow } = deps;
  const validators = await records.readFleet(signal);
  const concurrency = maxConcurrentValidators;
  const { all, frozen, drainRecord, excluded } = await readSnapshots(
    deps,
    { validators, concurrency },
    signal,
  );
  if (frozen) return { execution: null, sentence: frozen.sentence };
  if (!all.some(({ config }) => config?.policy.drill)) {
    return { execution: null, sentence: 'No validator has scheduled drills.' };
  }
  const observed = drainRecord ? all.flatMap(toDrillSubject) : [];
  const unobserved = validators.filter(
    (validator) => !observed.some(({ config }) => config.id === validator),
  );
  // Listed last, to include executions that started during those reads.
  const running = (await workflow.list({ running: true }, signal)).map(({ name }) => name);
  const { starts, sentence } = findDueDrills({
    seen: observed,
    unseen: unobserved,
    running,
    drains: excluded,
    nowMs: clock.epochMs(),
  });
  for (const planned of starts.slice(0, maxCandidates)) {
    if (await startDrill(deps, planned, signal)) {
      return {
        execution: planned.execution,
        sentence: `Started ${planned.execution}. ${planned.reason}`,
      };
    }
  }
  return {
    execution: null,
    sentence: starts.length === 0 ? sentence : `${sentence} Each was already tried in this window.`,
  };
};

export const handler = createHandler({ name: 'Drill', ...contract }, drill, {
  clock: make.clock,
  records: make.records,
  lease: make.lease,
  approvals: make.approvals,
  workflow: make.workflow,
  tableCheck: make.tableCheck,
  watchShards: make.watchShards,
  metrics: make.metrics,
});
