import { BatonError } from '../../../core/errors.ts';
import { durationMs } from '../../../core/safety/time.ts';
import { runStep, type Desk, type Step } from './advice-commands.ts';
import { startable } from './attester.ts';
import { hasUsableNode } from './checks/exemptions.ts';
import { describeState, isRecovered, type LivenessRun } from './checks/liveness.ts';

/**
 * An operator who knows only `baton status`, and does what Baton prints as the next step. They repair
 * no machine, start only one that ran when they began or that they have switched off, and state only
 * what is true. Wherever a node works, the validator must sign again.
 */

const maxAdviceMs = 600_000;
const pollMs = durationMs(12_000);
const pollsPerMinute = 5;

const labelledCommands = /^\s*(?:next|then|on [\w-]+|only if [\w ]+):\s+(.+)$/i;
const sentenceCommand = / run: (baton .*\w)$/;

const listSteps = (lines: readonly string[]): Step[] =>
  lines.flatMap((line, index) => {
    const commands = (sentenceCommand.exec(line) ?? labelledCommands.exec(line))?.[1];
    const text = lines.slice(Math.max(0, index - 2), index + 1).join(' ');
    return commands?.split(' && ').map((command) => ({ command, text })) ?? [];
  });

/** Follows every step that `baton status` leads to, each once. */
const followSteps = async (
  desk: Desk,
  log: LivenessRun['log'],
  { mayUseNodes }: { mayUseNodes: boolean },
): Promise<void> => {
  const steps: Step[] = [{ command: `baton status ${desk.inspect().config.id}`, text: '' }];
  const done = new Set<string>();
  for (const step of steps) {
    const isOnNode = !step.command.startsWith('baton ');
    const key = isOnNode ? JSON.stringify(step) : step.command;
    if (done.has(key) || (isOnNode && !mayUseNodes)) continue;
    done.add(key);
    const lines = await runStep(desk, step).catch((error: unknown) => {
      if (!(error instanceof BatonError)) throw error;
      return [error.message, `next: ${error.fix}`];
    });
    log([`$ ${step.command}`, ...lines].join('\n'));
    steps.push(...listSteps(lines));
  }
};

/** @returns false if the validator signs already, or has no node that could. */
export const requireAdviceWorks = async (
  { scheduler, checker, afterEach, log }: Omit<LivenessRun, 'inspect'>,
  desk: Desk,
): Promise<boolean> => {
  const isOver = (): boolean => checker.isUnsafe || isRecovered(desk.inspect());
  if (isOver() || !hasUsableNode(desk.inspect())) return false;
  const { machines, ec2 } = desk.inspect();
  for (const machine of machines.values()) {
    if (machine.up || ec2.isStoppedOnRequest(machine)) startable.add(machine);
  }
  const operator = desk.operators.newProcess();
  const work = async (): Promise<never> => {
    for (let poll = 0; ; poll += 1) {
      const isNewMinute = poll % pollsPerMinute === 0;
      if (isNewMinute) void desk.lambda.invoke('Survey', {}, undefined);
      // A machine gets a minute to show the effect of a command.
      await followSteps(desk, log, { mayUseNodes: isNewMinute });
      await operator.clock.sleep(pollMs);
    }
  };
  work().catch((error: unknown) => checker.violateLiveness(`a command crashed: ${String(error)}`));
  const endMs = scheduler.nowMs + maxAdviceMs;
  for (let atMs = scheduler.nowMs; atMs < endMs && !isOver(); atMs += 1_000) {
    await scheduler.run(atMs, () => checker.isUnsafe, afterEach);
  }
  operator.kill();
  if (!isOver())
    checker.violateLiveness(`the advice is a dead end: ${describeState(desk.inspect())}`);
  return true;
};
