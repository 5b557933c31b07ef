import { existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { delimiter, join } from 'node:path';
import { afterEach, beforeEach, expect, test, vi } from 'vitest';
import { durationMs } from '../core/safety/time.ts';
import { systemClock } from '../adapters/os/clock.ts';
import { ServiceNotify } from './systemd-notify.ts';

/** What systemd is told, by a systemd-notify that writes it down. */

let dir = '';
const { PATH: path = '' } = process.env;
beforeEach(() => {
  dir = mkdtempSync(join(tmpdir(), 'notify-'));
  writeFileSync(join(dir, 'systemd-notify'), `#!/bin/sh\nshift\necho "$*" >>"${dir}/told"\n`, {
    mode: 0o755,
  });
  vi.stubEnv('PATH', [dir, path].join(delimiter));
  vi.stubEnv('NOTIFY_SOCKET', join(dir, 'socket'));
});
afterEach(() => {
  vi.unstubAllEnvs();
  rmSync(dir, { recursive: true, force: true });
});

test('READY is said again with each feeding, for the first one may be lost, but not before it and not at the end', async () => {
  const told = join(dir, 'told');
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
    const isTold = (): void => {
      expect(existsSync(told) ? readFileSync(told, 'utf8').trim().split('\n') : []).toEqual(
        expected,
      );
    };
    notify.send(message);
    // A feeding is left out while another message is under way.
    await vi.waitFor(isTold, { timeout: 3_000 }).catch(() => {
      notify.send(message);
    });
    await vi.waitFor(isTold, { timeout: 10_000 });
    await systemClock.sleep(durationMs(100));
  }
});
