import { cpSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { systemClock } from '../../../adapters/os/clock.ts';
import {
  blockOf,
  chainRoot,
  floor,
  folder,
  keyFile,
  publicKeys,
  useEthereumFolder,
  voteOf,
} from '../../../test/support/ethereum.ts';
import { StateFile } from '../../watermark-file.ts';
import { node } from '../config.ts';
import { loadBls } from './bls.ts';
import { SignerHost } from './host.ts';

/**
 * What the signer keeps is put back from a copy of some seconds ago, and it starts again in the
 * same term: no key signs a message twice.
 */

useEthereumFolder();

const [first, second] = publicKeys;
const stateDir = (): string => join(folder, 'state');
const copyOf = (): string => join(folder, 'copy');

const hostOf = (): { host: SignerHost; state: StateFile } => {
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
      clock: systemClock,
      chain,
      stateDir: stateDir(),
      state,
      isOpen: () => true,
    }),
    state,
  };
};

const putBack = (...names: string[]): void => {
  for (const name of names) {
    rmSync(join(stateDir(), name), { recursive: true, force: true });
    cpSync(join(copyOf(), name), join(stateDir(), name), { recursive: true });
  }
};

/**
 * Both vote in epoch 3, the second one after the copy was made, when the mark over both had risen
 * already.
 */
const signed = async (): Promise<void> => {
  const { host } = hostOf();
  host.signer.load(keyFile(), floor, await loadBls());
  expect(host.signer.sign(first, voteOf(1, 3)).ok).toBe(true);
  cpSync(stateDir(), copyOf(), { recursive: true });
  expect(host.signer.sign(second, voteOf(1, 3)).ok).toBe(true);
  expect(host.signer.sign(second, blockOf(30)).ok).toBe(true);
};

test.each<[string, () => void, 'exact' | 'raised']>([
  ['nothing', () => undefined, 'exact'],
  ['the record of the keys', () => putBack('signed.jsonl'), 'raised'],
  ['the one mark', () => putBack('watermark.json'), 'exact'],
  ['both files', () => putBack('signed.jsonl', 'watermark.json'), 'raised'],
  [
    'all of it, over what is there,',
    () => cpSync(copyOf(), stateDir(), { recursive: true }),
    'raised',
  ],
])('%s put back: nothing is signed twice, and the next epoch is', async (_, putThemBack, then) => {
  await signed();
  putThemBack();
  const { host, state } = hostOf();
  expect([state.load() === null, host.store.load() === null]).toEqual([false, false]);
  host.signer.load(keyFile(), floor, await loadBls());
  for (const key of publicKeys) expect(host.signer.sign(key, voteOf(1, 3, '07')).ok).toBe(false);
  expect(host.signer.sign(second, blockOf(30, '07')).ok).toBe(false);
  // What is known exactly costs nobody a duty.
  expect(host.signer.sign(first, blockOf(29)).ok).toBe(then === 'exact');
  for (const key of publicKeys) expect(host.signer.sign(key, voteOf(1, 4)).ok).toBe(true);
  host.signer.unload();
});

test('the whole folder put back is no record of the last duty', async () => {
  await signed();
  rmSync(stateDir(), { recursive: true });
  cpSync(copyOf(), stateDir(), { recursive: true });
  expect(hostOf().state.load()).toBe(null);
});

test('a folder of an earlier guard is taken over with what each key has signed', async () => {
  await signed();
  for (const name of readdirSync(stateDir()).filter((one) => one.includes('@'))) {
    rmSync(join(stateDir(), name), { recursive: true });
  }
  const record = join(stateDir(), 'signed.jsonl');
  writeFileSync(record, readFileSync(record, 'utf8').replace(' \n', '\n'));
  const { host } = hostOf();
  host.signer.load(keyFile(), floor, await loadBls());
  expect(host.signer.sign(first, blockOf(29)).ok).toBe(true);
  expect(host.signer.sign(second, blockOf(30, '07')).ok).toBe(false);
  host.signer.unload();
});
