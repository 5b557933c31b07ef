import {
  existsSync,
  lstatSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  rmdirSync,
  rmSync,
  statSync,
  unlinkSync,
  writeFileSync,
  type Stats,
} from 'node:fs';
import { join } from 'node:path';
import { logFailure, logUnlessMissing } from '../../../adapters/os/failure-log.ts';
import { hashKeyFile, wipeFile, writeNew } from '../../../adapters/os/key-files.ts';
import { copyAside, moveAside } from '../../../adapters/os/set-aside.ts';
import type { DriverConfig } from '../../interface/node/driver.ts';

/**
 * The tmpfs folder through which a driver gives its client the key. The guard erases only its own
 * files there. Any other file may be somebody's only key, and is set aside.
 */

interface Entry {
  readonly path: string;
  readonly stats: Stats;
}

/** Lists each folder after its content. It follows no link, and enters no other file system. */
const listEntries = (folder: string, device = statSync(folder).dev): Entry[] =>
  readdirSync(folder).flatMap((name) => {
    const path = join(folder, name);
    const stats = lstatSync(path);
    const content = stats.isDirectory() && stats.dev === device ? listEntries(path, device) : [];
    return [...content, { path, stats }];
  });

/** Changes when the file is replaced or written to, and says nothing about its content. */
const formatStamp = ({ ino, mtimeMs }: Stats): string => `${ino}:${mtimeMs}`;

export class KeyFolder {
  readonly #paths: DriverConfig['paths'];
  /** Tells the next guard which files were this one's: lines of a path, a tab and a stamp. */
  readonly #recordFile: string;
  /**
   * The guard's files, with the hash of each that a guard wrote. Hashes are never stored,
   * because a key may be a password that can be guessed.
   */
  readonly #own = new Map<string, string | null>();
  /** A file that is only claimed has none. */
  readonly #stamps = new Map<string, string>();
  readonly #copied = new Set<string>();

  constructor(paths: DriverConfig['paths']) {
    this.#paths = paths;
    this.#recordFile = join(paths.stateDir, 'key-folder');
    mkdirSync(paths.keyDir, { recursive: true, mode: 0o700 });
    try {
      for (const line of readFileSync(this.#recordFile, 'utf8').split('\n')) {
        const [path = '', stamp = ''] = line.split('\t');
        const stats = lstatSync(path, { throwIfNoEntry: false });
        if (stats?.isFile() && (stamp === '' || stamp === formatStamp(stats))) this.#adopt(path);
      }
    } catch (error) {
      logUnlessMissing('Reading the list of key files', error);
    }
  }

  #adopt(path: string): void {
    this.#own.set(path, hashKeyFile(path));
    this.#stamps.set(path, formatStamp(lstatSync(path)));
  }

  #record(): void {
    const lines = [...this.#own.keys()].map((path) => `${path}\t${this.#stamps.get(path) ?? ''}`);
    try {
      writeFileSync(this.#recordFile, lines.join('\n'), { mode: 0o600 });
    } catch (error) {
      // A full disk must not keep the validator down.
      logFailure('Writing the list of key files', error);
    }
  }

  /** Reserves a name for a file that the client writes at the guard's request. */
  claim(name: string): string {
    const path = join(this.#paths.keyDir, name);
    if (!this.#own.has(path) && lstatSync(path, { throwIfNoEntry: false })) {
      moveAside(this.#paths.stateDir, path);
    }
    this.#own.set(path, null);
    this.#stamps.delete(path);
    this.#record();
    return path;
  }

  write(name: string, content: Buffer | string): void {
    const path = this.claim(name);
    writeNew(path, content);
    this.#adopt(path);
    this.#record();
  }

  /** A client's exact copy of the guard's file counts too, so that it never reaches the disk. */
  #isOwn({ path, stats }: Entry): boolean {
    if (!stats.isFile()) return false;
    return this.#own.get(path) === null || [...this.#own.values()].includes(hashKeyFile(path));
  }

  /** Copies new foreign files aside, because the folder vanishes with the machine's power. */
  preserveForeign(): void {
    try {
      for (const entry of listEntries(this.#paths.keyDir)) {
        const { path, stats } = entry;
        if (!stats.isFile() || stats.size === 0 || this.#copied.has(path)) continue;
        if (this.#isOwn(entry)) continue;
        copyAside(this.#paths.stateDir, path);
        this.#copied.add(path);
      }
    } catch (error) {
      logFailure('Setting a foreign key file aside', error);
    }
  }

  isEmpty(): boolean {
    return readdirSync(this.#paths.keyDir).length === 0;
  }

  /** @throws if something remains, such as a mount. The guard's own files go first. */
  empty(): void {
    const { keyDir, stateDir } = this.#paths;
    for (const { path, stats } of listEntries(keyDir).filter((entry) => this.#isOwn(entry))) {
      // Under another name, it may be a hard link to the operator's file with the same key.
      if (this.#own.has(path) || stats.nlink === 1) wipeFile(path);
      else unlinkSync(path);
    }
    if (existsSync(this.#recordFile)) rmSync(this.#recordFile, { force: true });
    this.#own.clear();
    this.#stamps.clear();
    this.#copied.clear();
    for (const { path, stats } of listEntries(keyDir)) {
      if (stats.isDirectory()) rmdirSync(path);
      else if (stats.size > 0) moveAside(stateDir, path);
      else unlinkSync(path);
    }
  }
}
