import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { isPackage, root, version } from '../../../adapters/os/installation.ts';
import { BatonError } from '../../../core/errors.ts';
import { createLookupDeps, describeEntry } from '../../operations/discovery/lookup.ts';
import { openTerminal } from '../../io/prompt.ts';
import type { GlobalOptions } from '../../io/global-options.ts';
import { quoteForShell } from '../../io/shell.ts';
import type { CommandResult, Output, ResultText } from '../../io/output.ts';
import { samconfigFile } from '../../io/samconfig.ts';
import { defaultFile } from '../../operations/discovery/fleet.ts';
import { saveEntries } from '../../operations/discovery/save.ts';
import { ignoreUsualIdentities } from '../../operations/seal/ignore-identity.ts';
import { promptAnswers, readAnswers, type AnswerOptions, type Answers } from './answers.ts';
import { createFolder, requireRoom, updateFolder } from './folder.ts';
import { fillSamconfig } from './samconfig.ts';
import type { ejectJson } from './json.ts';

type EjectOptions = AnswerOptions & GlobalOptions & { readonly force?: boolean };

/** The npm package contains the built stack. A checkout builds it from the working tree. */
const findOrBuildStack = async (): Promise<string> => {
  if (isPackage) return join(root, 'stack');
  const folder = join(root, '.cache', 'stack');
  const { buildStack } = await import('../../../infra/build/build-stack.ts');
  await buildStack(folder);
  return folder;
};

const describeFolder = (folder: string): string =>
  `${folder === '.' ? 'This folder' : folder} holds the built stack of Baton ${version()}, and the guard for the nodes.`;

const update = async (folder: string, options: EjectOptions): Promise<ResultText> => {
  if (!options.force) {
    throw new BatonError('InputInvalid', `${folder} already contains a stack`, {
      field: 'FOLDER',
      fix: `To update it: baton eject ${folder} --force`,
    });
  }
  if ((options.email ?? options.rpc ?? options.validator) !== undefined) {
    throw new BatonError('InputInvalid', '--email, --rpc and --validator are for a new folder', {
      field: '--force',
      fix: `Leave them out. Change the address in ${samconfigFile}, and add a validator with: baton watch --rpc URL --validator NAME --save`,
    });
  }
  await updateFolder(await findOrBuildStack(), folder);
  await ignoreUsualIdentities(folder);
  const resetsDryRun = /^(parameter_overrides.*)?DryRun ?=\W*true/m.test(
    readFileSync(join(folder, samconfigFile), 'utf8'),
  );
  const lines = [
    describeFolder(folder),
    ...(resetsDryRun
      ? [
          '! Your samconfig.toml sets DryRun=true, so a plain `sam deploy` switches failovers off. Delete that override.',
        ]
      : []),
  ];
  return { lines, next: `cd ${folder} && baton upgrade` };
};

const collectAnswers = async (output: Output, options: EjectOptions): Promise<Answers> => {
  const deps = {
    lookup: createLookupDeps(),
    warn: (line: string) => output.progress(line),
    findProfileRegion: async () =>
      (await import('../../operations/stack/settings.ts')).findProfileRegion(options),
  };
  const { region, email, rpc, validator, force, json } = options;
  const isComplete = ![region, email, rpc, validator].includes(undefined);
  const isTerminal = process.stdin.isTTY && process.stderr.isTTY;
  if (!isTerminal || force || json || isComplete) return readAnswers(deps, options);
  const terminal = openTerminal();
  try {
    return await promptAnswers(terminal, deps, options);
  } finally {
    terminal.close();
  }
};

const formatNextSteps = (folder: string, answers: Answers, { profile }: EjectOptions): string[] => {
  const { region, stack, email, entries } = answers;
  const withProfile = profile === undefined ? '' : ` --profile ${quoteForShell(profile)}`;
  // Without the option, a stack named baton would be found first.
  const withStack = `${stack === undefined ? '' : ` --stack ${stack}`}${withProfile}`;
  const alerts = email ? `alerts go to ${email}` : 'no email address gets its alerts';
  return [
    `${samconfigFile}: stack ${stack ?? 'baton'} in ${region ?? 'the Region of your AWS profile'}; ${alerts}.`,
    ...entries.map((entry) => `${defaultFile}: ${describeEntry(entry)}, watched without its key.`),
    '',
    `Next${email ? ' (after the deployment, confirm the email from AWS)' : ''}:`,
    ...(resolve(folder) === process.cwd() ? [] : [`  cd ${quoteForShell(folder)}`]),
    `  sam deploy${withProfile}`,
    ...(entries.length === 0
      ? ['  baton init']
      : [`  baton apply ${defaultFile} --yes${withStack}`]),
    `  baton doctor --self-test${withStack}`,
    ...entries.flatMap(({ id }) => [
      `When ${id} has a second machine (docs/guides/protect.md):`,
      `  baton protect ${id}${withStack}`,
    ]),
  ];
};

const monitoringNote =
  'A new stack gets Monitoring=essential. If the stack exists, run `baton upgrade` instead of deploying: it keeps all alarms.';

const create = async (
  output: Output,
  folder: string,
  options: EjectOptions,
): Promise<ResultText> => {
  const from = await findOrBuildStack();
  requireRoom(from, folder);
  const answers = await collectAnswers(output, options);
  const shipped = readFileSync(join(from, samconfigFile), 'utf8');
  await createFolder(from, folder, async () => {
    writeFileSync(join(folder, samconfigFile), fillSamconfig(shipped, answers));
    await saveEntries(answers.entries, join(folder, defaultFile));
    await ignoreUsualIdentities(folder);
  });
  const lines = [describeFolder(folder), monitoringNote];
  return { lines: [...lines, ...formatNextSteps(folder, answers, options)] };
};

/**
 * `baton eject`: copies the built stack and the guard into a folder. A new folder also gets its
 * settings and its first validator.
 * @throws BatonError InputInvalid if the folder holds something else, or cannot be written.
 */
export const eject = async (
  output: Output,
  folder: string,
  options: EjectOptions,
): Promise<CommandResult<typeof ejectJson>> => ({
  ...(existsSync(join(folder, 'guard', 'VERSION'))
    ? await update(folder, options)
    : await create(output, folder, options)),
  json: { folder, version: version() },
});
