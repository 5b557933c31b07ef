import { lstatSync, readdirSync, rmdirSync, unlinkSync } from 'node:fs';
import { lstat } from 'node:fs/promises';
import { hashKeyFile, readKeyFile, wipeFile } from '../../../adapters/os/key-files.ts';
import { copyAside, moveAside } from '../../../adapters/os/set-aside.ts';
import { isForeignWallet } from './foreign-wallets.ts';
import { hasImportedKeys, readImportedFiles, recordImportedFiles } from './import-record.ts';
import { readDefinitions } from './keymanager-definitions.ts';
import { listClientFiles, type ClientFile } from './keymanager-files.ts';

/**
 * Takes the validator's keys out of `keystoreDirs`. It erases what the guard's import created, sets
 * aside any other file that may hold one of the keys, and leaves the rest.
 */

interface Options {
  readonly folders: readonly string[];
  readonly publicKeys: readonly string[];
  readonly stateDir: string;
}

type JudgedFile = ClientFile & {
  /** The guard's import created it. Of definitions: all entries of the validator's keys. */
  readonly isOwn: boolean;
};

type Kinds = readonly ClientFile['kind'][];

/** Keystores go late, because a repeated attempt needs them to judge the other files. */
const removalOrder: Kinds = ['definitions', 'accessory', 'keystore', 'wallet', 'folder'];

const isPlainFile = ({ kind, isLink }: ClientFile): boolean =>
  kind !== 'folder' && kind !== 'definitions' && isLink !== true;

const isGuardPassword = (path: string): boolean =>
  /^[0-9a-f]{64}$/.test(readKeyFile(path).toString('utf8'));

export class KeystoreFolders {
  readonly #options: Options;

  constructor(options: Options) {
    this.#options = options;
  }

  list(): ClientFile[] {
    return listClientFiles(this.#options.folders, this.#options.publicKeys);
  }

  /** An older guard, or an interrupted import, recorded no files. Their format decides then. */
  #listOwn(files: readonly ClientFile[]): ClientFile[] {
    const { stateDir } = this.#options;
    if (!hasImportedKeys(stateDir)) return [];
    const recorded = readImportedFiles(stateDir);
    const plainFiles = files.filter(isPlainFile);
    if (recorded) return plainFiles.filter(({ path }) => recorded[path] === hashKeyFile(path));
    const keys = new Set(files.flatMap((file) => (file.hasGuardFormat ? [file.publicKey] : [])));
    return plainFiles.filter(({ path, kind, publicKey, hasGuardFormat }) =>
      kind === 'accessory' ? keys.has(publicKey) && isGuardPassword(path) : hasGuardFormat,
    );
  }

  #judge(): JudgedFile[] {
    const files = this.list();
    const own = new Set(this.#listOwn(files));
    const ownKeys = new Set(
      [...own].flatMap(({ kind, publicKey }) => (kind === 'keystore' ? [publicKey] : [])),
    );
    return files.flatMap((file) => {
      if (file.kind !== 'definitions') return [{ ...file, isOwn: own.has(file) }];
      const defined = readDefinitions(file.path, this.#options.publicKeys)?.publicKeys;
      if (!defined) return [];
      const isEachOnce = new Set(defined).size === defined.length;
      return [{ ...file, isOwn: isEachOnce && defined.every((key) => ownKeys.has(key)) }];
    });
  }

  /** The files that hold or name one of the keys. Only the client can look into a foreign wallet. */
  listKeySources(): JudgedFile[] {
    return this.#judge().filter(
      ({ kind, isOwn }) =>
        kind === 'keystore' || kind === 'definitions' || (kind === 'wallet' && isOwn),
    );
  }

  /**
   * Records what an import has created. A wallet that held keys before is not the guard's alone.
   * @param before the result of `list` before the import.
   * @returns false unless every key is in these folders.
   */
  recordImport(before: readonly ClientFile[]): boolean {
    const files = this.list();
    const existing = new Set(before.map(({ path }) => path));
    const created = files.filter((file) => isPlainFile(file) && !existing.has(file.path));
    recordImportedFiles(
      this.#options.stateDir,
      Object.fromEntries(created.map(({ path }) => [path, hashKeyFile(path)])),
    );
    const stored = new Set(
      created.flatMap(({ kind, publicKey }) => (kind === 'keystore' ? [publicKey] : [])),
    );
    return (
      files.some(({ kind }) => kind === 'wallet') ||
      this.#options.publicKeys.every((key) => stored.has(key))
    );
  }

  /** For a stopped client. @throws if a file remains. */
  removeKeys(): void {
    for (const file of this.#select(removalOrder))
      this.#removeFile(file, lstatSync(file.path).size);
  }

  /** The same for a guard, which must feed its watchdog while a thousand keys are flushed to disk. */
  removeKeysAsync(): Promise<void> {
    return this.#remove(removalOrder);
  }

  /** For a running client without the keys: what a later import would overwrite, or fail on. */
  removeLeftovers(): Promise<void> {
    return this.#remove(['accessory', 'folder']);
  }

  #select(kinds: Kinds): JudgedFile[] {
    const mustStay = (file: JudgedFile): boolean =>
      file.kind === 'wallet' &&
      isPlainFile(file) &&
      isForeignWallet(this.#options.stateDir, file.path);
    const files = this.#judge().filter((file) => !mustStay(file));
    return kinds.flatMap((kind) => files.filter((file) => file.kind === kind));
  }

  async #remove(kinds: Kinds): Promise<void> {
    for (const file of this.#select(kinds)) this.#removeFile(file, (await lstat(file.path)).size);
  }

  #removeFile({ path, kind, isOwn }: JudgedFile, size: number): void {
    const { stateDir, publicKeys } = this.#options;
    if (kind === 'folder') {
      if (readdirSync(path).length === 0) rmdirSync(path);
    } else if (kind === 'definitions') {
      // An entry may hold its keystore's only password.
      const copy = copyAside(stateDir, path);
      readDefinitions(path, publicKeys)?.remove();
      if (isOwn) wipeFile(copy);
    } else if (isOwn) wipeFile(path);
    else if (size === 0 || (kind === 'accessory' && path.endsWith('.lock'))) unlinkSync(path);
    else moveAside(stateDir, path);
  }
}
