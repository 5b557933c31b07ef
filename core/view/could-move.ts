import { hashOf } from '../canonical.ts';
import type { ValidatorConfig } from '../config/config.ts';
import { assessRequest, type Assessment } from '../failover/assess.ts';
import { failoverName } from '../failover/execution-names.ts';
import type { Cause } from '../failover/plan.ts';
import { personOf } from '../safety/approval.ts';
import type { Lease } from '../safety/lease.ts';
import { epochMs } from '../safety/time.ts';
import type { VerdictState } from '../watch/verdict.ts';
import type { ShownHealth } from './remarks.ts';
import { headOf, nameOf, silentOf, withNames, type ValidatorSnapshot } from './snapshot.ts';

/** undefined */

/** Whether a failover that a person asks for would be taken up at this moment. */
export interface CouldMove {
  readonly answer: 'yes' | 'no' | 'unknown';
  /** The first reason against it; for yes, which node would sign. */
  readonly reason: string;
}

/**
 * What Assess would answer to this request, if the chain is as the watch last saw it. Nothing of a
 * plan is kept.
 */
export const supposeOf = (
  seen: ValidatorSnapshot,
  config: ValidatorConfig,
  of: {
    readonly kind: 'failover' | 'switchover';
    readonly verdict: VerdictState;
    readonly cause: Cause;
    readonly atMs: number;
  },
): Assessment => {
  const { lease, pause } = seen;
  return assessRequest({
    config,
    configHash: hashOf(config),
    lease,
    reports: seen.looks[1],
    silent: silentOf(seen),
    quarantined: seen.quarantined,
    verdict: of.verdict,
    head: headOf(seen),
    paused: pause ?? null,
    frozen: seen.frozen,
    history: seen.history,
    nowMs: epochMs(of.atMs),
    request: {
      execution: failoverName({
        validator: config.id,
        term: lease?.term ?? (1 as Lease['term']),
        episode: 'supposed',
      }),
      kind: of.kind,
      cause: of.cause,
    },
    claimRunning: seen.claimRunning,
    dryRun: false,
    approvalAlways: false,
    window: null,
  });
};

export const byPerson: Cause = { kind: 'operator', by: 'you', reason: 'supposed' };

/** A failover that a person asks for, at this moment. */
export const couldMove = (
  seen: ValidatorSnapshot,
  health: ShownHealth,
  atMs: number,
): CouldMove & { readonly next: string | null } => {
  const { config, pause, trouble, watched } = seen;
  if (trouble.broken !== null) {
    return {
      answer: 'no',
      reason: `It cannot be read: ${trouble.broken}.`,
      next: `baton status ${seen.validator}`,
    };
  }
  if (trouble.unseen || !config) {
    return { answer: 'unknown', reason: 'Not everything could be read.', next: null };
  }
  if (!watched) {
    return { answer: 'unknown', reason: 'The guards were not looked at long enough.', next: null };
  }
  if (pause) return { answer: 'no', reason: `It is paused by ${personOf(pause.by)}.`, next: null };
  const verdict = health === 'unknown' ? 'unobservable' : health;
  const found = supposeOf(seen, config, { kind: 'failover', verdict, cause: byPerson, atMs });
  if (found.decision === 'refused') {
    return { answer: 'no', reason: withNames(seen, found.sentence), next: found.next };
  }
  return { answer: 'yes', reason: `to ${nameOf(seen, found.plan.candidate)}`, next: null };
};
