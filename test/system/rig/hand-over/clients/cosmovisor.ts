import { spawn } from 'node:child_process';
import { once } from 'node:events';

/** `cosmovisor run`: the node is its child, and gets the remaining arguments. */
export const cosmovisor = async ([command, ...args]: string[]): Promise<void> => {
  if (command !== 'run') throw new Error(`unknown command ${command}`);
  const { DAEMON_HOME: home, DAEMON_NAME: name } = process.env;
  const child = spawn(`${home}/cosmovisor/current/bin/${name}`, args, { stdio: 'inherit' });
  process.on('SIGTERM', () => child.kill());
  await once(child, 'exit');
  process.exit(child.exitCode ?? 1);
};
