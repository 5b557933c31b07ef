import { execFileSync, spawnSync } from 'node:child_process';
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { TermRecordFile } from '../../../chains/shared/node/term-record.ts';
import { StateFile } from '../../../chains/shared/signer/watermark-file.ts';
import { watermark } from '../../../core/safety/watermark.ts';
import { persistTerm, readHighestTerm } from '../../../guard/state/term-file.ts';
import { WriterFile } from '../../../guard/state/writer-file.ts';
import { t } from '../../support/core.ts';
import { tempDirForTest } from '../../support/temp-dir.ts';

const hasXfs =
  readFileSync('/proc/filesystems', 'utf8').includes('xfs') && !spawnSync('mkfs.xfs').error;

const mountDisk = (type: string): string => {
  const dir = tempDirForTest('full-disk-');
  const [image, disk] = [join(dir, 'image'), join(dir, 'disk')];
  mkdirSync(disk);
  execFileSync('truncate', ['-s', '300M', image]);
  execFileSync(`mkfs.${type}`, ['-q', '-b', type === 'xfs' ? 'size=4096' : '4096', image]);
  execFileSync('mount', ['-o', 'loop', image, disk]);
  onTestFinished(() => void execFileSync('umount', [disk]));
  return disk;
};

test.for(['ext4', 'xfs'])(
  'the guard saves its records on %s while a log takes every free block',
  { timeout: 120_000 },
  async (type, { skip }) => {
    skip(type === 'xfs' && !hasXfs, 'it needs xfsprogs and a kernel with XFS');
    const disk = mountDisk(type);
    const stateDir = join(disk, 'state');
    const writers = new WriterFile({ stateDir, place: 'boot 1' });
    const state = new StateFile(join(stateDir, 'watermark.json'));
    const terms = new TermRecordFile(stateDir);
    const sign = (slot: number): void =>
      state.save({ watermark: watermark.parse({ kind: 'slot', slot }), detail: null });
    writers.saveTakeover({ writer: 'a', acked: 0, sent: 1 });
    sign(0);
    const fill = ['if=/dev/zero', `of=${disk}/log`, 'bs=4k', 'oflag=append', 'conv=notrunc,fsync'];
    for (let round = 1; round <= 50; round += 1) {
      spawnSync('dd', fill);
      await writers.save({ writer: 'a', acked: round, sent: round });
      persistTerm(stateDir, t(round));
      terms.save({ term: t(round), exact: true });
      sign(round);
    }
    spawnSync('dd', fill);
    expect(() => writeFileSync(join(disk, 'other'), 'x')).toThrow('ENOSPC');
    writers.saveClosed('a');

    const next = new WriterFile({ stateDir, place: 'boot 2' });
    expect(next.find('a')).toMatchObject({ acked: 50, closed: true });
    expect([readHighestTerm(stateDir), terms.load()?.term]).toEqual([50, 50]);
    expect(state.load()?.watermark).toEqual({ kind: 'slot', slot: 50 });
  },
);
