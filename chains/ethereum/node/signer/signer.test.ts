import { Signature, PublicKey, verify } from '@chainsafe/blst';
import * as fc from 'fast-check';
import { copyFileSync, readdirSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import {
  makeBlockRequest,
  chainRoot,
  findConflicts,
  startingWatermark,
  folder,
  fork,
  keyFile,
  createLoadedSigner,
  publicKeys,
  secrets,
  makeSelectionRequest,
  createSigner,
  TestWatermarkStore,
  useEthereumFolder,
  makeVoteRequest,
  type TestVote,
} from '../../../../test/support/chains/ethereum.ts';
import { wording } from '../../../../test/support/message-matchers.ts';
import { findBundledBlst, loadBlstFile, loadBls } from '../../keys/bls.ts';
import type { EthereumSigner, BlsOutcome } from './signer.ts';

useEthereumFolder();

const [first, second] = publicKeys;
const toStatus = (outcome: BlsOutcome): number => (outcome.ok ? 200 : outcome.status);
const trySign = (signer: EthereumSigner, body: unknown, key: string = first): number =>
  toStatus(signer.sign(key, body));

describe('the signer', () => {
  test('makes valid signatures, and repeats the same one for the same message', async () => {
    const signer = await createLoadedSigner();
    const outcome = signer.sign(first, { ...makeVoteRequest(1, 3), signingRoot: undefined });
    if (!outcome.ok) throw new Error(outcome.reason);
    const wrong = signer.sign(second, {
      ...makeVoteRequest(1, 3),
      signingRoot: `0x${'00'.repeat(32)}`,
    });
    if (wrong.ok) throw new Error('signed a root that is not of the message');
    const root = /0x[0-9a-f]{64}/.exec(wrong.reason)?.[0] ?? '';
    const bytes = (hex: string): Buffer => Buffer.from(hex.slice(2), 'hex');
    expect(
      verify(
        bytes(root),
        PublicKey.fromBytes(bytes(first)),
        Signature.fromBytes(bytes(outcome.signature)),
      ),
    ).toBe(true);
    expect(signer.sign(first, { ...makeVoteRequest(1, 3), signingRoot: root })).toEqual(outcome);
    expect(signer.sign(first.toUpperCase().replace('0X', ''), makeVoteRequest(1, 3))).toEqual(
      outcome,
    );
  });
  test.each([
    ['a double vote', makeVoteRequest(1, 3), makeVoteRequest(1, 3, '09')],
    ['a vote that surrounds', makeVoteRequest(3, 4), makeVoteRequest(2, 5)],
    ['a vote that is surrounded', makeVoteRequest(1, 6), makeVoteRequest(2, 5)],
    ['a second block of a slot', makeBlockRequest(20), makeBlockRequest(20, '09')],
    ['a lower block', makeBlockRequest(20), makeBlockRequest(19)],
    ['a vote at the starting watermark', makeVoteRequest(1, 3), makeVoteRequest(1, 2)],
  ])('refuses %s', async (_, earlier, later) => {
    const signer = await createLoadedSigner();
    expect(trySign(signer, earlier)).toBe(200);
    expect(trySign(signer, later)).toBe(412);
  });
  test('refuses at the starting watermark, and keeps a history for each key', async () => {
    const signer = await createLoadedSigner();
    expect(trySign(signer, makeBlockRequest(10))).toBe(412);
    expect(trySign(signer, makeVoteRequest(0, 3))).toBe(412);
    expect(trySign(signer, makeVoteRequest(1, 5))).toBe(200);
    expect(trySign(signer, makeVoteRequest(1, 4), second)).toBe(200);
    expect(trySign(signer, makeVoteRequest(1, 4, '09'), second)).toBe(412);
  });
  test('with the gate closed, signs only what cannot be slashed', async () => {
    const signer = await createLoadedSigner({ isOpen: () => false });
    expect(trySign(signer, makeVoteRequest(1, 3))).toBe(412);
    expect(trySign(signer, makeBlockRequest(20))).toBe(412);
    expect(trySign(signer, makeSelectionRequest(20))).toBe(200);
    expect(
      trySign(signer, { type: 'RANDAO_REVEAL', fork_info: fork, randao_reveal: { epoch: '3' } }),
    ).toBe(200);
  });
  test('without keys, signs nothing but still lists them', async () => {
    const signer = await createLoadedSigner();
    signer.unload();
    for (const body of [makeVoteRequest(1, 3), makeBlockRequest(20), makeSelectionRequest(20)]) {
      expect(trySign(signer, body)).toBe(412);
    }
    expect(signer.publicKeys).toEqual(publicKeys);
    expect(signer.loaded).toBe(false);
  });
  test.each([
    ['an unknown key', makeVoteRequest(1, 3), `0x${'ab'.repeat(48)}`, 404],
    [
      'another chain',
      {
        ...makeVoteRequest(1, 3),
        fork_info: { ...fork, genesis_validators_root: `0x${'0b'.repeat(32)}` },
      },
      first,
      400,
    ],
    ['no fork', { ...makeVoteRequest(1, 3), fork_info: undefined }, first, 400],
    ['no type', {}, first, 400],
    ['no object', null, first, 400],
    [
      'an index that is no number',
      {
        ...makeVoteRequest(1, 3),
        attestation: { ...(makeVoteRequest(1, 3)['attestation'] as object), index: '0x' },
      },
      first,
      400,
    ],
    [
      'a fork at no epoch',
      { ...makeVoteRequest(1, 3), fork_info: { ...fork, fork: { ...fork.fork, epoch: '; --' } } },
      first,
      400,
    ],
    [
      'a vote whose slot is not of its target',
      {
        ...makeVoteRequest(1, 3),
        attestation: { ...(makeVoteRequest(1, 4)['attestation'] as object), slot: '20' },
      },
      first,
      400,
    ],
    [
      'a vote under the name of a proof',
      { ...makeSelectionRequest(20), type: 'AGGREGATION_SLOT', signingRoot: chainRoot },
      first,
      400,
    ],
    [
      'an aggregate that is no bit list',
      {
        type: 'AGGREGATE_AND_PROOF',
        fork_info: fork,
        aggregate_and_proof: aggregateRequest('0x00'),
      },
      first,
      400,
    ],
  ])('refuses %s', async (_, body, key, status) => {
    expect(trySign(await createLoadedSigner(), body, key)).toBe(status);
  });
  test('does not release a signature made as the lease expired, and counts its message as signed', async () => {
    let checks = 0;
    const signer = await createLoadedSigner({ isOpen: () => (checks += 1) === 1 || checks > 2 });
    expect(signer.sign(first, makeVoteRequest(1, 3))).toEqual({
      ok: false,
      status: 412,
      reason: wording(),
    });
    expect(trySign(signer, makeVoteRequest(1, 3, '09'))).toBe(412);
    expect(signer.watermark()).toEqual({ kind: 'eip3076', slot: 10, source: 1, target: 3 });
  });
  test('keeps the watermark at the highest over all keys', async () => {
    const watermarkFile = new TestWatermarkStore();
    const signer = await createLoadedSigner({ mark: watermarkFile });
    expect(watermarkFile.mark).toEqual(startingWatermark);
    trySign(signer, makeVoteRequest(2, 5));
    trySign(signer, makeVoteRequest(3, 4), second);
    trySign(signer, makeBlockRequest(33), second);
    expect(signer.watermark()).toEqual({ kind: 'eip3076', slot: 33, source: 3, target: 5 });
    expect(watermarkFile.mark).toEqual({ kind: 'eip3076', slot: 33, source: 3, target: 5 });
    expect(createSigner({ mark: watermarkFile }).watermark()).toEqual({
      kind: 'eip3076',
      slot: 33,
      source: 3,
      target: 5,
    });
    expect(createSigner().watermark()).toBe(null);
  });
  test('remembers what it signed across a restart', async () => {
    const watermarkFile = new TestWatermarkStore();
    const signature = (await createLoadedSigner({ mark: watermarkFile })).sign(
      first,
      makeVoteRequest(1, 3),
    );
    const later = await createLoadedSigner({ mark: watermarkFile });
    expect(later.sign(first, makeVoteRequest(1, 3))).toEqual(signature);
    expect(trySign(later, makeVoteRequest(1, 3, '09'))).toBe(412);
  });
  test('rebuilds a lost history from the watermark', async () => {
    const watermarkFile = new TestWatermarkStore();
    expect(trySign(await createLoadedSigner({ mark: watermarkFile }), makeVoteRequest(2, 5))).toBe(
      200,
    );
    rmSync(join(folder, 'signed.jsonl'));
    const later = await createLoadedSigner({ mark: watermarkFile });
    expect(trySign(later, makeVoteRequest(2, 5))).toBe(412);
    expect(trySign(later, makeVoteRequest(1, 4), second)).toBe(412);
    expect(trySign(later, makeVoteRequest(2, 6), second)).toBe(200);
  });
});

describe('the keys', () => {
  test.each([
    ['one of two', secrets[0]],
    ['one twice', `${secrets[0]}\n${secrets[0]}`],
    ['none', '\n'],
    ['no hex', `${secrets[0]}\nzz`],
  ])('%s: nothing is loaded', async (_, text) => {
    const signer = createSigner();
    const bls = await loadBls();
    expect(() => {
      signer.load(Buffer.from(text), startingWatermark, bls);
    }).toThrow(wording());
    expect(signer.loaded).toBe(false);
  });
  test('a removed key that is still in the box does not sign', async () => {
    const [signer, bls] = [createSigner(), await loadBls()];
    const removed = Buffer.alloc(32, 1);
    signer.load(
      Buffer.from([...secrets, removed.toString('hex')].join('\n')),
      startingWatermark,
      bls,
    );
    expect(trySign(signer, makeVoteRequest(2, 6), second)).toBe(200);
    expect(trySign(signer, makeVoteRequest(2, 6), bls(removed).publicKey)).toBe(404);
  });
  test('may be written with 0x and blank lines', async () => {
    const signer = createSigner();
    signer.load(
      Buffer.from(`\n0x${secrets[1]}\n\n${secrets[0]}`),
      startingWatermark,
      await loadBls(),
    );
    expect(signer.loaded).toBe(true);
  });
});

describe('the library', () => {
  const built = join(import.meta.dirname, '..', '..', '..', '..', 'node_modules', '@chainsafe');
  const [file = ''] = readdirSync(built).flatMap((name) =>
    readdirSync(join(built, name))
      .filter((item) => item.endsWith('.node'))
      .map((item) => join(built, name, item)),
  );
  test('is loaded from beside the guard, if it is there', () => {
    expect(findBundledBlst([undefined, join(folder, 'guard.mjs')])).toBe(null);
    copyFileSync(file, join(folder, 'blst.node'));
    copyFileSync(file, join(folder, 'blst-arm64.node'));
    const find = (platform: NodeJS.Platform, arch: NodeJS.Architecture): string | null =>
      findBundledBlst([undefined, join(folder, 'guard.mjs')], { platform, arch });
    expect([find('linux', 'x64'), find('linux', 'arm64'), find('darwin', 'arm64')]).toEqual([
      join(folder, 'blst.node'),
      join(folder, 'blst-arm64.node'),
      null,
    ]);
    const key = loadBlstFile(join(folder, 'blst.node')).SecretKey.fromBytes(
      Buffer.from(secrets[0], 'hex'),
    );
    expect(key.toPublicKey().toHex()).toBe(first);
    expect(() => loadBlstFile(join(folder, 'none'))).toThrow();
  });
});

describe('under any sequence of requests', () => {
  test('no conflicting messages are signed, across loads, starting watermarks and lost histories', async () => {
    const bls = await loadBls();
    const small = fc.integer({ min: 2, max: 7 });
    const step = fc.oneof(
      {
        weight: 8,
        arbitrary: fc.record({
          key: fc.constantFrom(first, second),
          source: small,
          target: small,
          fill: fc.constantFrom('01', '09'),
        }),
      },
      {
        weight: 3,
        arbitrary: fc.record({
          key: fc.constantFrom(first, second),
          slot: fc.integer({ min: 9, max: 14 }),
          fill: fc.constantFrom('01', '09'),
        }),
      },
      { weight: 1, arbitrary: fc.record({ lose: fc.boolean() }) },
    );
    await fc.assert(
      fc.property(fc.array(step, { maxLength: 30 }), (steps) => {
        rmSync(join(folder, 'signed.jsonl'), { force: true });
        const watermarkFile = new TestWatermarkStore();
        let signer = createSigner({ mark: watermarkFile });
        signer.load(keyFile(), startingWatermark, bls);
        const votes: TestVote[] = [];
        const blocks = new Map<string, string>();
        for (const step of steps) {
          if ('lose' in step) {
            signer.unload();
            if (step.lose) rmSync(join(folder, 'signed.jsonl'), { force: true });
            signer = createSigner({ mark: watermarkFile });
            signer.load(keyFile(), startingWatermark, bls);
          } else if ('slot' in step) {
            if (!signer.sign(step.key, makeBlockRequest(step.slot, step.fill)).ok) continue;
            expect(blocks.get(`${step.key}/${step.slot}`) ?? step.fill).toBe(step.fill);
            blocks.set(`${step.key}/${step.slot}`, step.fill);
          } else if (
            signer.sign(step.key, makeVoteRequest(step.source, step.target, step.fill)).ok
          ) {
            votes.push(step);
          }
        }
        expect(findConflicts(votes)).toEqual([]);
        signer.unload();
      }),
      { numRuns: 60 },
    );
  });
});

function aggregateRequest(bits: string): unknown {
  const aggregate = {
    aggregation_bits: bits,
    data: makeVoteRequest(1, 3)['attestation'],
    signature: `0x${'04'.repeat(96)}`,
  };
  return { aggregator_index: '5', aggregate, selection_proof: `0x${'05'.repeat(96)}` };
}
