import { existsSync, lchownSync, mkdirSync, statSync } from 'node:fs';
import { dirname } from 'node:path';
import { asFolderOwner, type Ownership } from '../../../../adapters/os/owned-files.ts';
import { streamTextFile } from '../../../../adapters/os/text-file.ts';
import { condenseInterchange } from '../../keys/condense-interchange.ts';
import type { KeyHistory } from '../../protocol/eip3076.ts';
import { readInterchange } from '../../keys/interchange.ts';
import type { EthereumWatermark } from '../../protocol/watermark.ts';

export type Histories = ReadonlyMap<string, KeyHistory>;

/** A client's own slashing protection. Each method throws an error that names the cause. */
export interface ProtectionRecord {
  /** Finds out whether `read` can work, while the client may still run. It changes nothing. */
  check(): Promise<void>;
  /** Empty if the client has never signed. */
  read(): Promise<Histories>;
  /** @param behind the keys to raise, each with what the record has of it. */
  raise(behind: Histories, floor: EthereumWatermark): Promise<void>;
}

export const readExport = (file: string, genesisValidatorsRoot: string): Histories => {
  const kind = { field: '--state', maxBytes: 8_000_000_000, fix: 'Export it again.' };
  return readInterchange(condenseInterchange(streamTextFile(file, kind)), genesisValidatorsRoot);
};

/** For a path that does not exist yet, a private file of whoever owns the folder above it. */
export const findOwnership = (path: string): Ownership => {
  if (!existsSync(path)) return { ...findOwnership(dirname(path)), mode: 0o600 };
  const { uid, gid, mode } = statSync(path);
  return { uid, gid, mode: mode & 0o777 };
};

export const provideFolder = (folder: string, owner: Ownership): void => {
  if (existsSync(folder)) return;
  provideFolder(dirname(folder), owner);
  asFolderOwner(folder, (path) => mkdirSync(path, 0o700));
  lchownSync(folder, owner.uid, owner.gid);
};
