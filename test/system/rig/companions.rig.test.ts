import { join } from 'node:path';
import { expect, test } from 'vitest';
import { root } from '../../../adapters/os/installation.ts';
import { buildArtifacts } from '../../../infra/build/artifacts.ts';
import { bundleGuard } from '../../../infra/build/bundle-guard.ts';
import { tempDirForTest } from '../../support/temp-dir.ts';
import { runIsolated } from './isolate.ts';
import { findMissingRequirement, rootfs } from './rootfs.ts';

const matching = (pattern: RegExp): string => expect.stringMatching(pattern) as string;

test('companions follow the holder on real systemd, and one that never stops delays no proof', async () => {
  expect(findMissingRequirement()).toBeNull();
  const release = join(tempDirForTest('companions-'), 'guard');
  await Promise.all([buildArtifacts(), bundleGuard({ outdir: release, node: undefined })]);
  const observed = await runIsolated({
    program: join(import.meta.dirname, 'companions-child.ts'),
    flags: { rootfs: rootfs(), release },
    timeoutMs: 720_000,
    logFolder: join(root, '.cache/rig/logs/companions'),
  });
  expect(observed).toEqual({
    refusals: {
      ordered: matching(/could delay a fence.*exit 2$/s),
      alias: matching(/another unit's alias.*exit 2$/s),
      shared: matching(/follows another validator.*exit 2$/s),
    },
    installation: matching(/Warning: Companion service ghost.service is not a unit.*exit 0$/s),
    feederRestarts: 0,
    standbyAfterBoot: { started: '', startedByHand: 'inactive' },
    switchover: { evidence: 'relinquished', stubborn: 'deactivating', distress: null },
    problems: [
      [null, 'not-stopping', 'missing'],
      [null, null, 'missing'],
    ],
    fence: { proof: matching(/"ok":true/), stubborn: 'deactivating' },
    afterRemoval: { feeder: 'inactive', output: matching(/keeps feeder.service from starting/) },
    afterDropping: '',
  });
}, 900_000);
