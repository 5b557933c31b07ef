import { sign, verify } from 'node:crypto';
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { BatonError } from '../../../../core/errors.ts';
import { toPrivateKey, toPublicKey } from '../../../../adapters/os/ed25519.ts';
import {
  block,
  createMemberSigner,
  dir,
  publicKey,
  seed,
  useFolder,
  vote,
} from '../../../../test/support/chains/privval.ts';
import { StateFile } from '../../../shared/signer/watermark-file.ts';
import { ArbiterHarness } from '../../../../test/support/chains/arbiter-harness.ts';
import { wording } from '../../../../test/support/message-matchers.ts';
import { extensionBytes, signBytes } from './write.ts';

/**
 * A member's signer with a remote key. It signs first and claims afterwards, and does nothing if
 * the key fails.
 */

useFolder();

const floor = { kind: 'consensus', height: 3, round: 2_147_483_647, step: 3 } as const;
const failed = new BatonError('KeyServiceFailed', 'KMS did not sign: TimeoutError', { fix: 'x' });

class Key {
  readonly asked: Buffer[] = [];
  readonly signals: AbortSignal[] = [];
  meanwhile: () => void | Promise<void> = () => undefined;
  async sign(message: Uint8Array, signal: AbortSignal): Promise<Buffer> {
    this.asked.push(Buffer.from(message));
    this.signals.push(signal);
    await this.meanwhile();
    return sign(null, message, toPrivateKey(seed));
  }
}

const setUp = async () => {
  const { claim, asked: claims } = await new ArbiterHarness().open(floor);
  const open = { now: true };
  const limits: number[] = [];
  const key = new Key();
  const file = join(dir, 'w.json');
  const signer = createMemberSigner({
    state: new StateFile(file),
    isOpen: () => open.now,
    claim,
    clock: {
      timeout: (ms) => {
        limits.push(ms);
        return new AbortController().signal;
      },
      sleep: async () => undefined,
    },
  });
  signer.load(key);
  return { signer, key, claims, open, file, limits };
};

test('signs the duty and its extension remotely, each within 1.5 s, and then claims', async () => {
  const { signer, key, claims, limits } = await setUp();
  const duty = vote({ extension: Buffer.from('e') });
  const outcome = await signer.sign(duty, 'c');
  if (!outcome.ok) throw new Error(outcome.reason);
  const { signature, extensionSignature } = outcome.signed;
  expect(verify(null, signBytes(duty, 'c'), toPublicKey(publicKey), signature)).toBe(true);
  expect(
    verify(
      null,
      extensionBytes(duty, 'c'),
      toPublicKey(publicKey),
      extensionSignature ?? new Uint8Array(),
    ),
  ).toBe(true);
  expect(key.asked).toEqual([signBytes(duty, 'c'), extensionBytes(duty, 'c')]);
  expect(claims.length).toBe(1);
  expect(limits).toEqual([1_500, 1_500, 400]);
});

test('requests no signature for a duty that it already signed or refuses', async () => {
  const { signer, key } = await setUp();
  await signer.sign(vote({ type: 1 }), 'c');
  expect((await signer.sign(vote({ type: 1 }), 'c')).ok).toBe(true);
  expect(key.asked.length).toBe(1);
  expect(await signer.sign(vote({ type: 1, blockId: block(2) }), 'c')).toMatchObject({
    ok: false,
    code: 2,
  });
  expect(await signer.sign(vote(), 'd')).toMatchObject({ ok: false, code: 3 });
  expect(key.asked.length).toBe(1);
});

describe('a failing key', () => {
  test('releases, saves and claims nothing, and is reported until the next signature', async () => {
    const { signer, key, claims, file } = await setUp();
    key.meanwhile = () => Promise.reject(failed);
    expect(await signer.sign(vote(), 'c')).toEqual({
      ok: false,
      code: 6,
      reason: wording(),
    });
    expect(signer.fault).toEqual({
      code: 'KeyServiceFailed',
      message: wording('TimeoutError'),
    });
    expect(claims).toEqual([]);
    expect(existsSync(file)).toBe(false);
    expect(signer.loaded).toBe(true);
    key.meanwhile = () => undefined;
    expect((await signer.sign(vote({ blockId: block(2) }), 'c')).ok).toBe(true);
    expect(signer.fault).toBe(null);
  });
  test('withholds the vote even if only the extension fails', async () => {
    const { signer, key, claims } = await setUp();
    key.meanwhile = () => (key.asked.length === 2 ? Promise.reject(new TypeError('x')) : undefined);
    expect(await signer.sign(vote(), 'c')).toMatchObject({ ok: false, code: 6 });
    expect(signer.fault).toEqual({
      code: 'KeyServiceFailed',
      message: wording('TypeError'),
    });
    expect(claims).toEqual([]);
  });
});

describe('while KMS is signing', () => {
  test.each<[string, (options: Awaited<ReturnType<typeof setUp>>) => void]>([
    ['the key was taken away', ({ signer }) => signer.unload()],
    ['the key was loaded again', ({ signer, key }) => (signer.unload(), signer.load(key))],
    ['the gate was closed', ({ open }) => (open.now = false)],
  ])('nothing is saved or claimed when %s', async (_, act) => {
    const fixture = await setUp();
    fixture.key.meanwhile = () => act(fixture);
    expect(await fixture.signer.sign(vote(), 'c')).toEqual({
      ok: false,
      code: 1,
      reason: wording(),
    });
    expect(fixture.claims).toEqual([]);
    expect(existsSync(fixture.file)).toBe(false);
  });
  test('no second duty starts', async () => {
    const fixture = await setUp();
    let release: () => void = () => undefined;
    fixture.key.meanwhile = () =>
      fixture.key.asked.length > 1 ? undefined : new Promise((resolve) => (release = resolve));
    const [first, second] = [
      fixture.signer.sign(vote({ type: 1 }), 'c'),
      fixture.signer.sign(vote({ type: 1, blockId: block(2) }), 'c'),
    ];
    await expect.poll(() => fixture.key.asked.length).toBe(1);
    release();
    expect([await first, await second]).toMatchObject([{ ok: true }, { ok: false, code: 2 }]);
    expect(fixture.key.asked.length).toBe(1);
  });
});
