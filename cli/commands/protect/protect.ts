import { existsSync } from 'node:fs';
import type { ValidatorConfig } from '../../../core/config/config.ts';
import { BatonError } from '../../../core/errors.ts';
import type { CommandResult } from '../../io/output.ts';
import { parseValidator, type Context } from '../../operations/context.ts';
import { openSshHost, type SshHost } from '../../operations/ssh/host.ts';
import { readAnswers } from './answers.ts';
import { handOverPhase, noticeEarlierStop } from './hand-over-phase.ts';
import { Hosts, parseDestinations } from './hosts.ts';
import { memberPhaseNames, phaseNames, type PhaseName, type protectJson } from './json.ts';
import { removeKeyPhase, sealPhase } from './key-phases.ts';
import { membersPhase, takeOutPhase } from './member-phases.ts';
import { requireNotClosed } from './members.ts';
import { movesPhase, switchoverPhase } from './move-phases.ts';
import { addPhase, describePhase, fencesPhase, isPast, preparePhase } from './node-phases.ts';
import { Outage } from './outage.ts';
import {
  Pause,
  readConfig,
  type Phase,
  type ProtectOptions,
  type Setup,
  formatRerun,
  readFileConfig,
  readStoredConfig,
} from './phase.ts';
import { getRecoveryFiles, hideIdentity } from './recovery.ts';
import { rethrowWithSignInAdvice } from './sign-in.ts';
import { waitForStackUpdate } from './stack-parameter.ts';
import { requireSupported } from './supported.ts';
import { readVerdict } from './verdict.ts';

/**
 * `baton protect`: runs the single commands of the set-up in order. Each phase reads from the stack
 * and the machines whether it is done, so a second run continues where the first one ended.
 */

type Result = CommandResult<typeof protectJson>;
type Custody = ValidatorConfig['custody'];

const phases: Readonly<Record<PhaseName, Phase>> = {
  describe: describePhase,
  add: addPhase,
  prepare: preparePhase,
  fences: fencesPhase,
  seal: sealPhase,
  'hand-over': handOverPhase,
  moves: movesPhase,
  switchover: switchoverPhase,
  members: membersPhase,
  'take-out': takeOutPhase,
  'remove-key': removeKeyPhase,
};

const resolvePhase = (name: (typeof phaseNames)[number], custody: Custody): PhaseName =>
  custody === 'gate' && (name === 'moves' || name === 'switchover') ? memberPhaseNames[name] : name;

const listPhases = (custody: Custody, doneCount: number): Result['json']['phases'] =>
  phaseNames.map((name, index) => ({ name: resolvePhase(name, custody), done: index < doneCount }));

const toPausedResult = (setup: Setup, progress: Result['json']['phases'], pause: Pause): Result => {
  const { validator, outage } = setup;
  const { message, next, exitCode } = pause;
  return {
    lines: [message],
    next: {
      action: next,
      after:
        outage.notice.length > 0 ? outage.notice : [`Then continue with: ${formatRerun(setup)}`],
    },
    json: {
      validator,
      done: false,
      phases: progress,
      message: [message, ...outage.notice].join('\n'),
      next,
      ...(outage.isOngoing && { down: true }),
    },
    exitCode,
  };
};

const toFinishedResult = async (setup: Setup): Promise<Result> => {
  const { id, custody, nodes } = await readConfig(setup);
  const { message, checks, lines, next, exitCode } = await readVerdict(setup);
  const problems = checks.filter(({ state }) => state === 'fail' || state === 'unknown');
  const isSkipped = (name: PhaseName): boolean =>
    (name === 'switchover' && nodes.length < 2) || (name === 'fences' && custody === 'gate');
  const finished = listPhases(custody, phaseNames.length).map((phase) => ({
    ...phase,
    ...(isSkipped(phase.name) && { skipped: true as const }),
  }));
  return {
    lines,
    next,
    json: {
      validator: id,
      done: true,
      phases: finished,
      message,
      next: null,
      ...(problems.length > 0 && { problems }),
    },
    exitCode,
  };
};

/** @throws BatonError ValidatorRetired. */
const requireNotRetired = async ({ context: { records }, validator }: Setup): Promise<void> => {
  if ((await records.readConfig(validator)) || !(await records.past.retirement(validator))) return;
  throw new BatonError('ValidatorRetired', `${validator} is retired`, {
    fix: `To bring it back: baton undo ${validator}`,
  });
};

/** None of this may delay a validator that is down. */
const settleEarlierRuns = async (setup: Setup): Promise<void> => {
  await waitForStackUpdate(setup);
  // An earlier release wrote the identity without a rule for git.
  if (existsSync(getRecoveryFiles(setup).identity)) await hideIdentity(setup);
};

/**
 * For a validator whose nodes are described. Until it stops, the file can change its custody.
 * @throws BatonError InputInvalid if the answers ask for the other custody.
 */
const readCustody = async (setup: Setup): Promise<Custody> => {
  const { answers, options } = setup;
  const isFixed = await isPast(setup);
  const { id, custody } = await (isFixed ? readConfig(setup) : readFileConfig(setup));
  if (answers?.custody === undefined || answers.custody === custody) return custody;
  const message = `${options.answers} asks for custody ${answers.custody}, but ${id} has custody ${custody}`;
  const remove = `Remove "custody" from ${options.answers}`;
  throw new BatonError('InputInvalid', message, {
    field: 'custody',
    fix: isFixed
      ? `${remove}. The custody is fixed once the hand-over has begun.`
      : `${remove}, or set custody: ${answers.custody} for ${id} in ${options.file}.`,
  });
};

const runPhases = async (setup: Setup): Promise<Result> => {
  await requireNotRetired(setup);
  const stored = await readStoredConfig(setup);
  if (stored) {
    requireSupported(stored);
    await requireNotClosed(setup.context, stored);
    await noticeEarlierStop(setup, stored);
  }
  let settled: Promise<void> | undefined;
  let custody = stored?.custody ?? setup.answers?.custody ?? 'release';
  for (const [index, name] of phaseNames.entries()) {
    const phase = phases[resolvePhase(name, custody)];
    try {
      if (name === 'add') custody = await readCustody(setup);
      if (!setup.outage.isOngoing) await (settled ??= settleEarlierRuns(setup));
      if (await phase.isDone(setup)) continue;
      const heading = `[${index + 1}/${phaseNames.length}] ${phase.title}`;
      for (const line of ['', heading, phase.change]) setup.context.output.progress(line);
      await phase.run(setup);
    } catch (error) {
      if (error instanceof BatonError && error.code === 'PlanChanged') {
        const fix = 'Check what has changed, then run this command again.';
        throw new BatonError(error.code, error.message, { cause: error, fix });
      }
      if (!(error instanceof Pause)) throw error;
      return toPausedResult(setup, listPhases(custody, index), error);
    }
  }
  return toFinishedResult(setup);
};

export const protect = async (
  context: Context,
  name: string,
  options: ProtectOptions,
  connect: (destination: string) => SshHost = openSshHost,
): Promise<Result> => {
  const validator = parseValidator(name);
  const answers = options.answers === undefined ? undefined : readAnswers(options.answers);
  const answered = (answers?.nodes ?? []).flatMap(({ name: node, ssh }): [string, string][] =>
    ssh === undefined ? [] : [[node, ssh]],
  );
  const hosts = new Hosts(connect, [...answered, ...parseDestinations(options.ssh ?? [])]);
  const outage = new Outage(context.output);
  const setup = { context, validator, options, answers, hosts, outage };
  return outage.reportDuring(() => runPhases(setup).catch(rethrowWithSignInAdvice));
};
