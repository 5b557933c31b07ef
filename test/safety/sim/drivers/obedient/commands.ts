import assert from 'node:assert/strict';
import { join } from 'node:path';
import { setImmediate } from 'node:timers/promises';
import { CommanderError } from 'commander';
import { buildProgram } from '../../../../../cli/baton.ts';
import { formatError, listLines, type Output } from '../../../../../cli/io/output.ts';
import type { Program } from '../../../../../cli/operations/action.ts';
import type { RoleNeed } from '../../../../../cli/operations/stack/command-roles.ts';
import { BatonError } from '../../../../../core/errors.ts';
import { secondCustodian } from '../../operator/commands.ts';
import { approverArns, jo, robin } from '../../operators.ts';
import { advance } from '../../unattended.ts';
import { openAdmin } from '../admin.ts';
import type { Deployment } from '../deployment.ts';
import { splitWords } from './steps.ts';

/** Runs a printed command line through the real parser and the real command. */

export interface Typed {
  /** All that the terminal has shown, with the questions that the operator has confirmed. */
  readonly text: string;
  readonly json?: unknown;
  readonly exitCode?: number | undefined;
  /** A BatonError is a refusal. A CommanderError means that no such command line exists. */
  readonly error?: Error;
}

/** Only ends a run that is stuck. A command may follow a move that waits an hour for a signature. */
const limitMs = 90 * 60_000;
const validatorsFile = 'validators.yaml';

/** The other commands reach beyond the simulated world: this computer, npm or a real stack. */
const simulatedCommands = new Set([
  ...['adopt-table', 'alert-test', 'apply', 'approve', 'attest', 'breaker', 'cancel', 'deny'],
  ...['doctor', 'drain', 'explain', 'export-state', 'failover', 'fence-test', 'gate', 'history'],
  ...['lower-floor', 'node', 'pause', 'plan', 'readmit', 'recover', 'resume', 'retire', 'seal'],
  ...['status', 'switchover', 'undo', 'upgrade'],
]);

export const isSimulated = (line: string): boolean => {
  const [program, name = '', ...rest] = splitWords(line);
  return program === 'baton' && simulatedCommands.has(name) && !rest.includes('--self-test');
};

const chooseCaller = (need: RoleNeed | undefined, words: readonly string[]): string => {
  if (words.includes('--attest') && words[0] === 'retire') return secondCustodian;
  if (need?.role === 'approver') return approverArns.honest;
  return need?.role === 'requester' ? robin : jo;
};

/** The operator works in the run's folder, watches a move in another terminal, and has no stack. */
const completeWords = (program: Program, words: readonly string[], folder: string): string[] => {
  const command = program.commands.find((known) => known.name() === words[0]);
  const flags = command?.options.map(({ long }) => long) ?? [];
  const isMove = ['failover', 'switchover', 'lower-floor'].includes(words[0] ?? '');
  const lacks = (flag: string): boolean => flags.includes(flag) && !words.includes(flag);
  return [
    ...words,
    ...(isMove && lacks('--no-wait') ? ['--no-wait'] : []),
    ...(lacks('--file') ? ['--file', validatorsFile] : []),
    ...(lacks('--skip-stack') ? ['--skip-stack'] : []),
  ].map((word) => (word === validatorsFile ? join(folder, word) : word));
};

export const typeCommand = async (deployment: Deployment, line: string): Promise<Typed> => {
  assert(isSimulated(line), `${line} is not simulated`);
  const { world, folder } = deployment;
  const { scheduler } = world;
  const words = splitWords(line).slice(1);
  const lines: string[] = [];
  let outcome: Omit<Typed, 'text'> | undefined;
  const print = (text: string): void => {
    lines.push(text);
    world.checkOutput(text);
  };
  const output: Output = {
    progress: print,
    show: () => undefined,
    result: (result) => {
      listLines(result).forEach(print);
      outcome = { json: result.json, exitCode: result.exitCode };
    },
    failure: (error) => {
      print(error instanceof BatonError ? formatError(error.toJSON()) : String(error));
      outcome = { error: error as Error };
    },
  };
  const confirm = async (question: string): Promise<boolean> => {
    print(question);
    return true;
  };
  const ask = async (question: string): Promise<string> => {
    print(question);
    return 'I have checked the machines myself.';
  };
  const program = buildProgram(
    (_, __, need) => {
      const context = world.operators.createContext(chooseCaller(need, words));
      return openAdmin({ ...context, output, confirm, ask }, deployment);
    },
    () => output,
  );
  const { scheduled } = scheduler;
  scheduler.fileUsers += 1;
  program.parseAsync(completeWords(program, words, folder), { from: 'user' }).then(
    () => (outcome ??= {}),
    (error: unknown) => output.failure(error),
  );
  // The command's module loads in real time.
  while (outcome === undefined && scheduler.scheduled === scheduled) await setImmediate();
  await advance(world, limitMs, () => outcome !== undefined);
  scheduler.fileUsers -= 1;
  assert(outcome, `${line} does not end`);
  return { ...outcome, text: lines.join('\n') };
};

/** Whether the command could not work in any state of this set-up. */
export const refusesSetUp = ({ error }: Typed, { world }: Deployment): boolean => {
  if (error === undefined) return false;
  if (error instanceof CommanderError || !(error instanceof BatonError)) return true;
  return error.code === 'NothingToMove' && world.validators[0].config.custody === 'gate';
};
