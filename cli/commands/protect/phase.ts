import type { NodeConfig, ValidatorConfig } from '../../../core/config/config.ts';
import { getFirstHolder } from '../../../core/config/node-names.ts';
import { namesOperatorRole } from '../../../core/config/roles.ts';
import { BatonError } from '../../../core/errors.ts';
import type { KeyFiles } from '../../../core/guard/key-files.ts';
import type { ValidatorId } from '../../../core/safety/ids.ts';
import { endWithPeriod } from '../../../core/format.ts';
import { readNodesConfig } from '../../../functions/queries/validator.ts';
import { exitCodes } from '../../io/exit-codes.ts';
import { listLines, type CommandResult } from '../../io/output.ts';
import { quoteForShell } from '../../io/shell.ts';
import { parseDraftText } from '../../io/validators-text.ts';
import { readValidatorsText } from '../../io/yaml.ts';
import type { Context } from '../../operations/context.ts';
import type { AdminOptions } from '../../operations/nodes/admin.ts';
import { pollUntil } from '../../operations/nodes/step.ts';
import { readSingleOperator } from '../../operations/single-operator.ts';
import type { SshHost } from '../../operations/ssh/host.ts';
import type { Consent, ProtectAnswers } from './answers.ts';
import type { Hosts } from './hosts.ts';
import type { Outage } from './outage.ts';

/** What the phases of `baton protect` share. */

export interface ProtectOptions extends Omit<AdminOptions, 'yes'> {
  readonly file: string;
  readonly answers?: string;
  /** Each is NODE=DESTINATION. */
  readonly ssh?: readonly string[];
  readonly keyFile?: string;
  readonly passwordFile?: string;
  readonly identity?: string;
  /** The words after `baton`. */
  readonly commandLine?: readonly string[];
}

export interface Setup {
  /** With the caller's own sign-in. */
  readonly context: Context;
  readonly validator: ValidatorId;
  readonly options: ProtectOptions;
  readonly answers: ProtectAnswers | undefined;
  readonly hosts: Hosts;
  readonly outage: Outage;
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

export const pauseForConsent = (
  { answers, options }: Setup,
  consent: Consent,
  question: string,
  exitCode?: number,
): Pause =>
  new Pause(
    `This was not confirmed: ${question}`,
    answers
      ? `Add "${consent}" to confirm in ${options.answers}.`
      : 'Answer yes at a terminal, or give --answers FILE.',
    exitCode,
  );

/** @throws Pause unless the operator agrees, or the answers file does. */
export const requireConsent = async (
  setup: Setup,
  consent: Consent,
  question: string,
): Promise<void> => {
  const { context, answers } = setup;
  if (answers ? answers.confirm?.includes(consent) : await context.confirm(question)) return;
  throw pauseForConsent(setup, consent, question);
};

/** At a terminal, a setting of the stack needs no question unless it affects another validator. */
export const requireStackConsent: typeof requireConsent = async (setup, consent, question) => {
  const { context, validator, answers } = setup;
  const isOnlyOne = (await context.records.readFleet()).every((id) => id === validator);
  if (answers || !isOnlyOne || !process.stdin.isTTY) await requireConsent(setup, consent, question);
};

/** The command that continues this run. The destinations that were typed at a prompt are stored nowhere. */
export const formatRerun = ({ validator, options, hosts }: Setup): string => {
  const given = options.commandLine ?? ['protect', validator];
  const typed = options.answers
    ? []
    : hosts.listDestinations().filter((one) => !options.ssh?.includes(one));
  return ['baton', ...given, ...typed.flatMap((one) => ['--ssh', one])]
    .map(quoteForShell)
    .join(' ');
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

/** From the first write of its enrolment on, it cannot be prepared again. */
export const hasBegunEnrolment = async ({ context, validator }: Setup): Promise<boolean> =>
  (await context.records.readConfig(validator)) !== undefined;

/** For the phases between `describe` and `prepare`. */
export const readFileConfig = async ({ validator, options }: Setup): Promise<ValidatorConfig> => {
  const { validators } = parseDraftText(await readValidatorsText(options.file), options.file);
  const config = validators.find(({ id }) => id === validator);
  if (config) return config;
  throw new Pause(`${options.file} gives ${validator} no nodes.`, 'baton init --add');
};

/** Undefined until the validator is prepared. */
export const readStoredConfig = async ({
  context,
  validator,
}: Setup): Promise<ValidatorConfig | undefined> =>
  (await readNodesConfig(context, validator))?.config;

/** The later phases follow the stack, so an edited or missing file cannot delay them. */
export const readConfig = async (setup: Setup): Promise<ValidatorConfig> =>
  (await readStoredConfig(setup)) ?? readFileConfig(setup);

export const needsSingleOperator = async (
  { context }: Setup,
  { policy }: ValidatorConfig,
): Promise<boolean> =>
  namesOperatorRole(policy.approvers, context.stackReader.stack) &&
  !(await readSingleOperator(context));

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

export const listPaths = (files: KeyFiles | undefined, role: 'loaded' | 'kept'): string[] =>
  (files?.files ?? []).filter((file) => file.role === role).map(({ path }) => path);

/** @returns null if SSH does not lead to the first holder, and says why. */
export const reachHolder = async (
  setup: Setup,
  config: ValidatorConfig,
): Promise<SshHost | null> => {
  const host = setup.hosts.openGuarded(config.id, getFirstHolder(config));
  try {
    await host.run(':', { action: 'connecting' });
    return host;
  } catch (error) {
    if (!(error instanceof BatonError)) throw error;
    setup.context.output.progress(`! ${endWithPeriod(error.message)} ${error.fix}`);
    return null;
  }
};
