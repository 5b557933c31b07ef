import { execFileSync, spawn } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { Clock } from '../../core/safety/time.ts';
import { freePort } from '../../local/loopback.ts';
import { cometbftVersion } from '../../local/testnet/binary.ts';
import { buildGoPrograms } from '../../test/support/chains/go-programs.ts';
import { names, startCluster, startMachines, type Cluster, type Machine } from './cluster.ts';
import { delayLink } from './latency.ts';

/** A cluster of horcrux's cosigners with their default timeouts, of which two must sign. */

const threshold = '--threshold=2';
const decrypt = {
  name: 'privval-decrypt',
  module: 'github.com/cometbft/cometbft',
  version: cometbftVersion,
  programs: [join(import.meta.dirname, 'decrypt')],
};

export const startHorcrux = (
  clock: Clock,
  progress: (line: string) => void,
  { program, roundTripMs }: { readonly program: string; readonly roundTripMs: number },
): Promise<Cluster> =>
  startCluster(clock, progress, async (site) => {
    const { dir, net, cleanups } = site;
    const bin = await buildGoPrograms(decrypt, progress);
    const run = (home: string, args: readonly string[]): void => {
      execFileSync(program, [...args, `--home=${home}`], { cwd: dir });
    };
    const shards = `--shards=${names.length}`;
    writeFileSync(join(dir, 'key.json'), net.key, { mode: 0o600 });
    run(dir, ['create-ecies-shards', shards]);
    run(dir, [
      'create-ed25519-shards',
      shards,
      threshold,
      `--chain-id=${net.chainId}`,
      '--key-file=key.json',
    ]);
    const cosigners = await Promise.all(
      names.map(async (name) => {
        const port = await freePort();
        return { name, port, delayedPort: await delayLink(site, port, roundTripMs) };
      }),
    );

    const install = ({ name: ownName, socket }: Machine): string[] => {
      const home = join(dir, `cosigner_${names.indexOf(ownName) + 1}`);
      const encrypted = join(home, 'node.sock');
      const relay = spawn(join(bin, 'decrypt'), [encrypted, socket], { stdio: 'ignore' });
      cleanups.push(async () => void relay.kill());
      const addresses = cosigners.map(
        ({ name, port, delayedPort }) =>
          `--cosigner=tcp://127.0.0.1:${name === ownName ? port : delayedPort}`,
      );
      run(home, ['config', 'init', threshold, `--node=unix://${encrypted}`, ...addresses]);
      return [program, 'start', `--home=${home}`];
    };
    return { nodes: await startMachines(site, { install }) };
  });
