import { mkdirSync, readFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { durableDisk, replaceDurably, syncFolder } from '../../adapters/os/durable.ts';

/**
 * The file `own-key` in the guard's state folder: the validator on this node has its own key, so
 * the guard must leave it alone. install.sh reads and writes it too.
 *
 * - `found`: the validator was running when its guard came. A CometBFT guard removes this marker
 *   when its node has been pointed at it by hand.
 * - `handed-back`: only another hand-over removes it.
 */
export type Marker = 'found' | 'handed-back';

const toFile = (stateDir: string): string => join(stateDir, 'own-key');

/** A marker that cannot be read counts as the stricter one. */
export const readMarker = (stateDir: string): Marker | null => {
  try {
    return readFileSync(toFile(stateDir), 'utf8').trim() === 'found' ? 'found' : 'handed-back';
  } catch (error) {
    return (error as NodeJS.ErrnoException).code === 'ENOENT' ? null : 'handed-back';
  }
};

export const writeMarker = (stateDir: string, marker: Marker): void => {
  const file = toFile(stateDir);
  mkdirSync(stateDir, { recursive: true, mode: 0o700 });
  replaceDurably({ file, temporary: `${file}.tmp`, text: `${marker}\n`, description: file });
};

export const removeMarker = (stateDir: string): void => {
  rmSync(toFile(stateDir), { force: true });
  syncFolder(stateDir, durableDisk);
};
