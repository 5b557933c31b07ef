import { existsSync, mkdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import * as z from 'zod';
import { replaceDurably } from '../../adapters/os/durable.ts';

/**
 * What the hand-over found and took, so that it can be continued and undone. Each entry is written
 * before the change that it describes.
 */

const keptFile = z.object({
  /** Where the validator loaded it. */
  path: z.string(),
  /** Its copy, which only root can read. */
  kept: z.string(),
  uid: z.number(),
  gid: z.number(),
  mode: z.number(),
});
export type KeptFile = z.infer<typeof keptFile>;

const handOverRecord = z.object({
  wasRunning: z.boolean(),
  wasEnabled: z.boolean(),
  files: z.array(keptFile),
  /** CometBFT: the node's home, and its `priv_validator_laddr` before the hand-over. */
  home: z.string().optional(),
  signerAddress: z.string().optional(),
  /** CometBFT: the node already signed through its guard, so its key file was a leftover. */
  wasGuarded: z.boolean().optional(),
});
export type HandOverRecord = z.infer<typeof handOverRecord>;

export const getKeptFolder = (stateDir: string): string => join(stateDir, 'hand-over');

const toFile = (stateDir: string): string => join(getKeptFolder(stateDir), 'record.json');

export const readRecord = (stateDir: string): HandOverRecord | null =>
  existsSync(toFile(stateDir))
    ? handOverRecord.parse(JSON.parse(readFileSync(toFile(stateDir), 'utf8')))
    : null;

export const writeRecord = (stateDir: string, record: HandOverRecord): void => {
  const file = toFile(stateDir);
  mkdirSync(getKeptFolder(stateDir), { recursive: true, mode: 0o700 });
  const text = `${JSON.stringify(record, null, 2)}\n`;
  replaceDurably({ file, temporary: `${file}.tmp`, text, description: file });
};

/** The operator deletes these once the recovery copy is safe. */
export const listKeptFiles = (record: HandOverRecord | null): KeptFile[] =>
  record?.files.filter(({ kept }) => existsSync(kept)) ?? [];

/** Whether this node signed before its hand-over, and has all that it needs to do so again. */
export const isReversible = (record: HandOverRecord | null): boolean =>
  listKeptFiles(record).length > 0 || (record?.signerAddress ?? '') !== '';
