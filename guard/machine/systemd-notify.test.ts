import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { delimiter, join } from 'node:path';
import { afterEach, beforeEach, expect, test, vi } from 'vitest';
import { durationMs } from '../../core/safety/time.ts';
import { systemClock } from '../../adapters/os/clock.ts';
import { tempDirForTest } from '../../test/support/temp-dir.ts';
import { ServiceNotify } from './systemd-notify.ts';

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
  for (const [message, line] of [
    ['WATCHDOG=1', 'WATCHDOG=1'],
    ['READY=1', 'READY=1'],
    ['WATCHDOG=1', 'READY=1 WATCHDOG=1'],
    ['WATCHDOG=1', 'READY=1 WATCHDOG=1'],
    ['STOPPING=1', 'STOPPING=1'],
    ['WATCHDOG=1', 'WATCHDOG=1'],
  ] as const) {
    expected.push(line);
    const expectNotified = (): void => {
      expect(existsSync(logFile) ? readFileSync(logFile, 'utf8').trim().split('\n') : []).toEqual(
        expected,
      );
    };
    notify.send(message);
    // A watchdog message is skipped while another message is in flight.
    await vi.waitFor(expectNotified, { timeout: 3_000 }).catch(() => {
      notify.send(message);
    });
    await vi.waitFor(expectNotified, { timeout: 10_000 });
    await systemClock.sleep(durationMs(100));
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
  await vi.waitFor(feed, { timeout: 10_000, interval: 200 });
});
