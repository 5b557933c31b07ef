import { spawn, type ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { closeSync, openSync } from 'node:fs';
import { join } from 'node:path';

/** Ends its child when the process that holds its standard input goes away, in whatever way. */
const keeper = '"$@" & pid=$!; read -r signal; kill "-${signal:-KILL}" "$pid"; wait';

/** Runs a real client in `folder`, with the home NAME and the log NAME.log there. */
export const keptProcess = (
  folder: string,
  name: string,
  argv: readonly string[],
): ChildProcess => {
  const log = openSync(join(folder, `${name}.log`), 'a');
  const child = spawn('sh', ['-c', keeper, 'keeper', ...argv], {
    cwd: folder,
    env: { ...process.env, HOME: join(folder, name) },
    stdio: ['pipe', log, log],
  });
  closeSync(log);
  child.stdin?.on('error', () => undefined);
  return child;
};

export const endKept = async (
  child: ChildProcess,
  signal: 'KILL' | 'TERM' = 'KILL',
): Promise<void> => {
  if (child.exitCode !== null || child.signalCode !== null) return;
  const ended = once(child, 'exit');
  child.stdin?.end(`${signal}\n`);
  await ended;
};
