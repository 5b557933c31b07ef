import { link, open, readFile, realpath, rename, stat, unlink } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { BatonError } from '../../core/errors.ts';
import { randomHex } from '../../adapters/os/clock.ts';
import { decodeText } from '../../adapters/os/text-file.ts';

/** Reads and atomically replaces the files that commands write. */

/** The largest validators.yaml, in UTF-16. */
const maxFileBytes = 32_000_000;

const alreadyExists = (file: string): BatonError =>
  new BatonError('InputInvalid', `${file} already exists; nothing was written`, {
    field: '--out',
    fix: 'Add to it with --add, name another file with --out, or replace it with --force.',
  });

/** @returns undefined if the file does not exist. */
export const readOptionalText = async (file: string): Promise<string | undefined> => {
  try {
    if ((await stat(file)).size <= maxFileBytes) return decodeText(await readFile(file));
  } catch (cause) {
    if ((cause as { code?: unknown }).code === 'ENOENT') return undefined;
    throw new BatonError('ConfigInvalid', `cannot read ${file}`, {
      cause,
      field: '--out',
      fix: 'Give another path with --out.',
    });
  }
  throw new BatonError('ConfigInvalid', `${file} has more than ${maxFileBytes} bytes`, {
    fix: 'Check that this is the right file.',
  });
};

/** @throws BatonError InputInvalid if the file exists and must not be replaced. */
export const requireFree = async (file: string, force: boolean): Promise<void> => {
  if (!force && (await readOptionalText(file)) !== undefined) throw alreadyExists(file);
};

/** What a write may replace: exactly this text, no file (null), or anything (`--force`). */
export type Overwrite = { readonly exactly: string | null } | 'anything';

const writeViaTempFile = async (
  text: string,
  file: string,
  overwrite: Overwrite,
  newMode: number,
): Promise<void> => {
  // The file may not exist yet. Any other problem makes the write below fail with its cause.
  const target = await realpath(file).catch(() => file);
  const mode = await stat(target).then(
    (stats) => stats.mode & 0o777,
    () => newMode,
  );
  const tempFile = join(dirname(target), `.baton-init-${randomHex(8)}`);
  const handle = await open(tempFile, 'wx', mode);
  try {
    await handle.writeFile(text);
    await handle.sync();
    await handle.close();
    // Unlike a rename, a link fails if the file was created in the meantime.
    if (overwrite !== 'anything' && overwrite.exactly === null) await link(tempFile, target);
    else if (overwrite !== 'anything' && (await readOptionalText(target)) !== overwrite.exactly) {
      throw new BatonError(
        'PlanChanged',
        `${file} was changed in the meantime; nothing was written`,
        {
          fix: 'Run it again.',
        },
      );
    } else {
      await rename(tempFile, target);
    }
  } finally {
    // After a successful rename, the handle is closed and the temporary file is gone.
    await handle.close().catch(() => undefined);
    await unlink(tempFile).catch(() => undefined);
  }
};

/**
 * Writes the whole file or nothing.
 * @param newMode the permissions of a new file. An existing one keeps its own.
 * @throws BatonError InputInvalid, PlanChanged or ConfigInvalid.
 */
export const writeAtomically = async (
  text: string,
  file: string,
  overwrite: Overwrite,
  newMode = 0o644,
): Promise<void> => {
  try {
    await writeViaTempFile(text, file, overwrite, newMode);
  } catch (cause) {
    if (cause instanceof BatonError) throw cause;
    if ((cause as { code?: unknown }).code === 'EEXIST') throw alreadyExists(file);
    throw new BatonError('ConfigInvalid', `cannot write ${file}`, {
      cause,
      field: '--out',
      fix: 'Give a writable path with --out.',
    });
  }
};
