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
 * Root replaces a file in another user's folder. A link that this user has put there leads root
 * nowhere.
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
