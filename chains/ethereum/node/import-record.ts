import { existsSync, readFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import * as z from 'zod';
import { replaceDurably, syncFolder } from '../../../adapters/os/durable.ts';
import { tryParseJson } from '../../../core/parse.ts';
import type { Watermark } from '../../../core/safety/watermark.ts';
import { toEthereumWatermark, type EthereumWatermark } from '../protocol/watermark.ts';

/**
 * Mode `keymanager`: the record that the validator's keys in the client are the guard's copies. It
 * holds the starting watermark of the import. Every release has written this file before an import
 * and removed it after the deletion, so it stays valid across an upgrade or a rollback.
 */

const toFile = (stateDir: string): string => join(stateDir, 'given-floor.json');
const toFileList = (stateDir: string): string => join(stateDir, 'imported-files.json');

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

/** The SHA-256 of each file that the import created, by path. */
const importedFiles = z.record(z.string(), z.string());
type ImportedFiles = z.infer<typeof importedFiles>;

/** Null after an interrupted import, or one by a guard before 0.4.0. */
export const readImportedFiles = (stateDir: string): ImportedFiles | null => {
  const file = toFileList(stateDir);
  return existsSync(file)
    ? (tryParseJson(importedFiles, readFileSync(file, 'utf8')) ?? null)
    : null;
};

export const recordImportedFiles = (stateDir: string, files: ImportedFiles): void => {
  const file = toFileList(stateDir);
  replaceDurably({
    file,
    temporary: `${file}.tmp`,
    text: JSON.stringify(files),
    description: 'the list of imported files',
  });
};

/** Durable, because a record that came back would claim keys that the operator has loaded since. */
export const clearImportRecord = (stateDir: string): void => {
  rmSync(toFile(stateDir), { force: true });
  rmSync(toFileList(stateDir), { force: true });
  syncFolder(stateDir);
};
