import * as z from 'zod';

/**
 * Companion services, such as price feeders, run only on the node that may sign. Their state is for
 * alerts alone: no failover, proof or standby's readiness depends on it.
 */

export const maxCompanions = 16;

/** A template without an instance cannot be started, and a leading dash would be an option. */
export const companionUnit = z
  .string()
  .regex(/^\w[\w@.-]{0,99}(?<!@)\.service$/, 'expected NAME.service');

const problemTexts = {
  missing: 'is not a unit that systemd can load',
  masked: 'is masked',
  alias: "is another unit's alias, so Baton leaves it alone. Name that unit in the guard's file",
  dependent:
    "has a systemd dependency on the validator's unit or its guard, so Baton leaves it alone. Remove that dependency",
  unbound: 'is not set up to stop when its guard ends. Install the guard again',
  unknown: 'has no state that systemd reports',
  down: 'is not running. Baton keeps trying to start it',
  crashing: 'keeps crashing',
  'not-stopping': 'still runs although this node may not sign. Baton keeps trying to stop it',
} as const;
export type CompanionProblem = keyof typeof problemTexts;

export const companionState = z.object({
  unit: companionUnit,
  /** The node's gate is open. */
  shouldRun: z.boolean(),
  isRunning: z.boolean(),
  problem: z.enum(Object.keys(problemTexts) as CompanionProblem[]).nullable(),
});
export type CompanionState = z.infer<typeof companionState>;

export const companionStates = z.array(companionState).max(maxCompanions);

/** By node id, for the nodes whose guards have companions. Null if the item could not be read. */
export type CompanionSnapshot = Readonly<Record<string, readonly CompanionState[] | null>>;

/** @param subject the unit, and its node where that is not obvious. */
export const describeCompanionProblem = (subject: string, problem: CompanionProblem): string =>
  `Companion service ${subject} ${problemTexts[problem]}.`;
