import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { watchFile } from 'node:fs';

/**
 * `cosmovisor run`: the node is its child, and gets the remaining arguments. At an upgrade it kills
 * the child and starts another.
 */
export const cosmovisor = async ([command, ...args]: string[]): Promise<void> => {
  if (command !== 'run') throw new Error(`unknown command ${command}`);
  const { DAEMON_HOME: home, DAEMON_NAME: name } = process.env;
  const start = () => spawn(`${home}/cosmovisor/current/bin/${name}`, args, { stdio: 'inherit' });
  let child = start();
  let isUpgrading = false;
  process.on('SIGTERM', () => child.kill());
  watchFile(`${home}/data/upgrade-info.json`, { interval: 300 }, ({ size }) => {
    if (size > 0) isUpgrading = child.kill('SIGKILL');
  });
  for (;;) {
    await once(child, 'exit');
    if (!isUpgrading) process.exit(child.exitCode ?? 1);
    isUpgrading = false;
    child = start();
  }
};
