import { chainLabel } from '../config/config.ts';
import { isPending } from '../approvals/decision.ts';
import { getHealth } from '../problems/health.ts';
import type { Phase } from '../safety/lease.ts';
import { getOngoingOutage } from '../watch/outage.ts';
import type { Observation } from '../watch/verdict.ts';
import { listCompanionFindings } from '../problems/companion-findings.ts';
import { checkCouldMove } from '../problems/could-move.ts';
import { getMoveDowntimeMs } from './downtime.ts';
import { listDutyFindings } from '../problems/duty-findings.ts';
import { describeInactive, summarizeHealth } from '../health/summary.ts';
import { buildNodeViews } from '../problems/nodes.ts';
import {
  applyObstacles,
  listObstacleFindings,
  listObstacles,
  type ObstacleView,
} from '../problems/obstacles.ts';
import { describePendingRequest } from '../problems/pending-request.ts';
import { findAway, type Away } from './preferred.ts';
import {
  type Evaluation,
  type Level,
  type StatusFinding,
  listFindings,
  sortFindings,
} from '../problems/findings.ts';
import type { ValidatorSnapshot } from '../problems/snapshot.ts';
import {
  describeHealth,
  describeOutage,
  describeSigner,
  formatWhoMaySign,
} from './signing-status.ts';

/**
 * The single view of a validator. Anything that is not known is shown as unknown, never as healthy.
 */
export interface ValidatorStatus extends Evaluation {
  readonly validator: string;
  readonly chain: string;
  /** Before `protect`, Baton only monitors it. */
  readonly stage: 'watch' | 'prepare' | 'protect';
  /** Whether it signs, and which node may. */
  readonly headline: string;
  readonly signer: string;
  /** Since when no signature has landed, and how much was missed. */
  readonly outage: string | null;
  /** What Watch observed during this outage, oldest first. */
  readonly checks: readonly Observation[];
  /** When Watch saved the duties in `duty`. */
  readonly dutySavedMs: number | null;
  readonly term: number | null;
  readonly phase: Phase | null;
  /** The running execution, or else the last known one. */
  readonly execution: string | null;
  readonly paused: boolean;
  /** Set if another node has a higher priority than the holder. */
  readonly away: Away | null;
  /** The last failover that was settled. */
  readonly last: { readonly execution: string; readonly atMs: number } | null;
  /** Its downtime. Null if there was none, or if the attempts were not read, as in a fleet view. */
  readonly lastDownMs: number | null;
  /** Each is among the remarks too. */
  readonly obstacles: readonly ObstacleView[];
  /** Worst first. */
  readonly remarks: readonly StatusFinding[];
  readonly level: Level;
}

export const buildValidatorStatus = (snapshot: ValidatorSnapshot): ValidatorStatus => {
  const { validator, config, lease, open, running, atMs } = snapshot;
  const { health, healthWhy } = getHealth(snapshot);
  const record = snapshot.dutyHealth?.record;
  const duty = config && record ? summarizeHealth({ config, record }, atMs) : null;
  const nodes = buildNodeViews(snapshot);
  const isWaiting = open && isPending(open, atMs) && running.includes(open.execution);
  const waits = isWaiting ? describePendingRequest(snapshot, open, atMs) : null;
  const evaluation = {
    health,
    healthWhy:
      health === 'inactive' ? `It is ${describeInactive(duty)}, and has no duties.` : healthWhy,
    duty,
    nodes,
    waits,
    couldMove: checkCouldMove(snapshot, health, nodes),
  };
  const obstacles = listObstacles(snapshot);
  const findings = sortFindings([
    ...listFindings(snapshot, evaluation),
    ...listObstacleFindings(obstacles),
    ...listCompanionFindings(snapshot.companions ?? {}, nodes),
    ...listDutyFindings(duty, health === 'inactive'),
  ]);
  const [last = null] = snapshot.history.toSorted((a, b) => b.atMs - a.atMs);
  const isUnhealthy = health !== 'healthy' && health !== 'inactive' && health !== 'unknown';
  return {
    ...evaluation,
    couldMove: applyObstacles(evaluation.couldMove, obstacles),
    obstacles,
    validator,
    chain: config ? chainLabel(config.chain) : 'not known',
    stage: 'protect',
    headline: `${describeHealth(snapshot, health, duty)} ${formatWhoMaySign(snapshot)}`,
    signer: describeSigner(snapshot),
    outage: isUnhealthy ? describeOutage(snapshot, atMs) : null,
    checks: isUnhealthy ? (getOngoingOutage(snapshot.outage)?.checks ?? []) : [],
    dutySavedMs: snapshot.dutyHealth?.savedMs ?? null,
    term: lease?.term ?? null,
    phase: lease?.phase ?? null,
    execution: running[0] ?? snapshot.attempts[0]?.execution ?? last?.execution ?? null,
    paused: snapshot.pause !== undefined,
    away: findAway(snapshot, nodes),
    last,
    lastDownMs: last && getMoveDowntimeMs(snapshot, last.execution),
    remarks: findings,
    level: findings[0]?.level ?? 'calm',
  };
};
