import { spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { cpSync, readFileSync, rmSync, symlinkSync, watchFile } from 'node:fs';

/**
 * `cosmovisor run`: the node is its child, and gets the remaining arguments. At an upgrade it kills
 * the child, backs up the data, switches the binary, runs `pre-upgrade` and starts the new one, all
 * in one process. It exits if the node fails without an upgrade.
 */
export const cosmovisor = async ([command, ...args]: string[]): Promise<void> => {
  if (command !== 'run') throw new Error(`unknown command ${command}`);
  const { DAEMON_HOME: home, DAEMON_NAME: name } = process.env;
  const current = `${home}/cosmovisor/current`;
  const infoFile = `${home}/data/upgrade-info.json`;
  const start = () => spawn(`${current}/bin/${name}`, args, { stdio: 'inherit' });
  let child = start();
  let isUpgrading = false;
  process.on('SIGTERM', () => child.kill());
  watchFile(infoFile, { interval: 300 }, ({ size }) => {
    if (size > 0) isUpgrading = child.kill('SIGKILL');
  });
  for (;;) {
    await once(child, 'exit');
    if (!isUpgrading) process.exit(child.exitCode ?? 1);
    isUpgrading = false;
    const upgrade = JSON.parse(readFileSync(infoFile, 'utf8')) as { name: string };
    cpSync(`${home}/data`, `${home}/data-backup-${upgrade.name}`, { recursive: true });
    rmSync(current);
    symlinkSync(`upgrades/${upgrade.name}`, current);
    // 1 means that the application has no such command.
    const { status } = spawnSync(`${current}/bin/${name}`, ['pre-upgrade']);
    if (status !== 0 && status !== 1) process.exit(1);
    child = start();
  }
};
