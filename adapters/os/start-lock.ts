import { rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

/** While this file exists, systemd skips every start of the client (validator-bound.conf). */
export const getStartLock = (folder: string): string => join(folder, 'start-locked');

/** @throws Error if the file cannot be changed. */
export const setStartLock = (folder: string, isLocked: boolean): void => {
  if (isLocked) writeFileSync(getStartLock(folder), '');
  else rmSync(getStartLock(folder), { force: true });
};
