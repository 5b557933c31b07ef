import type { Deployment, Exemption } from './exemptions.ts';
import type { Scheduler } from './scheduler.ts';

/**
 * The liveness check. Once the faults have ended, Baton is on its own: Watch runs and approvers
 * answer, but nobody types a command, attests or repairs a machine. The validator must sign again
 * with its lease HELD, unless an exemption applies.
 */

export type Liveness =
  | { readonly result: 'recovered'; readonly afterMs: number }
  | { readonly result: Exemption | 'stuck' | 'unsafe' };

export interface RecoveryOptions {
  readonly scheduler: Scheduler;
  readonly isRecovered: () => boolean;
  readonly findExemption: () => Exemption | null;
  readonly hasViolation: () => boolean;
  readonly afterEach: () => void;
}

export const maxRecoveryMs = 600_000;
const pollMs = 1_000;
/**
 * Delayed requests, commands and paused functions still arrive for this long. An exemption that
 * begins later is Baton's own doing, and does not count.
 */
const lateEffectsMs = 60_000;
/** Longer than any process stays down or paused by itself. */
const minExemptMs = 30_000;

/** True if the lease is HELD, its holder signs, and no execution is running. */
export const isRecovered = ({ lease, machines, states, chain, publicKey }: Deployment): boolean => {
  const holder = machines.get(lease.holder);
  if (states.running || lease.phase !== 'HELD' || !holder) return false;
  const signers = [0, 1, 2].map((age) => chain.getSigner(chain.head - age, publicKey));
  return signers.includes(holder.name) && holder.canSign();
};

export const awaitRecovery = async (run: RecoveryOptions): Promise<Liveness> => {
  const { scheduler } = run;
  const startMs = scheduler.nowMs;
  let exemptSinceMs: number | null = null;
  for (let elapsedMs = 0; elapsedMs <= maxRecoveryMs; elapsedMs += pollMs) {
    await scheduler.run(startMs + elapsedMs, run.hasViolation, run.afterEach);
    if (run.hasViolation()) return { result: 'unsafe' };
    if (run.isRecovered()) return { result: 'recovered', afterMs: elapsedMs };
    if (exemptSinceMs === null && elapsedMs > lateEffectsMs) continue;
    const exemption = run.findExemption();
    if (exemption === null) exemptSinceMs = null;
    else if (elapsedMs - (exemptSinceMs ??= elapsedMs) >= minExemptMs) return { result: exemption };
  }
  return { result: 'stuck' };
};

/** The violation of a run that is stuck, with the state that is needed to find the cause. */
export const describeStuck = ({ config, lease, machines, states }: Deployment): string => {
  const nodes = config.nodes.flatMap(({ id }) => machines.get(id)?.describe() ?? []);
  const last = [...states.executions.values()].at(-1);
  return [
    `no recovery: ${maxRecoveryMs / 60_000} minutes after the faults ended, ${config.id} still needs an operator`,
    `Term ${lease.term} is ${lease.phase} with holder ${machines.get(lease.holder)?.name ?? lease.holder}`,
    ...nodes,
    `Last execution: ${last ? last.error || last.status : 'none'}`,
  ].join('. ');
};
