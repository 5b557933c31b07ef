import { execFileSync } from 'node:child_process';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { root } from '../../../adapters/os/installation.ts';
import { runIsolated } from './isolate.ts';
import { findMissingRequirement, rootfs } from './rootfs.ts';

test("in the guard's sandbox, /holder is 200 on the holder and 503 on the standby", async () => {
  expect(findMissingRequirement()).toBeNull();
  execFileSync(process.execPath, [join(import.meta.dirname, 'build.ts')], { stdio: 'pipe' });
  const responses = await runIsolated({
    program: join(import.meta.dirname, 'listener-child.ts'),
    flags: { rootfs: rootfs() },
    timeoutMs: 420_000,
    logFolder: join(root, '.cache/rig/logs/listener'),
  });
  expect(responses).toEqual({
    holder: '200',
    standby: '503',
    metrics: expect.stringMatching(/^baton_guard_may_sign\{.*\} 1$/m) as string,
  });
}, 900_000);
