import { existsSync, mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { durableDisk, replaceDurably, syncFolder } from '../../adapters/os/durable.ts';

/**
 * The file `own-key` in the guard's state folder: the validator on this node is not bound to its
 * guard, which must leave it alone. Only the inventory says where a key is. install.sh reads and
 * writes the file too.
 *
 * - `found`: the last inventory with a result showed the node's own key.
 * - `unbound`: it showed none, or there has been no result yet.
 * - `handed-back`: the node counts as having its own key until another hand-over.
 */
export type Marker = 'found' | 'unbound' | 'handed-back';

const toFile = (stateDir: string): string => join(stateDir, 'own-key');

/** A marker that cannot be read counts as the stricter one. */
export const readMarker = (stateDir: string): Marker | null => {
  try {
    const text = readFileSync(toFile(stateDir), 'utf8').trim();
    return text === 'found' || text === 'unbound' ? text : 'handed-back';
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

/** While this file exists, systemd does not start a bound validator (validator-bound.conf). */
const toBlockFile = (stateDir: string): string => join(stateDir, 'start-blocked');

export const isStartBlocked = (stateDir: string): boolean => existsSync(toBlockFile(stateDir));

export const setStartBlocked = (stateDir: string, isBlocked: boolean): void => {
  const file = toBlockFile(stateDir);
  if (isBlocked) writeFileSync(file, '');
  else rmSync(file, { force: true });
};
