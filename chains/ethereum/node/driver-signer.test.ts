import { join } from 'node:path';
import { expect, test, vi } from 'vitest';
import { chainRoot, keyFile, publicKeys } from '../../../test/support/chains/ethereum.ts';
import { t } from '../../../test/support/core.ts';
import { tempDirForTest } from '../../../test/support/temp-dir.ts';
import { invalidateTermRecord } from '../../shared/node/term-record.ts';
import { StateFile } from '../../shared/signer/watermark-file.ts';
import { SignerDriver } from './driver-signer.ts';
import { HistoryStore } from './signer/store.ts';
import { patientClock } from '../../../test/support/patient-clock.ts';

const at = (target: number) => ({ kind: 'eip3076', slot: 0, source: 1, target }) as const;
const openState = (stateDir: string) => new StateFile(join(stateDir, 'watermark.json'));

const holdTerm = async (
  stateDir: string,
  keys: readonly string[],
  { term, target, continues }: { term: number; target: number; continues?: object },
) => {
  const chain = { publicKeys: keys, genesisValidatorsRoot: chainRoot, slotsPerEpoch: 32 };
  const driver = new SignerDriver({
    config: { chain, paths: { stateDir } } as never,
    state: openState(stateDir),
    clock: patientClock,
    maySign: () => true,
  });
  driver.prepare(at(target), t(term), continues && Buffer.from(JSON.stringify({ continues })));
  await driver.activate({ key: keyFile(), floor: at(target), term: t(term) });
  await driver.demote();
};

const loseWatermarkAndFailOnce = async (stateDir: string): Promise<void> => {
  openState(stateDir).remove();
  const full = new Error('ENOSPC');
  vi.spyOn(HistoryStore.prototype, 'open').mockImplementationOnce(() => {
    throw full;
  });
  const term = { term: 7, target: 9, continues: { from: 3 } };
  await expect(holdTerm(stateDir, publicKeys, term)).rejects.toBe(full);
  vi.restoreAllMocks();
};

test.each<[string, object | undefined, number, ((stateDir: string) => unknown)?]>([
  ['a term in place', { from: 3 }, 4],
  ['a term in place with an imported state', { from: 3, imported: at(6) }, 6],
  ['any other term', undefined, 9],
  ['a term that continues one which this node never opened', { from: 5 }, 9],
  ['a term in place on a restored disk', { from: 3 }, 9, invalidateTermRecord],
  ['a term in place without the watermark', { from: 3 }, 9, (dir) => openState(dir).remove()],
  ['the same, and a failed write of the history', { from: 3 }, 9, loseWatermarkAndFailOnce],
])('after %s (%j), a kept key votes above epoch %i', async (_, continues, expected, damage) => {
  const stateDir = tempDirForTest('signer-');
  await holdTerm(stateDir, publicKeys, { term: 1, target: 2 });
  await holdTerm(stateDir, publicKeys.slice(0, 1), { term: 3, target: 4 });
  await damage?.(stateDir);
  await holdTerm(stateDir, publicKeys, { term: 7, target: 9, continues });
  const histories = new HistoryStore({
    file: join(stateDir, 'signed.jsonl'),
    chain: chainRoot,
  }).load();
  // The second key has been away, so its old history never counts.
  expect(publicKeys.map((key) => histories?.get(key)?.vote?.target)).toEqual([expected, 9]);
  expect(openState(stateDir).load()?.watermark).toEqual(at(9));
});
