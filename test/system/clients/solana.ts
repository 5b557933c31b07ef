import { spawnSync } from 'node:child_process';
import { copyFileSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { root } from '../../../adapters/os/installation.ts';
import type { SolanaConsensus } from '../../../chains/solana/protocol/node-rpc.ts';
import { testValidator } from './solana-build.ts';

export { agave } from './solana-build.ts';

/**
 * Baton's probe, monitor and readers against agave's `solana-test-validator`, with a tower and under
 * Alpenglow. That program refuses `set-identity`, so no key moves here.
 */

/** Its RPC and its faucet listen on every address, so it gets a network with loopback alone. */
const apart = ['--map-root-user', '--net', 'sh', '-c', 'ip link set lo up && exec "$@"', 'sh'];
const inside = [process.execPath, join(import.meta.dirname, 'solana-inside.ts')];

const runChecks = (consensus: SolanaConsensus, command: string[], record: boolean): string[] => {
  const folder = mkdtempSync(join(tmpdir(), 'agave-'));
  const { status, stdout, stderr, error } = spawnSync(
    'unshare',
    [...apart, ...inside, folder, consensus, ...command],
    { encoding: 'utf8', timeout: 900_000 },
  );
  if (error) return [`failed ${consensus}: unshare: ${error.message}; the log is in ${folder}`];
  const checks = stdout.split('\n').filter((line) => line !== '');
  if (status !== 0) {
    return [...checks, `failed ${consensus}: the log is in ${folder}. ${stderr.slice(-600)}`];
  }
  const fixture = join(root, 'chains', 'solana', 'fixtures', `agave-${consensus}.json`);
  if (record) copyFileSync(join(folder, 'recording.json'), fixture);
  rmSync(folder, { recursive: true });
  return checks;
};

/** @param record writes the validator's responses to chains/solana/fixtures. */
export const solanaChecks = async (
  log: (line: string) => void,
  { record = false }: { readonly record?: boolean | undefined } = {},
): Promise<string[]> => {
  const command = await testValidator(log);
  return (['tower', 'alpenglow'] as const).flatMap((consensus) => {
    log(`solana-test-validator, ${consensus}`);
    return runChecks(consensus, command, record);
  });
};
