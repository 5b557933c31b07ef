import { BatonError } from '../../../core/errors.ts';
import type { CommandResult } from '../../io/output.ts';
import { quoteForShell } from '../../io/shell.ts';
import { parseValidator, requireReleaseCustody, type Context } from '../../operations/context.ts';
import { openSshHost, type SshHost } from '../../operations/ssh/host.ts';
import { readAnswers } from './answers.ts';
import { Hosts, parseDestinations } from './hosts.ts';
import { phaseNames, type protectJson } from './json.ts';
import { handOverPhase, removeKeyPhase, sealPhase } from './key-phases.ts';
import { movesPhase, switchoverPhase } from './move-phases.ts';
import { addPhase, describePhase, fencesPhase, preparePhase } from './node-phases.ts';
import { Pause, readConfig, type Phase, type ProtectOptions, type Setup } from './phase.ts';
import { getRecoveryFiles, listEarlierCopies } from './recovery.ts';
import { waitForStackUpdate } from './stack-parameter.ts';

/**
 * `baton protect`: runs the single commands of the set-up in order. Each phase reads from the stack
 * and the machines whether it is done, so a second run continues where the first one ended.
 */

type Result = CommandResult<typeof protectJson>;

const phases: Readonly<Record<(typeof phaseNames)[number], Phase>> = {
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

const formatChecklist = (doneCount: number): string[] =>
  phaseNames.map((name, index) => `  [${index < doneCount ? 'x' : ' '}] ${phases[name].title}`);

const toJson = (
  { validator }: Setup,
  doneCount: number,
): Omit<Result['json'], 'message' | 'next'> => ({
  validator,
  done: doneCount === phaseNames.length,
  phases: phaseNames.map((name, index) => ({ name, done: index < doneCount })),
});

const toPausedResult = (setup: Setup, doneCount: number, pause: Pause): Result => {
  const { message, next, exitCode } = pause;
  // The destinations that were typed at a prompt are stored nowhere.
  const sshOptions = setup.answers ? [] : setup.hosts.formatOptions();
  const withOptions =
    sshOptions.length > 0 ? `, with ${sshOptions.map(quoteForShell).join(' ')}` : '';
  return {
    lines: [...formatChecklist(doneCount), message],
    next: {
      action: next,
      after: [`Then run this command again${withOptions}. It continues from here.`],
    },
    json: { ...toJson(setup, doneCount), message, next },
    exitCode,
  };
};

const toFinishedResult = async (setup: Setup): Promise<Result> => {
  const { id, holder, nodes } = await readConfig(setup);
  const { copy, identity } = getRecoveryFiles(setup);
  const message =
    nodes.length > 1
      ? `${id} is protected.`
      : `${id} signs through Baton, but has no standby to move to. Add one with baton init --add.`;
  return {
    lines: [
      ...formatChecklist(phaseNames.length),
      message,
      `  Together, ${copy} and ${identity} are the key. Move them to offline storage, apart from each other.`,
      ...listEarlierCopies(setup).map((file) => `  Move the earlier copy ${file} offline too.`),
      `  Delete every other copy of the key, including earlier snapshots of ${holder}. A machine restored from one would sign too.`,
    ],
    next: `baton doctor ${id}`,
    json: { ...toJson(setup, phaseNames.length), message, next: null },
  };
};

/** @throws BatonError ValidatorRetired. */
const requireNotRetired = async ({ context: { records }, validator }: Setup): Promise<void> => {
  if ((await records.readConfig(validator)) || !(await records.past.retirement(validator))) return;
  throw new BatonError('ValidatorRetired', `${validator} is retired`, {
    fix: `To bring it back: baton undo ${validator}`,
  });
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
  const setup: Setup = { context, validator, options, answers, hosts };
  await requireNotRetired(setup);
  await waitForStackUpdate(setup);

  let hasRun = false;
  for (const [index, phaseName] of phaseNames.entries()) {
    const phase = phases[phaseName];
    try {
      if (phase !== describePhase) requireReleaseCustody(await readConfig(setup));
      if (await phase.isDone(setup)) continue;
      const intro = hasRun ? [] : [`Protecting ${validator}:`, ...formatChecklist(index)];
      const heading = `[${index + 1}/${phaseNames.length}] ${phase.title}`;
      for (const line of [...intro, '', heading, phase.change]) context.output.progress(line);
      hasRun = true;
      await phase.run(setup);
    } catch (error) {
      if (!(error instanceof Pause)) throw error;
      return toPausedResult(setup, index, error);
    }
  }
  return toFinishedResult(setup);
};
