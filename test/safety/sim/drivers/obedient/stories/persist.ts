import assert from 'node:assert/strict';
import { advance } from '../../../unattended.ts';
import type { Deployment } from '../../deployment.ts';
import type { Typed } from '../commands.ts';
import { maxLooks, type ObedientOperator } from '../operator.ts';

/** How a story gets past a step that fails: the operator follows the advice, and tries again. */

const pauseMs = 60_000;

/** Follows Baton's advice meanwhile. @returns false if the operator has given up. */
export const waitUntil = async (
  operator: ObedientOperator,
  isDone: () => boolean | Promise<boolean>,
): Promise<boolean> => {
  const { deployment } = operator;
  let looks = 0;
  while (!(await isDone())) {
    if (deployment.nowMs > deployment.busyUntilMs) looks += 1;
    if (looks > maxLooks || deployment.world.checker.isUnsafe) return false;
    await advance(deployment.world, pauseMs);
    await operator.look();
  }
  return true;
};

/** A refusal may offer this option to an operator who has checked that nothing signs. */
const addStatement = (line: string, refusal: string, { machines }: Deployment): string => {
  const option = '--chain-not-seen';
  const isOffered = refusal.includes(option) && !line.includes(option);
  return isOffered && !machines.some((machine) => machine.canSign()) ? `${line} ${option}` : line;
};

/**
 * Repeats a command until it succeeds. One that never does is a dead end.
 * @returns what it has printed at last. The story decides whether the operator follows that.
 */
export const persist = async (
  operator: ObedientOperator,
  command: string | (() => string),
): Promise<Typed> => {
  let line = '';
  let typed: Typed = { text: '' };
  const hasSucceeded = await waitUntil(operator, async () => {
    const wanted = typeof command === 'string' ? command : command();
    line = addStatement(wanted, typed.text, operator.deployment);
    typed = await operator.type(line);
    if (!typed.error && !typed.exitCode) return true;
    await operator.follow(typed.text);
    return false;
  });
  assert(hasSucceeded, `${line} stays refused: ${typed.error?.message ?? typed.text}`);
  return typed;
};

/** Also follows what the command prints when it succeeds. */
export const complete = async (...args: Parameters<typeof persist>): Promise<void> =>
  args[0].follow((await persist(...args)).text);
