import { join } from 'node:path';
import { expect, test } from 'vitest';
import { root } from '../../../adapters/os/installation.ts';
import { bundleGuard } from '../../../infra/build/bundle-guard.ts';
import { tempDirForTest } from '../../support/temp-dir.ts';
import { runIsolated } from './isolate.ts';
import { rootfs } from './rootfs.ts';

test('a holder returns after a stray SIGTERM, a slow start or a reboot with a full disk, but not after a stop', async () => {
  const release = join(tempDirForTest('holder-'), 'guard');
  await bundleGuard({ outdir: release });
  const result = await runIsolated({
    program: join(import.meta.dirname, 'holder-child.ts'),
    flags: { rootfs: rootfs(), release },
    timeoutMs: 600_000,
    logFolder: join(root, '.cache/rig/logs/holder'),
  });
  expect(result).toEqual({
    terminated: 'active',
    slowStarts: '1',
    stopped: 'inactive',
    rebooted: 'signs',
  });
}, 900_000);
