import type { ValidatorConfig } from '../config/config.ts';
import { type Assessment, assessRequest } from '../failover/assess.ts';
import type { Cause } from '../failover/plan.ts';
import { personOf } from '../safety/approval.ts';
import type { ExecutionName } from '../safety/ids.ts';
import { epochMs } from '../safety/time.ts';
import type { NodeView } from './nodes.ts';
import type { ValidatorSnapshot } from './snapshot.ts';
import type { ShownHealth } from './standing.ts';
import { nameOf, withNames } from './words.ts';

/** Whether Assess would take up a failover that a person asks for at this moment. */
export interface CouldMove {
  readonly answer: 'yes' | 'no' | 'unknown';
  /** The first reason against it; for yes, which node would sign. */
  readonly reason: string;
  /** What removes that reason. */
  readonly next: string | null;
}

export const byPerson: Cause = { kind: 'operator', by: 'you', reason: 'supposed' };

/**
 * What Assess would answer, if the chain is as the watch last saw it. Nothing of a plan is kept.
 */
export const supposeOf = (
  seen: ValidatorSnapshot,
  config: ValidatorConfig,
  {
    kind,
    health,
    cause,
    nodes,
  }: {
    readonly nodes: readonly NodeView[];
    readonly kind: 'failover' | 'switchover';
    readonly health: ShownHealth;
    readonly cause: Cause;
  },
): Assessment =>
  assessRequest({
    ...seen,
    config,
    configHash: '',
    silent: nodes.flatMap(({ id, guard }) => (guard === 'silent' ? [id] : [])),
    verdict: health === 'unknown' ? 'unobservable' : health,
    paused: seen.pause ?? null,
    nowMs: epochMs(seen.atMs),
    request: { execution: 'supposed' as ExecutionName, kind, cause },
    dryRun: false,
    approvalAlways: false,
    window: null,
  });

const no = (reason: string, next: string | null): CouldMove => ({ answer: 'no', reason, next });
const unknown = (reason: string): CouldMove => ({ answer: 'unknown', reason, next: null });

export const couldMove = (
  seen: ValidatorSnapshot,
  health: ShownHealth,
  nodes: readonly NodeView[],
): CouldMove => {
  const { validator, config, pause, trouble } = seen;
  const doctor = `baton doctor ${validator}`;
  if (trouble.broken !== null) return no(`It cannot be read: ${trouble.broken}.`, doctor);
  if (trouble.unseen || !config) return unknown('Not everything could be read.');
  if (seen.restored) {
    return no('The table is a restored copy.', 'baton adopt-table validators.yaml');
  }
  if (pause) return no(`It is paused by ${personOf(pause.by)}.`, `baton resume ${validator}`);

  const found = supposeOf(seen, config, { kind: 'failover', health, cause: byPerson, nodes });
  if (found.decision === 'proceed') {
    const { candidate } = found.plan;
    return nodes.some(({ id, guard }) => id === candidate && guard === 'alive')
      ? { answer: 'yes', reason: `to ${nameOf(seen, candidate)}`, next: null }
      : unknown(`The age of the report of ${nameOf(seen, candidate)} is not known.`);
  }
  if (found.code === 'ClaimRunning') return no('A failover is already running.', found.next);
  if (found.code === 'NoCandidate') return no(found.sentence, 'baton recover --help');
  if (found.code !== 'CandidateNotReady') return no(withNames(seen, found.sentence), found.next);
  const out = nodes.find(({ quarantined, holder }) => quarantined && !holder);
  return out
    ? no(
        `No standby: ${out.name} has not been brought back since the last failover.`,
        `baton readmit ${validator} ${out.name}`,
      )
    : no(withNames(seen, found.sentence), doctor);
};
