import type { NodeConfig, ValidatorConfig } from '../../../core/config/config.ts';
import type { KeyFiles } from '../../../core/guard/key-files.ts';
import type { ValidatorId } from '../../../core/safety/ids.ts';
import { exitCodes } from '../../io/exit-codes.ts';
import { listLines, type CommandResult } from '../../io/output.ts';
import { parseDraftText } from '../../io/validators-text.ts';
import { readValidatorsText } from '../../io/yaml.ts';
import type { Context } from '../../operations/context.ts';
import type { AdminOptions } from '../../operations/nodes/admin.ts';
import { pollUntil } from '../../operations/nodes/step.ts';
import type { Consent, ProtectAnswers } from './answers.ts';
import type { Hosts } from './hosts.ts';

/** What the phases of `baton protect` share. */

export interface ProtectOptions extends Omit<AdminOptions, 'yes'> {
  readonly file: string;
  readonly answers?: string;
  /** Each is NODE=DESTINATION. */
  readonly ssh?: readonly string[];
  readonly keyFile?: string;
  readonly passwordFile?: string;
  readonly identity?: string;
}

export interface Setup {
  /** With the caller's own sign-in. */
  readonly context: Context;
  readonly validator: ValidatorId;
  readonly options: ProtectOptions;
  readonly answers: ProtectAnswers | undefined;
  readonly hosts: Hosts;
}

/** Nothing is remembered between runs, so `run` must cope with whatever a killed run has left. */
export interface Phase {
  readonly title: string;
  /** What it will change, for operators. */
  readonly change: string;
  /** Called only when all earlier phases are done. */
  isDone(setup: Setup): Promise<boolean>;
  run(setup: Setup): Promise<void>;
}

/** Ends the command at a step that needs an operator. */
export class Pause extends Error {
  override readonly name = 'Pause';
  readonly next: string;
  readonly exitCode: number;

  constructor(message: string, next: string, exitCode: number = exitCodes.handedOver) {
    super(message);
    this.next = next;
    this.exitCode = exitCode;
  }
}

/** @throws Pause unless the operator agrees, or the answers file does. */
export const requireConsent = async (
  { context, answers, options }: Setup,
  consent: Consent,
  question: string,
): Promise<void> => {
  if (answers ? answers.confirm?.includes(consent) : await context.confirm(question)) return;
  throw new Pause(
    `This was not confirmed: ${question}`,
    answers
      ? `Add "${consent}" to confirm in ${options.answers}.`
      : 'Answer yes at a terminal, or give --answers FILE.',
  );
};

/**
 * Prints the result of a single command. Its advice follows only a failure, because this command
 * otherwise takes the next step itself.
 * @throws Pause if that command failed.
 */
export const reportResult = ({ context }: Setup, result: CommandResult): void => {
  const { lines, exitCode } = result;
  const hasFailed = exitCode !== undefined && exitCode !== exitCodes.done;
  for (const line of hasFailed ? listLines(result) : lines) context.output.progress(line);
  if (hasFailed) throw new Pause('This step did not finish.', 'See the lines above.', exitCode);
};

/** From the first write of its enrolment on, the stack's configuration counts instead of the file's. */
export const hasBegunEnrolment = async ({ context, validator }: Setup): Promise<boolean> =>
  (await context.records.readConfig(validator)) !== undefined;

/** For the phases after `describe`. */
export const readConfig = async (setup: Setup): Promise<ValidatorConfig> => {
  const { context, validator, options } = setup;
  const stored = await context.records.readConfig(validator);
  if (stored) return stored.config;
  const { validators } = parseDraftText(await readValidatorsText(options.file), options.file);
  const config = validators.find(({ id }) => id === validator);
  if (config) return config;
  throw new Pause(`${options.file} gives ${validator} no nodes.`, 'baton init --add');
};

/** The node that signed with its own key. A move does not change `holder` in the configuration. */
export const getFirstHolder = ({ nodes, holder }: ValidatorConfig): NodeConfig =>
  nodes.find(({ name }) => name === holder) as NodeConfig;

/** A guard searches for the key after its first report, and every 15 s while it finds one. */
export const searchMs = 60_000;

/** Waits for the node's first search. */
export const readKeyFiles = (
  { context, validator }: Setup,
  { id }: NodeConfig,
): Promise<KeyFiles | undefined> =>
  pollUntil(
    context,
    searchMs,
    () => context.records.readKeyFiles(validator, id),
    (files) => files !== undefined,
  );
