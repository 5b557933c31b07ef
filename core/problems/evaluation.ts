import { isPending } from '../approvals/decision.ts';
import { describeInactive, summarizeHealth, type HealthSummary } from '../health/summary.ts';
import { checkCouldMove, type CouldMove } from './could-move.ts';
import { getHealth, type DisplayHealth } from './health.ts';
import { buildNodeViews, type NodeView } from './nodes.ts';
import { describePendingRequest, type PendingRequest } from './pending-request.ts';
import type { ValidatorSnapshot } from './snapshot.ts';

/** The facts about a validator from which its problems follow. */
export interface Evaluation {
  readonly health: DisplayHealth;
  readonly healthWhy: string;
  /** Null if Watch has stored none. */
  readonly duty: HealthSummary | null;
  readonly nodes: readonly NodeView[];
  readonly waits: PendingRequest | null;
  readonly couldMove: CouldMove;
}

export const evaluateSnapshot = (snapshot: ValidatorSnapshot): Evaluation => {
  const { config, open, running, atMs } = snapshot;
  const { health, healthWhy } = getHealth(snapshot);
  const record = snapshot.dutyHealth?.record;
  const duty = config && record ? summarizeHealth({ config, record }, atMs) : null;
  const nodes = buildNodeViews(snapshot);
  const isWaiting = open && isPending(open, atMs) && running.includes(open.execution);
  return {
    health,
    healthWhy:
      health === 'inactive' ? `It is ${describeInactive(duty)}, and has no duties.` : healthWhy,
    duty,
    nodes,
    waits: isWaiting ? describePendingRequest(snapshot, open, atMs) : null,
    couldMove: checkCouldMove(snapshot, health, nodes),
  };
};
