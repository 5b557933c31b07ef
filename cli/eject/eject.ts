import { cpSync, existsSync, readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import type { CommandResult } from '../shared/output.ts';
import { BatonError } from '../../core/errors.ts';
import { isPackage, root, version } from '../../adapters/os/installation.ts';

/** The npm package contains the built stack. A checkout builds it from the working tree. */
const findOrBuildStack = async (): Promise<string> => {
  if (isPackage) return join(root, 'stack');
  const folder = join(root, '.cache', 'stack');
  const { buildStack } = await import('../../infra/build/build-stack.ts');
  await buildStack(folder);
  return folder;
};

/**
 * `baton eject`: copies the built stack and the guard into a folder.
 * @throws BatonError InputInvalid if the folder holds something else, or cannot be written.
 */
export const eject = async (
  folder: string,
  { force }: { readonly force?: boolean },
): Promise<CommandResult<'eject'>> => {
  const invalid = (reason: string, fix: string, cause?: unknown): BatonError =>
    new BatonError('InputInvalid', `${folder} ${reason}`, { cause, field: 'FOLDER', fix });
  const hasStack = existsSync(join(folder, 'guard', 'VERSION'));
  if (hasStack && !force) {
    throw invalid('holds a stack already', `To update it: baton eject ${folder} --force`);
  }
  const from = await findOrBuildStack();
  try {
    if (!hasStack && existsSync(folder) && readdirSync(folder).length > 0) {
      throw new Error('it is not empty');
    }
    // `sam deploy --guided` saves the operator's answers there.
    const filter = (_from: string, to: string): boolean =>
      !(to.endsWith('samconfig.toml') && existsSync(to));
    cpSync(from, folder, { recursive: true, filter });
  } catch (cause) {
    throw invalid(
      `cannot take the stack: ${(cause as Error).message}`,
      'Name a new folder: baton eject FOLDER',
      cause,
    );
  }
  return {
    lines: [
      `${folder} holds the built stack of Baton ${version()}, and the guard for the nodes.`,
      ...(/^parameter_overrides.*DryRun=\W*true/m.test(
        readFileSync(join(folder, 'samconfig.toml'), 'utf8'),
      )
        ? [
            '! Your samconfig.toml sets DryRun=true, so a plain `sam deploy` switches failovers off. Delete that override.',
          ]
        : []),
      `  next: cd ${folder} && ${hasStack ? 'baton upgrade' : 'sam deploy --guided'}`,
    ],
    json: { folder, version: version() },
  };
};
