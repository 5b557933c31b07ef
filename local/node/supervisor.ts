import { existsSync, mkdirSync } from 'node:fs';
import { createServer } from 'node:net';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { showProperties } from '../systemd/properties.ts';
import { runSystemctl, type SystemctlResult } from '../systemd/systemctl.ts';
import { Systemd } from '../systemd/systemd.ts';
import { ProcessHost, replaceFile, sendSignal } from './process-host.ts';

/** The init process of one sandbox node: the model of systemd, behind a socket. */

const { root = '' } = parseArgs({ options: { root: { type: 'string' } } }).values;
const publishedFolder = join(root, 'run', 'units');
const shutdownMs = 4_000;
const published = new Map<string, string>();
let isShuttingDown = false;

const quote = (text: string): string => `'${text.replaceAll("'", "'\\''")}'`;

/** For each unit, a script that the sandbox's `systemctl` sources to answer a poll. */
const publish = (): void => {
  for (const { name } of systemd.services) {
    const lines = showProperties(systemd, name).map((line) => `property ${quote(line)}`);
    runSystemctl(systemd, ['status', name], ({ stdout, exitCode }) => {
      lines.push(`status ${quote(stdout)} ${exitCode}`);
    });
    const text = `${lines.join('\n')}\n`;
    if (text !== published.get(name)) replaceFile(join(publishedFolder, name), text);
    published.set(name, text);
  }
};

const host: ProcessHost = new ProcessHost(root, () => {
  if (isShuttingDown && host.running.size === 0) process.exit(0);
  // The parent may already have deleted the node.
  if (existsSync(publishedFolder)) publish();
});
const systemd = new Systemd(host);

const serve = (args: readonly string[], reply: (result: SystemctlResult) => void): void => {
  const [verb, unit] = args;
  if (verb === 'notify-ready') {
    for (const request of host.running.values()) if (request.unit === unit) request.onReady();
    return reply({ exitCode: 0, stdout: '', stderr: '' });
  }
  host.reload();
  runSystemctl(systemd, args, reply);
  // The command may have named a unit for the first time.
  publish();
};

const shutDown = (): void => {
  isShuttingDown = true;
  host.after(shutdownMs, () => process.exit(0));
  for (const { name } of systemd.services) systemd.enqueue('stop', name);
  systemd.runJobs();
};

mkdirSync(publishedFolder, { recursive: true });
createServer((socket) => {
  const reply = (result: SystemctlResult): void => void socket.end(JSON.stringify(result));
  let text = '';
  socket.setEncoding('utf8');
  socket.on('error', () => undefined);
  socket.on('data', (chunk: string) => {
    text += chunk;
    if (!text.includes('\n')) return;
    try {
      serve(JSON.parse(text) as string[], reply);
    } catch (error) {
      reply({ exitCode: 1, stdout: '', stderr: `${String(error)}\n` });
    }
  });
}).listen(join(root, 'run', 's'), () => {
  process.stdout.write('ready\n');
});
// The parent holds the other end of stdin. However the parent exits, everything here stops too.
process.stdin.resume();
process.stdin.once('end', shutDown);
// Each unit has its own process group, so a terminal's signals reach only this process.
for (const name of ['SIGINT', 'SIGHUP', 'SIGTERM']) process.on(name, shutDown);
process.once('exit', () => {
  for (const pid of host.running.keys()) sendSignal(-pid, 'SIGKILL');
});
