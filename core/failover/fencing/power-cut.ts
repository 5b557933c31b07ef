import { lapseMs, timing as timingSchema, type Timing } from '../../safety/timing.ts';

/**
 * When Fence may cut the holder's power. The cut is the last resort: it takes the machine away as a
 * standby, and on EC2 it is the slowest proof. Nothing here is a proof.
 */

/**
 * What is known about the holder's guard.
 * - `silent`: it ignored Watch's wake-up signal, and has shown no life since.
 * - `working`: it has just reported, or it waits to take over its report and will then relinquish.
 * - `unknown`: anything else.
 */
export type GuardLife = 'silent' | 'working' | 'unknown';

/**
 * What is known about the holder's SSM agent. SSM's ping status and EC2's status checks lag by
 * minutes, and SSM may show `InProgress` for a machine that is gone. So a command in progress
 * shows no life.
 * - `silent`: it had time to respond to a command, and has not.
 * - `working`: the fence command has not ended yet, and the agent has finished Watch's ping, or a
 *   guard that can give no proof itself has seen this term.
 * - `failed`: the fence command has ended without a proof.
 * - `unknown`: anything else.
 */
export type AgentLife = 'silent' | 'working' | 'failed' | 'unknown';

export interface CutInput {
  readonly timing: Timing;
  /** The time since TakeTerm. */
  readonly waitedMs: number;
  /** Null if the policy does not accept `relinquished`. */
  readonly guard: GuardLife | null;
  /** Null if the policy does not accept `stopped`. */
  readonly agent: AgentLife | null;
  /** Whether Watch found the guard silent, whatever the policy accepts. */
  readonly isHolderSilent: boolean;
  /** The move is not urgent, and the holder keeps signing because it cannot read the lease. */
  readonly keepsSigning: boolean;
}

export type CutDecision =
  | { readonly action: 'cut' }
  | { readonly action: 'wait'; readonly reason: string }
  /** The holder should get its term back instead. */
  | { readonly action: 'spare'; readonly reason: string };

const defaults = timingSchema.parse({});

/**
 * The latest that signs of life postpone the cut: long enough for a restarted guard to wait out its
 * predecessor, and early enough to leave the cut half of the fence's deadline.
 */
export const getLatestCutMs = (timing: Timing): number =>
  Math.max(
    timing.powerOffAfterMs,
    Math.min(timing.powerOffAfterMs + lapseMs(timing.leaseMs, timing), timing.fenceDeadlineMs / 2),
  );

const wait = (reason: string): CutDecision => ({ action: 'wait', reason });

export const decidePowerCut = (input: CutInput): CutDecision => {
  const { timing, waitedMs, guard, agent } = input;
  // A policy that accepts no gentler proof can move the key only by a cut.
  if (input.keepsSigning && (guard !== null || agent !== null)) {
    return { action: 'spare', reason: 'it still signs, so its power stays on' };
  }
  if (waitedMs < getLatestCutMs(timing)) {
    if (guard === 'working') return wait('its guard is alive and may still relinquish');
    if (agent === 'working') return wait('its SSM agent is alive and may still stop it');
  }
  if (waitedMs >= timing.powerOffAfterMs) return { action: 'cut' };
  const isLost = input.isHolderSilent && agent !== 'unknown';
  // An operator who configured a longer wait than the default wants it in every case.
  return isLost && timing.powerOffAfterMs <= defaults.powerOffAfterMs
    ? { action: 'cut' }
    : wait('gentler fences are tried first');
};
