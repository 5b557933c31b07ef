import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { CargoBuild } from './cargo-build.ts';

/** Builds Parity's node and Rococo's runtime from their crates. Both are GPL-3.0, and only for tests. */

const version = '1.25.1';
/** The crate of that version. polkadot-node/ names the versions of its parts. */
const crate = 'polkadot@41.0.0';
const rustVersion = '1.96.0';
/** The node rejects the later instructions that other targets' libraries contain. */
const wasmTarget = 'wasm32v1-none';
const wasmFlags = [
  '--cfg=substrate_runtime',
  '-Clink-arg=--export-table',
  '-Clink-arg=--export=__heap_base',
  '-Clink-arg=--import-memory',
  '-Clink-arg=--allow-undefined',
];

const build = new CargoBuild('polkadot', version);

export const polkadotFiles = {
  node: join(build.folder, 'target', 'release', 'polkadot-node'),
  runtime: join(build.folder, 'target', wasmTarget, 'runtime', 'local_runtime.wasm'),
  lib: build.lib,
};

export const isPolkadotBuilt = (): boolean => Object.values(polkadotFiles).every(existsSync);

/** The runtime needs the sources of Rust's own library. @returns a PATH that finds this Rust. */
const installRust = async (): Promise<string> => {
  const prefix = join(build.folder, 'rust');
  if (!existsSync(join(prefix, 'bin', 'cargo'))) {
    const packages = [`rust=${rustVersion}`, `rust-src=${rustVersion}`];
    await build.run('micromamba', [
      'create',
      '-qy',
      '-p',
      prefix,
      '-c',
      'conda-forge',
      ...packages,
    ]);
  }
  return `${join(prefix, 'bin')}:${process.env['PATH']}`;
};

const buildPolkadot = async (log: (line: string) => void): Promise<void> => {
  if (!isPolkadotBuilt()) log(`Building Polkadot ${version} with cargo; this takes long, once.`);
  await build.prepare(join(import.meta.dirname, 'polkadot-node'), crate);
  // Otherwise the node would name Baton's commit as its own.
  const variables = { PATH: await installRust(), SUBSTRATE_CLI_GIT_COMMIT_HASH: 'local' };
  await build.run('cargo', ['build', '--release', '--package=polkadot-node'], variables);
  const runtime = ['--package=local-runtime', '--profile=runtime', `--target=${wasmTarget}`];
  await build.run('cargo', ['build', ...runtime, '-Zbuild-std=core,alloc'], {
    ...variables,
    RUSTC_BOOTSTRAP: '1',
    RUSTFLAGS: wasmFlags.join(' '),
  });
};

if (import.meta.main) await buildPolkadot(console.error);
