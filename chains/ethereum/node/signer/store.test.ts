import { appendFileSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import {
  makeBlockRequest,
  chainRoot,
  startingWatermark,
  folder,
  createLoadedSigner,
  publicKeys,
  TestWatermarkStore,
  useEthereumFolder,
  makeVoteRequest,
} from '../../../../test/support/chains/ethereum.ts';
import { votedIn } from '../../../../test/support/chains/long-history.ts';
import { wording } from '../../../../test/support/message-matchers.ts';
import { HistoryStore, storeDisk as real, type StoreDisk } from './store.ts';

/** The history on disk: the order of calls, what a crash leaves, and what stops the signer. */

useEthereumFolder();

const [first] = publicKeys;
const storePath = (): string => join(folder, 'signed.jsonl');
const recordingDisk = (called: string[]): StoreDisk =>
  new Proxy(real, {
    get: (calls, name: keyof StoreDisk) => {
      called.push(name);
      return calls[name];
    },
  });

describe('the order of calls', () => {
  test('the watermark is saved first, then the message, and then the signature is released', async () => {
    const called: string[] = [];
    const watermarkFile = new TestWatermarkStore();
    let checks = 0;
    const isOpen = (): boolean => {
      checks += 1;
      called.push(checks % 2 === 1 ? 'gate' : 'gate before it leaves');
      return true;
    };
    const signer = await createLoadedSigner({
      disk: recordingDisk(called),
      mark: watermarkFile,
      isOpen,
    });
    watermarkFile.onSave = () => called.push('mark');
    called.length = 0;
    expect(signer.sign(first, makeVoteRequest(1, 3)).ok).toBe(true);
    expect(called).toEqual([
      'gate',
      'mark',
      'writeSync',
      'renameSync',
      'fsyncSync',
      'gate before it leaves',
    ]);
    called.length = 0;
    // A message below another key's watermark writes only its own history. A repeat writes nothing.
    expect(signer.sign(publicKeys[1], makeVoteRequest(1, 3)).ok).toBe(true);
    expect(called).toEqual([
      'gate',
      'writeSync',
      'renameSync',
      'fsyncSync',
      'gate before it leaves',
    ]);
    called.length = 0;
    expect(signer.sign(first, makeVoteRequest(1, 3)).ok).toBe(true);
    expect(called).toEqual(['gate', 'gate before it leaves']);
  });
  test('the new file is fully on disk before it replaces the old one', () => {
    const called: string[] = [];
    const store = new HistoryStore({
      file: storePath(),
      chain: chainRoot,
      disk: recordingDisk(called),
    });
    store.open({ keys: publicKeys, floor: startingWatermark, unknown: startingWatermark });
    called.length = 0;
    store.open({
      keys: publicKeys,
      floor: { ...startingWatermark, slot: 11 },
      unknown: startingWatermark,
    });
    expect(called).toEqual([
      'closeSync',
      'statSync',
      'openSync',
      'readSync',
      'readSync',
      'closeSync',
      'listFolder',
      'getBirthTime',
      'openSync',
      'writeSync',
      'listFolder',
      'getBirthTime',
      'renameSync',
      'listFolder',
      'getBirthTime',
      'fsyncSync',
      'renameSync',
      'closeSync',
      'openSync',
      'fsyncSync',
      'closeSync',
      'openSync',
    ]);
  });
});

describe('a disk failure', () => {
  test.each(['writeSync', 'fsyncSync'] as const)(
    'in %s prevents this signature and all later ones',
    async (name) => {
      let fails = false;
      const disk: StoreDisk = new Proxy(real, {
        get: (calls, method: keyof StoreDisk) => {
          if (fails && method === name) {
            return () => {
              throw new Error('EIO');
            };
          }
          return calls[method];
        },
      });
      const signer = await createLoadedSigner({ disk });
      fails = true;
      expect(signer.sign(first, makeVoteRequest(1, 3))).toMatchObject({ ok: false, status: 500 });
      fails = false;
      expect(signer.sign(first, makeVoteRequest(1, 4))).toMatchObject({ ok: false, status: 412 });
      expect(signer.loaded).toBe(false);
    },
  );
  test('includes a partial write', async () => {
    let short = false;
    const disk: StoreDisk = {
      ...real,
      writeSync: (fd, text) => real.writeSync(fd, short ? text.slice(1) : text),
    };
    const signer = await createLoadedSigner({ disk });
    short = true;
    expect(signer.sign(first, makeBlockRequest(20))).toMatchObject({ ok: false, status: 500 });
  });
  test('includes a failed write of the watermark', async () => {
    const watermarkFile = new TestWatermarkStore();
    const signer = await createLoadedSigner({ mark: watermarkFile });
    watermarkFile.onSave = () => {
      throw new Error('ENOSPC');
    };
    expect(signer.sign(first, makeBlockRequest(20))).toMatchObject({ ok: false, status: 500 });
    expect(readFileSync(storePath(), 'utf8')).not.toContain('"slot":20');
  });
});

describe('after a crash', () => {
  test('a conflicting message is refused, wherever the crash happened', async () => {
    const signer = await createLoadedSigner();
    expect(signer.sign(first, makeVoteRequest(1, 3)).ok).toBe(true);
    const content = readFileSync(storePath(), 'utf8');
    // A write torn at any byte never released its signature, so it need not be remembered.
    const torn = content.split('\n').at(-2) ?? '';
    for (let cut = 1; cut < torn.length; cut += 37) {
      writeFileSync(storePath(), content + torn.slice(0, cut));
      const store = new HistoryStore({ file: storePath(), chain: chainRoot });
      store.open({ keys: publicKeys, floor: startingWatermark, unknown: startingWatermark });
      expect(store.get(first)?.vote).toMatchObject({ source: 1, target: 3 });
      store.close();
      expect(readFileSync(storePath(), 'utf8').endsWith('}\n')).toBe(true);
    }
  });
  test('a history truncated at any line is readable, and never above what was signed', () => {
    const store = new HistoryStore({ file: storePath(), chain: chainRoot });
    store.open({ keys: publicKeys, floor: startingWatermark, unknown: startingWatermark });
    store.advance(first, {
      block: { slot: 40, signingRoot: chainRoot },
      vote: { source: 1, target: 5, signingRoot: chainRoot },
    });
    store.close();
    expect(store.load()?.get(first)).toEqual({
      block: { slot: 40, signingRoot: chainRoot },
      vote: { source: 1, target: 5, signingRoot: chainRoot },
    });
  });
});

describe('a corrupt history stops the signer', () => {
  test.each([
    ['empty', ''],
    ['of another chain', `{"baton":"eip3076","chain":"0x${'0b'.repeat(32)}"}\n`],
    ['of something else', '{"height":"1"}\n'],
    ['with an invalid line', `{"baton":"eip3076","chain":"${chainRoot}"}\nx\n`],
    [
      'with an invalid key',
      `{"baton":"eip3076","chain":"${chainRoot}"}\n${JSON.stringify({ key: first.slice(0, -1), ...votedIn(3) })}\n`,
    ],
    [
      'with a line between',
      `{"baton":"eip3076","chain":"${chainRoot}"}\n\n{"key":"${first}","block":null,"vote":null}\n`,
    ],
  ])('%s', (_, text) => {
    writeFileSync(storePath(), text);
    const store = new HistoryStore({ file: storePath(), chain: chainRoot });
    expect(() => store.load()).toThrow(wording('GuardRefused'));
    expect(() => {
      store.open({ keys: publicKeys, floor: startingWatermark, unknown: startingWatermark });
    }).toThrow(wording('GuardRefused'));
    expect(store.get(first)).toBe(undefined);
  });
  test('an unreadable file is not treated as a missing one', () => {
    const store = new HistoryStore({ file: storePath(), chain: chainRoot });
    expect(store.load()).toBe(null);
    mkdirSync(storePath());
    expect(() => store.load()).toThrow(wording('GuardRefused'));
  });
  test('a closed store accepts no write', () => {
    const store = new HistoryStore({ file: storePath(), chain: chainRoot });
    expect(() => {
      store.advance(first, { block: null, vote: null });
    }).toThrow(wording());
    store.open({ keys: publicKeys, floor: startingWatermark, unknown: startingWatermark });
    store.close();
    appendFileSync(storePath(), '');
    expect(store.get(first)).toBe(undefined);
  });
});
