import { cpSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import {
  makeBlockRequest,
  chainRoot,
  startingWatermark,
  folder,
  keyFile,
  publicKeys,
  useEthereumFolder,
  makeVoteRequest,
} from '../../../../test/support/chains/ethereum.ts';
import { StateFile } from '../../../shared/signer/watermark-file.ts';
import { node } from '../../config.ts';
import { loadBls } from '../../keys/bls.ts';
import { SignerHost } from './host.ts';
import { patientClock } from '../../../../test/support/patient-clock.ts';

/**
 * The signer's files are restored from a copy made seconds ago, and it restarts in the same term.
 * No key may sign a duty twice.
 */

useEthereumFolder();

const [first, second] = publicKeys;
const stateDir = (): string => join(folder, 'state');
const copyDir = (): string => join(folder, 'copy');

const createHost = (): { host: SignerHost; state: StateFile } => {
  const state = new StateFile(join(stateDir(), 'watermark.json'));
  const chain = node.parse({
    kind: 'ethereum',
    mode: 'signer',
    publicKeys,
    genesisValidatorsRoot: chainRoot,
    slotsPerEpoch: 8,
    beacon: 'http://127.0.0.1:9',
  });
  return {
    host: new SignerHost({
      clock: patientClock,
      chain,
      stateDir: stateDir(),
      state,
      isOpen: () => true,
    }),
    state,
  };
};

const restore = (...names: string[]): void => {
  for (const name of names) {
    rmSync(join(stateDir(), name), { recursive: true, force: true });
    cpSync(join(copyDir(), name), join(stateDir(), name), { recursive: true });
  }
};

/**
 * Both keys vote in epoch 3. The second votes after the copy is made, when the overall watermark
 * has already risen.
 */
const signVotes = async (): Promise<void> => {
  const { host } = createHost();
  host.signer.load(keyFile(), startingWatermark, await loadBls());
  expect(host.signer.sign(first, makeVoteRequest(1, 3)).ok).toBe(true);
  cpSync(stateDir(), copyDir(), { recursive: true });
  expect(host.signer.sign(second, makeVoteRequest(1, 3)).ok).toBe(true);
  expect(host.signer.sign(second, makeBlockRequest(30)).ok).toBe(true);
};

test.each<[string, () => void, 'exact' | 'raised']>([
  ['nothing', () => undefined, 'exact'],
  ['the record of the keys', () => restore('signed.jsonl'), 'raised'],
  ['the watermark', () => restore('watermark.json'), 'exact'],
  ['both files', () => restore('signed.jsonl', 'watermark.json'), 'raised'],
  [
    'all of it, over what is there,',
    () => cpSync(copyDir(), stateDir(), { recursive: true }),
    'raised',
  ],
])(
  '%s restored: nothing is signed twice, and the next epoch is signed',
  async (_, restoreFiles, expected) => {
    await signVotes();
    restoreFiles();
    const { host, state } = createHost();
    expect([state.load() === null, host.store.load() === null]).toEqual([false, false]);
    host.signer.load(keyFile(), startingWatermark, await loadBls());
    for (const key of publicKeys)
      expect(host.signer.sign(key, makeVoteRequest(1, 3, '07')).ok).toBe(false);
    expect(host.signer.sign(second, makeBlockRequest(30, '07')).ok).toBe(false);
    // An exact history costs no duty.
    expect(host.signer.sign(first, makeBlockRequest(29)).ok).toBe(expected === 'exact');
    for (const key of publicKeys)
      expect(host.signer.sign(key, makeVoteRequest(1, 4)).ok).toBe(true);
    host.signer.unload();
  },
);

test('a fully restored folder does not count as the record of the last duty', async () => {
  await signVotes();
  rmSync(stateDir(), { recursive: true });
  cpSync(copyDir(), stateDir(), { recursive: true });
  expect(createHost().state.load()).toBe(null);
});

test('an older guard’s folder is adopted with the history of each key', async () => {
  await signVotes();
  for (const name of readdirSync(stateDir()).filter((item) => item.includes('@'))) {
    rmSync(join(stateDir(), name), { recursive: true });
  }
  const record = join(stateDir(), 'signed.jsonl');
  writeFileSync(record, readFileSync(record, 'utf8').replace(' \n', '\n'));
  const { host } = createHost();
  host.signer.load(keyFile(), startingWatermark, await loadBls());
  expect(host.signer.sign(first, makeBlockRequest(29)).ok).toBe(true);
  expect(host.signer.sign(second, makeBlockRequest(30, '07')).ok).toBe(false);
  host.signer.unload();
});
