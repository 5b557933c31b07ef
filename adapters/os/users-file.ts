import {
  closeSync,
  fchownSync,
  fsyncSync,
  openSync,
  renameSync,
  rmSync,
  writeFileSync,
} from 'node:fs';

/**
 * Replaces a file in another user's folder, as root. A symbolic link that the user placed there is
 * not followed.
 */
export const replaceForUser = (
  file: string,
  content: Buffer | string,
  { uid, gid, mode }: { readonly uid: number; readonly gid: number; readonly mode: number },
): void => {
  const temporary = `${file}.baton`;
  rmSync(temporary, { force: true });
  const fd = openSync(temporary, 'wx', mode);
  try {
    writeFileSync(fd, content);
    fchownSync(fd, uid, gid);
    fsyncSync(fd);
  } finally {
    closeSync(fd);
  }
  renameSync(temporary, file);
};
