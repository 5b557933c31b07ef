import { execFile } from 'node:child_process';
import { copyFileSync, cpSync, existsSync, globSync, mkdirSync, renameSync } from 'node:fs';
import { homedir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { root } from '../../../adapters/os/installation.ts';
import { BatonError } from '../../../core/errors.ts';

/**
 * The version that agave and Polkadot require. Its Java library also has the C API, which saves
 * compiling it.
 */
const rocksdb = 'rocksdbjni:10.4.2';

/** A client's build in .cache. Cargo compiles only what has changed, also after an interruption. */
export class CargoBuild {
  readonly folder: string;
  /** The programs need this folder in LD_LIBRARY_PATH. */
  readonly lib: string;
  readonly #name: string;

  constructor(client: string, version: string) {
    this.#name = `${client} ${version}`;
    this.folder = join(root, '.cache', 'clients', `${client}-${version}`);
    this.lib = join(this.folder, 'lib');
  }

  async run(program: string, args: string[], variables: NodeJS.ProcessEnv = {}): Promise<string> {
    const env = {
      ...process.env,
      ROCKSDB_LIB_DIR: this.lib,
      LD_LIBRARY_PATH: this.lib,
      OPENSSL_NO_VENDOR: '1',
      PROTOC: 'protoc',
      ...variables,
    };
    const options = { cwd: this.folder, env, maxBuffer: 1e8 };
    try {
      return (await promisify(execFile)(program, args, options)).stdout.trim();
    } catch (cause) {
      throw new BatonError('DrillFailed', `${program} failed in the build of ${this.#name}`, {
        cause,
        fix: `docs/reference/clients.md names what it needs. The next run continues the build in ${this.folder}.`,
      });
    }
  }

  /** @param lockedCrate the makers' crate whose Cargo.lock applies, as NAME@VERSION. */
  async prepare(sources: string, lockedCrate: string): Promise<void> {
    mkdirSync(this.lib, { recursive: true });
    if (!existsSync(join(this.lib, 'librocksdb.so'))) await this.#installRocksdb();
    if (!existsSync(join(this.folder, 'Cargo.lock'))) await this.#copyLock(lockedCrate);
    cpSync(sources, this.folder, { recursive: true, preserveTimestamps: true });
  }

  async #installRocksdb(): Promise<void> {
    const jar = `${rocksdb.replace(':', '-')}-linux64.jar`;
    const artifact = `-Dartifact=org.rocksdb:${rocksdb}:jar:linux64`;
    await this.run('mvn', ['-q', 'dependency:copy', artifact, '-DoutputDirectory=rdb']);
    await this.run('unzip', ['-qo', join('rdb', jar), 'librocksdbjni-linux64.so', '-d', this.lib]);
    renameSync(join(this.lib, 'librocksdbjni-linux64.so'), join(this.lib, 'librocksdb.so'));
  }

  async #copyLock(crate: string): Promise<void> {
    // This unpacks the crate.
    await this.run('cargo', ['info', crate]);
    const home = process.env['CARGO_HOME'] ?? join(homedir(), '.cargo');
    const pattern = join(home, `registry/src/*/${crate.replace('@', '-')}/Cargo.lock`);
    copyFileSync(globSync(pattern)[0] ?? pattern, join(this.folder, 'Cargo.lock'));
  }
}
