import { spawnSync } from 'node:child_process';
import { basename, dirname, join } from 'node:path';
import { readOptionalText, writeAtomically } from '../../io/files.ts';

/** Keeps git from picking up the identities that open the recovery copies. */

const usualNames = '*identity.txt*';

const appendRule = async (folder: string, rule: string): Promise<void> => {
  const file = join(folder, '.gitignore');
  const text = await readOptionalText(file);
  if (text?.split(/\r?\n/).includes(rule)) return;
  const start = text ? text.replace(/\n?$/, '\n') : '';
  const comment = "# Together with its recovery copy, this is a validator's key.";
  await writeAtomically(`${start}${comment}\n${rule}\n`, file, { exactly: text ?? null });
};

/** Also where there is no repository yet. */
export const ignoreUsualIdentities = (folder: string): Promise<void> =>
  appendRule(folder, usualNames);

/** False outside a repository, and without git. */
const isSeenByGit = (file: string): boolean =>
  spawnSync('git', ['check-ignore', '--quiet', `./${basename(file)}`], { cwd: dirname(file) })
    .status === 1;

/** @returns false if git has the file already, which no rule undoes. */
export const hideFromGit = async (file: string): Promise<boolean> => {
  if (!isSeenByGit(file)) return true;
  await appendRule(dirname(file), `/${basename(file).replaceAll(/[\\*?[ ]/g, '\\$&')}`);
  return !isSeenByGit(file);
};
