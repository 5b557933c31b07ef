import { existsSync, readFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { replaceDurably, syncFolder } from '../../adapters/os/durable.ts';
import type { Watermark } from '../../core/safety/watermark.ts';
import { toEthereumWatermark, type EthereumWatermark } from './watermark.ts';

/**
 * Mode `keymanager`: the record that the validator's keys in the client are the guard's copies. It
 * holds the starting watermark of the import. Every release has written this file before an import
 * and removed it after the deletion, so it stays valid across an upgrade or a rollback.
 */

const toFile = (stateDir: string): string => join(stateDir, 'given-floor.json');

/** True from just before the guard's import until its keys are verified to be gone. */
export const hasImportedKeys = (stateDir: string): boolean => existsSync(toFile(stateDir));

/** Null if this disk has no record of an import. */
export const readImportWatermark = (stateDir: string): EthereumWatermark | null =>
  hasImportedKeys(stateDir)
    ? toEthereumWatermark(JSON.parse(readFileSync(toFile(stateDir), 'utf8')) as Watermark)
    : null;

export const recordImport = (stateDir: string, startingWatermark: EthereumWatermark): void => {
  const file = toFile(stateDir);
  replaceDurably({
    file,
    temporary: `${file}.tmp`,
    text: JSON.stringify(startingWatermark),
    description: 'the starting watermark',
  });
};

/** Durable, because a record that came back would claim keys that the operator has loaded since. */
export const clearImportRecord = (stateDir: string): void => {
  rmSync(toFile(stateDir), { force: true });
  syncFolder(stateDir);
};
