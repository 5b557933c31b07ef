import type { ClientMachine } from '../client-machine.ts';

/** The conditions under which Baton advises a command, as the operator checks them. */

type Check = (machine: ClientMachine) => boolean;

const conditions: readonly (readonly [words: RegExp, check: Check])[] = [
  [/only if the guard stays silent/, ({ up, guard }) => up && guard === null],
  [/If you know that it works/, ({ up, guard }) => up && guard !== null],
  [/If (the machine|its holder|it) is (gone|lost)/i, ({ destroyed }) => destroyed],
  // No copy of a machine runs here, and no node has a copy of another's session keys.
  [/Only then, on|If it has no copy/, () => true],
];

/** @returns undefined if the words state a condition that the operator cannot check. */
export const isConditionMet = (
  leadIn: string,
  machine: ClientMachine | undefined,
): boolean | undefined => {
  const [, check] = conditions.find(([words]) => words.test(leadIn)) ?? [];
  if (check) return machine !== undefined && check(machine);
  return /\b(if|unless)\b/i.test(leadIn) ? undefined : true;
};
