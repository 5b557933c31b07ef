import { execFile } from 'node:child_process';
import { cpSync, existsSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { parseArgs, promisify } from 'node:util';
import { Connection } from '../../chains/cometbft/privval/connection.ts';
import { Signer } from '../../chains/cometbft/privval/signer.ts';
import { StateFile } from '../../chains/watermark-file.ts';
import { systemClock as clock } from '../../runtime/clock.ts';
import { privateKeyOf, rawPublicKeyOf } from '../../runtime/ed25519.ts';
import { root } from '../../runtime/installation.ts';

/**
 * `npm run clients`: builds the privval client of each CometBFT version with Go, and lets it
 * question the guard's signer.
 */

const run = promisify(execFile);
const { values } = parseArgs({ options: { quick: { type: 'boolean' } } });
const versions = values.quick
  ? ['v0.38.26', 'v1.0.1']
  : ['v0.37.18', 'v0.38.26', 'v0.39.4', 'v0.40.1', 'v1.0.1'];

const build = async (version: string): Promise<string> => {
  const cwd = join(root, '.cache', 'clients', `privval-${version}`);
  cpSync(join(import.meta.dirname, 'privval'), cwd, { recursive: true });
  if (!existsSync(join(cwd, 'go.mod'))) {
    writeFileSync(
      join(cwd, 'go.mod'),
      `module privval\ngo 1.22\nrequire github.com/cometbft/cometbft ${version}\n`,
    );
  }
  await run(
    'go',
    [
      'build',
      '-mod=mod',
      '-buildvcs=false',
      '-tags',
      version.replace(/\.\d+$/, ''),
      '-o',
      'privval',
    ],
    { cwd },
  );
  return join(cwd, 'privval');
};

const checksBy = async (program: string): Promise<string[]> => {
  const dir = mkdtempSync(join(tmpdir(), 'privval-'));
  const [path, seed, stop] = [join(dir, 's'), Buffer.alloc(32, 7), new AbortController()];
  const signer = new Signer({
    chainId: 'c',
    state: new StateFile(join(dir, 'watermark.json')),
    isOpen: () => true,
  });
  signer.load(seed, { kind: 'consensus', height: 4, round: 0, step: 3 });
  const publicKey = rawPublicKeyOf(privateKeyOf(seed));
  const serving = new Connection({
    path,
    publicKey,
    signer,
    clock,
    horizon: { refusal: async () => null },
    signal: stop.signal,
  }).run();
  try {
    return (await run(program, [path], { timeout: 180_000 })).stdout.trim().split('\n');
  } finally {
    stop.abort();
    await serving;
    rmSync(dir, { recursive: true });
  }
};

process.stdout.write('| client | version | met | checks passed |\n|---|---|---|---|\n');
for (const version of versions) {
  const checks = await build(version)
    .then(checksBy)
    .catch((error: Error) => [`failed: ${error.message.slice(-600)}`]);
  const failed = checks.filter((line) => !line.startsWith('ok '));
  process.stdout.write(
    `| CometBFT | ${version} | its own privval client | ${checks.length - failed.length} of ${checks.length} |\n`,
  );
  for (const line of failed) process.stderr.write(`${version} ${line}\n`);
  if (failed.length > 0) process.exitCode = 1;
}
