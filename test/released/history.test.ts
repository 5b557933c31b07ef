import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { getAppendLimit, HistoryStore } from '../../chains/ethereum/node/signer/store.ts';
import {
  chainRoot,
  folder,
  publicKeys as keys,
  startingWatermark as floor,
  useEthereumFolder,
} from '../support/chains/ethereum.ts';
import { votedIn } from '../support/chains/long-history.ts';
import { releasedTree, releases } from './tree.ts';

useEthereumFolder();

test.each(releases)(
  'a guard that is rolled back to %s opens a compacted history exactly',
  async (release) => {
    const options = { file: join(folder, 'signed.jsonl'), chain: chainRoot };
    const store = new HistoryStore(options);
    store.open({ keys, floor, unknown: floor });
    store.advance(keys[1], votedIn(3));
    const target = getAppendLimit(keys.length) + 10;
    for (let epoch = 3; epoch <= target; epoch += 1) store.advance(keys[0], votedIn(epoch));
    store.close();

    const source = ['signer', 'node/signer']
      .map((path) => join(releasedTree(release), 'chains/ethereum', path, 'store.ts'))
      .find(existsSync)!;
    const released = (await import(source)) as { HistoryStore: typeof HistoryStore };
    const old = new released.HistoryStore(options);
    old.open({ keys, floor, unknown: { ...floor, target } });
    old.close();
    expect([...(old.load()?.values() ?? [])]).toEqual([votedIn(target), votedIn(3)]);
  },
);
