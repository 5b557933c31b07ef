import { spawn, type ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { closeSync, openSync } from 'node:fs';
import { join } from 'node:path';

/** Kills its child when its standard input closes, so the child never outlives the test. */
const supervisor = '"$@" & pid=$!; read -r signal; kill "-${signal:-KILL}" "$pid"; wait';

/** Runs a real client in `folder`, with the home NAME and the log NAME.log there. */
export const startSupervised = (
  folder: string,
  name: string,
  argv: readonly string[],
): ChildProcess => {
  const log = openSync(join(folder, `${name}.log`), 'a');
  const child = spawn('sh', ['-c', supervisor, 'keeper', ...argv], {
    cwd: folder,
    env: { ...process.env, HOME: join(folder, name) },
    stdio: ['pipe', log, log],
  });
  closeSync(log);
  child.stdin?.on('error', () => undefined);
  return child;
};

export const stopSupervised = async (
  child: ChildProcess,
  signal: 'KILL' | 'TERM' = 'KILL',
): Promise<void> => {
  if (child.exitCode !== null || child.signalCode !== null) return;
  const ended = once(child, 'exit');
  child.stdin?.end(`${signal}\n`);
  await ended;
};
