import { execFile } from 'node:child_process';
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { root } from '../../../adapters/os/installation.ts';
import { buildGoPrograms } from './go-programs.ts';

/** Builds the Cosmos Hub's node and tmkms, once. */

const run = promisify(execFile);
const tmkmsVersion = '0.15.0';

const gaia = {
  name: 'gaia',
  module: 'github.com/cosmos/gaia/v25',
  version: 'v25.1.1',
  programs: ['cmd/gaiad'],
  lines: [
    // Go ignores the replacements of a dependency, so these repeat Gaia's.
    'replace github.com/99designs/keyring => github.com/cosmos/keyring v1.2.0',
    'replace github.com/dgrijalva/jwt-go => github.com/golang-jwt/jwt/v4 v4.4.2',
    'replace github.com/gin-gonic/gin => github.com/gin-gonic/gin v1.8.1',
    'replace github.com/syndtr/goleveldb => github.com/syndtr/goleveldb v1.0.1-0.20210819022825-2ae1ddf74ef7',
    // Gaia's own version does not compile with Go 1.26.
    'require github.com/bytedance/sonic v1.16.0',
  ],
};

export const buildGaiad = async (log: (line: string) => void): Promise<string> =>
  join(await buildGoPrograms(gaia, log), 'gaiad');

/** gaiad loads this library from Go's module cache. */
export const findWasmLibrary = async (gaiad: string): Promise<string> => {
  const [, library] = /=> (\S+libwasmvm\S+)/.exec((await run('ldd', [gaiad])).stdout) ?? [];
  if (library === undefined)
    throw new Error(`libwasmvm is missing. Delete ${gaiad} to rebuild it.`);
  return library;
};

export const buildTmkms = async (log: (line: string) => void): Promise<string> => {
  const folder = join(root, '.cache', 'clients', `tmkms-${tmkmsVersion}-release`);
  const program = join(folder, 'bin', 'tmkms');
  if (existsSync(program)) return program;
  log(`Building tmkms ${tmkmsVersion} with cargo; this takes some minutes, once.`);
  const flags = ['--locked', '--features=softsign'];
  await run('cargo', ['install', `tmkms@${tmkmsVersion}`, ...flags, '--root', folder]);
  return program;
};
