import { closeSync, openSync, writeFileSync, writeSync } from 'node:fs';
import { createServer } from 'node:http';
import { parseArgs } from 'node:util';
import { durationMs } from '../../core/safety/time.ts';
import { systemClock } from '../../adapters/os/clock.ts';
import { GuardSocket } from './guard-socket.ts';
import { tickMs } from './evaluate.ts';

/**
 * The dummy signer that every tool runs. It writes a line every 100 ms. With `--socket` it first
 * requests a signature from the guard, as a CometBFT node does, and writes the line only if it gets
 * one.
 */

const { values } = parseArgs({
  options: {
    node: { type: 'string', default: '' },
    record: { type: 'string', default: '' },
    pid: { type: 'string', default: '' },
    socket: { type: 'string' },
    home: { type: 'string' },
    chain: { type: 'string', default: '' },
    rpc: { type: 'string', default: '0' },
  },
});
const { node, record, pid, socket } = values;

const getCurrentHeight = (): number => Math.floor(systemClock.epochMs() / tickMs);

/** A CometBFT node's status, and the commits that it has from the chain. */
const respondTo = async (path: string): Promise<string> => {
  if (path.startsWith('/commit')) return (await fetch(`${values.chain}${path}`)).text();
  const result = {
    sync_info: { latest_block_height: String(getCurrentHeight()), catching_up: false },
  };
  return JSON.stringify({ result });
};

const serveStatus = (): void => {
  createServer((request, response) => {
    respondTo(request.url ?? '/').then(
      (text) => response.writeHead(200, { 'content-type': 'application/json' }).end(text),
      () => response.writeHead(500).end(),
    );
  }).listen(Number(values.rpc), '127.0.0.1');
};

writeFileSync(pid, String(process.pid));
const file = openSync(record, 'a');
const guard = socket === undefined ? null : new GuardSocket(socket, node);
if (guard !== null) serveStatus();
process.once('SIGTERM', () => {
  closeSync(file);
  process.exit(0);
});
for (let height = getCurrentHeight(); ; height = Math.max(height + 1, getCurrentHeight())) {
  await systemClock.sleep(durationMs(Math.max(0, height * tickMs - systemClock.epochMs())));
  if (guard === null || (await guard.sign(height))) {
    writeSync(file, `${systemClock.epochMs()} ${node} ${height}\n`);
  }
}
