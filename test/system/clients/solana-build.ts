import { execFile } from 'node:child_process';
import { existsSync, mkdirSync, renameSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { BatonError } from '../../../core/errors.ts';
import { root } from '../../../adapters/os/installation.ts';

/** The newest that Rust 1.95 builds. */
export const agave = { version: '4.2.2' } as const;

const cwd = join(root, '.cache', 'clients', `agave-${agave.version}`);
const lib = join(cwd, 'lib');
/**
 * The version that agave requires. Its Java library also has the C API, which saves compiling it.
 */
const rocksdb = 'rocksdbjni:10.4.2';
/** Unoptimised, these are too slow for a slot. The rest builds faster without. */
const optimised = ['sha2', 'curve25519-dalek', 'blake3', 'blst', 'reed-solomon-erasure'];

const run = async (program: string, ...args: string[]): Promise<void> => {
  const env = { ...process.env, ROCKSDB_LIB_DIR: lib, LD_LIBRARY_PATH: lib };
  try {
    await promisify(execFile)(program, args, { cwd, env, timeout: 7_200_000, maxBuffer: 1e8 });
  } catch (cause) {
    throw new BatonError(
      'DrillFailed',
      `${program} failed in the build of agave ${agave.version}`,
      {
        cause,
        fix: `docs/reference/clients.md names what it needs. Try by hand, in ${cwd}: ROCKSDB_LIB_DIR=${lib} ${program} ${args.join(' ')}`,
      },
    );
  }
};

/** Builds it once. @returns the command line that starts it. */
export const testValidator = async (log: (line: string) => void): Promise<string[]> => {
  const program = join(cwd, 'bin', 'solana-test-validator');
  if (!existsSync(program)) {
    log(`Building agave ${agave.version} with cargo; this takes long, once.`);
    mkdirSync(lib, { recursive: true });
    const jar = `${rocksdb.replace(':', '-')}-linux64.jar`;
    const artifact = `-Dartifact=org.rocksdb:${rocksdb}:jar:linux64`;
    await run('mvn', '-q', 'dependency:copy', artifact, '-DoutputDirectory=rdb');
    await run('unzip', '-qo', join('rdb', jar), 'librocksdbjni-linux64.so', '-d', lib);
    renameSync(join(lib, 'librocksdbjni-linux64.so'), join(lib, 'librocksdb.so'));
    const profile = [
      'opt-level=0',
      'lto="off"',
      'strip="debuginfo"',
      ...optimised.map((name) => `package.${name}.opt-level=2`),
    ];
    await run(
      'cargo',
      'install',
      `agave-validator@${agave.version}`,
      '--locked',
      '--bin=solana-test-validator',
      '--root=.',
      '--target-dir=target',
      ...profile.map((setting) => `--config=profile.release.${setting}`),
    );
    for (const folder of ['rdb', 'target']) rmSync(join(cwd, folder), { recursive: true });
  }
  return ['env', `LD_LIBRARY_PATH=${lib}`, program];
};
