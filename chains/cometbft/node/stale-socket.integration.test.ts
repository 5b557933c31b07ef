import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout } from 'node:timers/promises';
import { expect, onTestFinished, test } from 'vitest';
import { systemClock } from '../../../adapters/os/clock.ts';
import { runCommand } from '../../../adapters/os/commands.ts';
import { tempDirForTest } from '../../../test/support/temp-dir.ts';
import { Connection } from './privval/connection.ts';
import { createSocketCleaner } from './stale-socket.ts';

/** Leaves the file of a socket, as a node does that is killed for an upgrade. */
const leaveSocket = async (path: string): Promise<void> => {
  const listen = `require('net').createServer().listen(process.argv[1], () => process.kill(process.pid, 9))`;
  await once(spawn(process.execPath, ['-e', listen, path]), 'exit');
};

const create = (beforeCommand?: (path: string) => Promise<void>) => {
  const path = join(tempDirForTest('privval-'), 'socket');
  const onRefused = createSocketCleaner(path, async (argv) => {
    await beforeCommand?.(path);
    return runCommand(argv, { timeoutMs: 60_000 });
  });
  const remains = async (): Promise<boolean> => {
    await onRefused();
    return existsSync(path);
  };
  return { path, remains };
};

test("a signer that dials a killed node frees the path for the node's new binary", async () => {
  const path = join(tempDirForTest('privval-'), 'socket');
  await leaveSocket(path);
  const stop = new AbortController();
  const running = new Connection({
    path,
    publicKey: Buffer.alloc(32),
    signer: { sign: () => expect.unreachable(), signRaw: () => expect.unreachable() },
    horizon: { check: async () => null },
    clock: systemClock,
    signal: stop.signal,
    runOutside: (argv) => runCommand(argv, { timeoutMs: 60_000 }),
  }).run();
  onTestFinished(() => {
    stop.abort();
    return running;
  });
  await expect.poll(() => existsSync(path), { timeout: 20_000 }).toBe(false);
});

test("a dead node's socket is removed at its second refusal", async () => {
  const { path, remains } = create();
  await leaveSocket(path);
  expect([await remains(), await remains()]).toEqual([true, false]);
});

test('a socket that a new node has made meanwhile stays', async () => {
  const { path, remains } = create(async (file) => {
    rmSync(file);
    await setTimeout(10);
    await leaveSocket(file);
  });
  await leaveSocket(path);
  expect([await remains(), await remains()]).toEqual([true, true]);
});

test('any other file stays', async () => {
  const { path, remains } = create();
  writeFileSync(path, '');
  expect([await remains(), await remains()]).toEqual([true, true]);
});
