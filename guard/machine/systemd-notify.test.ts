import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { Socket } from 'node:net';
import { delimiter, join } from 'node:path';
import { afterEach, beforeEach, expect, test, vi, onTestFinished } from 'vitest';
import { tempDirForTest } from '../../test/support/temp-dir.ts';
import { ServiceNotify } from './systemd-notify.ts';
import { waitFor, waitUntil } from '../../test/support/wait.ts';

/** A fake systemd-notify records what is sent to systemd. */

let dir = '';
const { PATH: path = '' } = process.env;
beforeEach(() => {
  dir = tempDirForTest('notify-');
  writeFileSync(join(dir, 'systemd-notify'), `#!/bin/sh\nshift\necho "$*" >>"${dir}/told"\n`, {
    mode: 0o755,
  });
  vi.stubEnv('PATH', [dir, path].join(delimiter));
  vi.stubEnv('NOTIFY_SOCKET', join(dir, 'socket'));
});
afterEach(() => {
  vi.unstubAllEnvs();
});

test('READY is repeated with every watchdog message between READY and STOPPING, because the first may be lost', async () => {
  const logFile = join(dir, 'told');
  const notify = new ServiceNotify();
  const expected: string[] = [];
  const writes = vi.spyOn(Socket.prototype, 'write');
  onTestFinished(() => writes.mockRestore());
  const countSent = (): number =>
    writes.mock.calls.filter(([text]) => String(text).endsWith('=1\n')).length;
  for (const [message, line] of [
    ['WATCHDOG=1', 'WATCHDOG=1'],
    ['READY=1', 'READY=1'],
    ['WATCHDOG=1', 'READY=1 WATCHDOG=1'],
    ['WATCHDOG=1', 'READY=1 WATCHDOG=1'],
    ['STOPPING=1', 'STOPPING=1'],
    ['WATCHDOG=1', 'WATCHDOG=1'],
  ] as const) {
    expected.push(line);
    // A watchdog message is skipped while another message is in flight.
    await waitUntil(() => {
      notify.send(message);
      return countSent() === expected.length;
    });
    await waitFor(() => expect(readFileSync(logFile, 'utf8').trim().split('\n')).toEqual(expected));
  }
});

test.each([
  ['fails', 'exit 1'],
  ['hangs', 'exec sleep 60'],
  ['loses its shell', 'kill -9 "$(cut -d " " -f 4 /proc/$PPID/stat)"'],
])('the watchdog is fed again after a systemd-notify that %s', async (_, fault) => {
  const script = `#!/bin/sh\ncd "${dir}"\nif mkdir failed; then ${fault}; else echo "$*" >told; fi\n`;
  writeFileSync(join(dir, 'systemd-notify'), script);
  const notify = new ServiceNotify();
  const feed = (): void => {
    // A further message would write to the folder while it is being removed.
    if (!existsSync(join(dir, 'told'))) notify.send('WATCHDOG=1');
    expect(readFileSync(join(dir, 'told'), 'utf8')).toBe(`--pid=${process.pid} WATCHDOG=1\n`);
  };
  await waitFor(feed, 200);
});
