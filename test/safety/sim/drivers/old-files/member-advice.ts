import { validator } from '../../enrolment.ts';
import type { MemberOperator } from './members.ts';

/** What the operator of an active-active validator does with the commands that Baton prints. */

/** The moves refuse this custody. `gate close` is for leaving Baton, which no operator here does. */
const wrongCommand = /baton (failover|switchover|lower-floor|gate close)\b/;
const gateCommand = new RegExp(`baton gate (show|add|remove) ${validator}(?: ([\\w-]+))?`, 'g');

/** @returns the first line that names such a command. */
export const findWrongAdvice = (text: string): string | undefined =>
  text.split('\n').find((line) => wrongCommand.test(line));

/** Runs each `baton gate` command in these texts once, and then those that its output names. */
export const followMemberAdvice = async (
  operator: MemberOperator,
  texts: readonly string[],
): Promise<void> => {
  const { printed, deployment } = operator;
  const unread = [...texts];
  const done = new Set<string>();
  for (const text of unread) {
    for (const [command, subcommand = '', node] of text.matchAll(gateCommand)) {
      const isNamed = deployment.machines.some(({ name, id }) => node === name || node === id);
      if (done.has(command) || (subcommand !== 'show' && !isNamed)) continue;
      done.add(command);
      const known = printed.length;
      await operator.gate(subcommand, isNamed ? node : undefined);
      unread.push(...printed.slice(known));
    }
  }
};
