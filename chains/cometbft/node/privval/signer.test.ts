import * as fc from 'fast-check';
import { verify } from 'node:crypto';
import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { toPublicKey } from '../../../../adapters/os/ed25519.ts';
import {
  hex,
  nil,
  block,
  vote,
  proposal,
  publicKey,
  dir,
  createSigner,
  useFolder,
} from '../../../../test/support/chains/privval.ts';
import { wording } from '../../../../test/support/message-matchers.ts';
import { StateFile } from '../../../shared/signer/watermark-file.ts';
import type { Proposal, Vote } from './read.ts';
import type { Signer } from './signer.ts';
import { extensionBytes, signBytes } from './write.ts';

useFolder();

const verifies = (bytes: Uint8Array, signature: Uint8Array): boolean =>
  verify(null, bytes, toPublicKey(publicKey), signature);

const refusal = (signer: Signer, duty: Vote | Proposal, chainId = 'c'): number | null => {
  const outcome = signer.sign(duty, chainId);
  return outcome.ok ? null : outcome.code;
};

describe('the signer', () => {
  test('signs a proposal, a prevote, a nil vote, a later round and a precommit with its extension', () => {
    const signer = createSigner();
    for (const duty of [
      proposal(),
      vote({ type: 1 }),
      vote({ blockId: nil }),
      vote({ type: 1, round: 1, blockId: nil }),
      vote({ round: 1, extension: Buffer.from('e') }),
    ]) {
      const outcome = signer.sign(duty, 'c');
      if (!outcome.ok) throw new Error(outcome.reason);
      expect(verifies(signBytes(duty, 'c'), outcome.signed.signature)).toBe(true);
      const extended = duty.kind === 'vote' && duty.type === 2 && duty.blockId !== nil;
      expect(outcome.signed.extensionSignature !== null).toBe(extended);
      if (extended) {
        expect(
          verifies(
            extensionBytes(duty, 'c'),
            outcome.signed.extensionSignature ?? new Uint8Array(),
          ),
        ).toBe(true);
      }
    }
  });
  test('repeats the signature and timestamp for the same message with another timestamp', () => {
    const signer = createSigner();
    const first = signer.sign(vote(), 'c');
    const again = signer.sign(vote({ timestamp: { seconds: 1_700_000_009n, nanos: 1 } }), 'c');
    if (!first.ok || !again.ok) throw new Error('refused');
    expect(hex(again.signed.signature)).toBe(hex(first.signed.signature));
    expect(again.signed.timestamp).toEqual({ seconds: 1_700_000_000n, nanos: 5 });
  });
  test('refuses another block for the same height, round and step', () => {
    const signer = createSigner();
    expect(refusal(signer, vote())).toBe(null);
    expect(refusal(signer, vote({ blockId: block(2) }))).toBe(2);
    expect(refusal(signer, vote({ blockId: nil }))).toBe(2);
  });
  test.each([
    ['a lower height', vote({ height: 4n })],
    ['a lower step', vote({ type: 1 })],
    ['a proposal after the vote', proposal()],
  ])('refuses %s', (_, duty) => {
    const signer = createSigner();
    expect(refusal(signer, vote())).toBe(null);
    expect(refusal(signer, duty)).toBe(2);
  });
  test('refuses at and below the lease’s starting watermark', () => {
    expect(refusal(createSigner(), vote({ height: 3n }))).toBe(2);
    expect(refusal(createSigner(), vote({ height: 2n }))).toBe(2);
  });
  test.each<[string, Vote, string, () => boolean, number]>([
    ['closed', vote(), 'c', () => false, 1],
    ['another chain', vote(), 'd', () => true, 3],
    ['no such type', vote({ type: 7 }), 'c', () => true, 3],
    ['height 0', vote({ height: 0n }), 'c', () => true, 3],
    ['a negative round', vote({ round: -1 }), 'c', () => true, 3],
  ])('refuses when %s', (_, duty, chainId, isOpen, code) => {
    expect(refusal(createSigner(isOpen), duty, chainId)).toBe(code);
  });
  test('signs nothing without its key', () => {
    const signer = createSigner();
    signer.unload();
    expect(refusal(signer, vote())).toBe(1);
  });
  test('does not release a signature made as the lease expired', () => {
    let checks = 0;
    const signer = createSigner(() => (checks += 1) === 1);
    expect(signer.sign(vote(), 'c')).toEqual({
      ok: false,
      code: 1,
      reason: wording(),
    });
    expect(signer.watermark()).toEqual({ kind: 'consensus', height: 5, round: 0, step: 3 });
  });
  test('remembers what it signed across a restart', () => {
    const first = createSigner().sign(vote(), 'c');
    const later = createSigner();
    const again = later.sign(vote(), 'c');
    if (!first.ok || !again.ok) throw new Error('refused');
    expect(hex(again.signed.signature)).toBe(hex(first.signed.signature));
    expect(refusal(later, vote({ blockId: block(4) }))).toBe(2);
  });
  test('saves the watermark before releasing a signature, and stops after a disk failure', () => {
    let broken = false;
    const file = new StateFile(join(dir, 'watermark.json'));
    const save = file.save.bind(file);
    file.save = (state) => {
      if (broken) throw new Error('ENOSPC');
      save(state);
    };
    const signer = createSigner(() => true, file);
    expect(refusal(signer, vote())).toBe(null);
    expect(new StateFile(join(dir, 'watermark.json')).load()?.watermark).toEqual({
      kind: 'consensus',
      height: 5,
      round: 0,
      step: 3,
    });
    broken = true;
    expect(refusal(signer, vote({ height: 6n }))).toBe(4);
    broken = false;
    expect(refusal(signer, vote({ height: 7n }))).toBe(1);
  });
  test('never signs two contents for one duty, under any sequence of requests', async () => {
    const duty = fc.record({
      height: fc.bigInt({ min: 4n, max: 6n }),
      round: fc.integer({ min: 0, max: 1 }),
      type: fc.constantFrom(1, 2),
      fill: fc.constantFrom(1, 2, 3),
    });
    await fc.assert(
      fc.property(fc.array(duty, { maxLength: 25 }), (list) => {
        rmSync(join(dir, 'watermark.json'), { force: true });
        const signer = createSigner();
        const signed = new Map<string, number>();
        for (const { height, round, type, fill } of list) {
          if (!signer.sign(vote({ height, round, type, blockId: block(fill) }), 'c').ok) continue;
          const key = `${height}/${round}/${type}`;
          expect(signed.get(key) ?? fill).toBe(fill);
          signed.set(key, fill);
        }
      }),
      { numRuns: 60 },
    );
  });
});
