import { join } from 'node:path';
import { expect, test } from 'vitest';
import { root } from '../../../adapters/os/installation.ts';
import { buildArtifacts } from '../../../infra/build/artifacts.ts';
import { bundleGuard } from '../../../infra/build/bundle-guard.ts';
import { tempDirForTest } from '../../support/temp-dir.ts';
import { runIsolated } from './isolate.ts';
import { findMissingRequirement, rootfs } from './rootfs.ts';

test("in the guard's sandbox, /holder is 200 on the holder and 503 on the standby", async () => {
  expect(findMissingRequirement()).toBeNull();
  // Not dist/guard, which the machines of a rig scenario may have mounted.
  const release = join(tempDirForTest('listener-'), 'guard');
  await Promise.all([buildArtifacts(), bundleGuard({ outdir: release, node: undefined })]);
  const responses = await runIsolated({
    program: join(import.meta.dirname, 'listener-child.ts'),
    flags: { rootfs: rootfs(), release },
    timeoutMs: 420_000,
    logFolder: join(root, '.cache/rig/logs/listener'),
  });
  expect(responses).toEqual({
    holder: '200',
    standby: '503',
    metrics: expect.stringMatching(/^baton_guard_may_sign\{.*\} 1$/m) as string,
  });
}, 900_000);
