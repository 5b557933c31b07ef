import { existsSync } from 'node:fs';
import { BatonError } from '../../../core/errors.ts';
import type { CommandResult } from '../../io/output.ts';
import { parseValidator, type Context } from '../../operations/context.ts';
import { openSshHost, type SshHost } from '../../operations/ssh/host.ts';
import { readAnswers } from './answers.ts';
import { handOverPhase, noticeEarlierStop } from './hand-over-phase.ts';
import { Hosts, parseDestinations } from './hosts.ts';
import { phaseNames, type protectJson } from './json.ts';
import { removeKeyPhase, sealPhase } from './key-phases.ts';
import { movesPhase, switchoverPhase } from './move-phases.ts';
import { addPhase, describePhase, fencesPhase, preparePhase } from './node-phases.ts';
import { Outage } from './outage.ts';
import {
  Pause,
  readConfig,
  type Phase,
  type ProtectOptions,
  type Setup,
  formatRerun,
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
type PhaseName = (typeof phaseNames)[number];

const phases: Readonly<Record<PhaseName, Phase>> = {
  describe: describePhase,
  add: addPhase,
  prepare: preparePhase,
  fences: fencesPhase,
  seal: sealPhase,
  'hand-over': handOverPhase,
  moves: movesPhase,
  switchover: switchoverPhase,
  'remove-key': removeKeyPhase,
};

const formatHeading = (name: PhaseName): string =>
  `[${phaseNames.indexOf(name) + 1}/${phaseNames.length}] ${phases[name].title}`;

const toPausedResult = (setup: Setup, doneCount: number, pause: Pause): Result => {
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
      phases: phaseNames.map((name, index) => ({ name, done: index < doneCount })),
      message: [message, ...outage.notice].join('\n'),
      next,
      ...(outage.isOngoing && { down: true }),
    },
    exitCode,
  };
};

const toFinishedResult = async (setup: Setup): Promise<Result> => {
  const { id, nodes } = await readConfig(setup);
  const { message, checks, lines, next, exitCode } = await readVerdict(setup);
  const problems = checks.filter(({ state }) => state === 'fail' || state === 'unknown');
  const finished = phaseNames.map((name) => ({
    name,
    done: true,
    ...(name === 'switchover' && nodes.length < 2 && { skipped: true as const }),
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

const runPhases = async (setup: Setup): Promise<Result> => {
  await requireNotRetired(setup);
  const stored = await readStoredConfig(setup);
  if (stored) {
    requireSupported(stored);
    await noticeEarlierStop(setup, stored);
  }
  let settled: Promise<void> | undefined;
  for (const [index, name] of phaseNames.entries()) {
    const phase = phases[name];
    try {
      if (!setup.outage.isOngoing) await (settled ??= settleEarlierRuns(setup));
      if (await phase.isDone(setup)) continue;
      for (const line of ['', formatHeading(name), phase.change])
        setup.context.output.progress(line);
      await phase.run(setup);
    } catch (error) {
      if (error instanceof BatonError && error.code === 'PlanChanged') {
        const fix = 'Check what has changed, then run this command again.';
        throw new BatonError(error.code, error.message, { cause: error, fix });
      }
      if (!(error instanceof Pause)) throw error;
      return toPausedResult(setup, index, error);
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
