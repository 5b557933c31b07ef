import { execFile } from 'node:child_process';
import { copyFileSync, cpSync, existsSync, globSync, mkdirSync, renameSync } from 'node:fs';
import { homedir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { BatonError } from '../../../core/errors.ts';
import { root } from '../../../adapters/os/installation.ts';

/** The newest that Rust 1.95 builds. agave-node/Cargo.toml names it too. */
export const agave = { version: '4.2.2' } as const;

const cwd = join(root, '.cache', 'clients', `agave-${agave.version}`);
const lib = join(cwd, 'lib');
const bin = join(cwd, 'target', 'release');
/**
 * The version that agave requires. Its Java library also has the C API, which saves compiling it.
 */
const rocksdb = 'rocksdbjni:10.4.2';

export const agaveFiles = {
  validator: join(bin, 'agave-validator'),
  testValidator: join(bin, 'solana-test-validator'),
  node: join(bin, 'agave-node'),
  /** The programs need this folder in LD_LIBRARY_PATH. */
  lib,
};

const variables = {
  ROCKSDB_LIB_DIR: lib,
  LD_LIBRARY_PATH: lib,
  OPENSSL_NO_VENDOR: '1',
  PROTOC: 'protoc',
};

const run = async (program: string, ...args: string[]): Promise<string> => {
  const env = { ...process.env, ...variables };
  try {
    return (await promisify(execFile)(program, args, { cwd, env, maxBuffer: 1e8 })).stdout.trim();
  } catch (cause) {
    throw new BatonError(
      'DrillFailed',
      `${program} failed in the build of agave ${agave.version}`,
      {
        cause,
        fix: `docs/reference/clients.md names what it needs. The next run continues the build in ${cwd}.`,
      },
    );
  }
};

const installRocksdb = async (): Promise<void> => {
  const jar = `${rocksdb.replace(':', '-')}-linux64.jar`;
  const artifact = `-Dartifact=org.rocksdb:${rocksdb}:jar:linux64`;
  await run('mvn', '-q', 'dependency:copy', artifact, '-DoutputDirectory=rdb');
  await run('unzip', '-qo', join('rdb', jar), 'librocksdbjni-linux64.so', '-d', lib);
  renameSync(join(lib, 'librocksdbjni-linux64.so'), join(lib, 'librocksdb.so'));
};

const copyAgaveLock = async (): Promise<void> => {
  // This unpacks the crate.
  await run('cargo', 'info', `agave-validator@${agave.version}`);
  const home = process.env['CARGO_HOME'] ?? join(homedir(), '.cargo');
  const pattern = join(home, `registry/src/*/agave-validator-${agave.version}/Cargo.lock`);
  copyFileSync(globSync(pattern)[0] ?? pattern, join(cwd, 'Cargo.lock'));
};

export const isAgaveBuilt = (): boolean => Object.values(agaveFiles).every(existsSync);

/** Builds `agaveFiles`. Cargo compiles only what has changed, also after an interruption. */
export const buildAgave = async (log: (line: string) => void): Promise<void> => {
  if (!isAgaveBuilt()) log(`Building agave ${agave.version} with cargo; this takes long, once.`);
  mkdirSync(lib, { recursive: true });
  if (!existsSync(join(lib, 'librocksdb.so'))) await installRocksdb();
  if (!existsSync(join(cwd, 'Cargo.lock'))) await copyAgaveLock();
  cpSync(join(import.meta.dirname, 'agave-node'), cwd, {
    recursive: true,
    preserveTimestamps: true,
  });
  const host = await run('rustc', '--print=host-tuple');
  // This replaces a build script that would compile protoc.
  const useSystemProtoc = `--config=target.${host}.protobuf-src.rustc-env.INSTALL_DIR="/usr"`;
  const packages = ['--package=agave-node', '--package=agave-validator'];
  await run('cargo', 'build', '--release', '--keep-going', ...packages, useSystemProtoc);
};

/** @returns the command line that starts it. */
export const testValidator = async (log: (line: string) => void): Promise<string[]> => {
  await buildAgave(log);
  return ['env', `LD_LIBRARY_PATH=${lib}`, agaveFiles.testValidator];
};

if (import.meta.main) await buildAgave(console.error);
