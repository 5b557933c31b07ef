import { sign } from 'node:crypto';
import { join } from 'node:path';
import { beforeEach, describe, expect, test } from 'vitest';
import type { Arbiter } from '../../../../core/safety/arbiter.ts';
import type { NodeId } from '../../../../core/safety/ids.ts';
import { toPrivateKey } from '../../../../adapters/os/ed25519.ts';
import { amber, birch, v } from '../../../../test/support/core.ts';
import type { MemberKey } from '../../../interface/node/member-driver.ts';
import { StateFile } from '../../../shared/signer/watermark-file.ts';
import { ArbiterHarness } from '../../../../test/support/chains/arbiter-harness.ts';
import {
  createMemberSigner,
  dir,
  seed,
  useFolder,
} from '../../../../test/support/chains/privval.ts';
import { wording } from '../../../../test/support/message-matchers.ts';
import type { MemberSigner } from './member-signer.ts';
import type { Vote } from './read.ts';

/** A signer that lost the last race waits briefly, and adopts what the others have claimed. */

useFolder();

const vote = (height: bigint, hash = 7, type: 1 | 2 = 1): Vote => ({
  kind: 'vote',
  type,
  height,
  round: 0,
  blockId: {
    hash: new Uint8Array(32).fill(hash),
    parts: { total: 1, hash: new Uint8Array(32).fill(1) },
  },
  timestamp: { seconds: 1_700_000_000n + height, nanos: hash },
  address: new Uint8Array(20),
  index: 0,
  extension: new Uint8Array(),
});

let arbiter: ArbiterHarness;
let counts = { claims: 0, looks: 0, signs: 0 };
let readFails = false;
beforeEach(async () => {
  arbiter = await new ArbiterHarness().open({ kind: 'consensus', height: 1, round: 0, step: 3 });
  counts = { claims: 0, looks: 0, signs: 0 };
  readFails = false;
});
const claim: ArbiterHarness['claim'] = (claim) => {
  counts.claims += 1;
  return arbiter.claim(claim);
};
const readArbiter = async (): Promise<Arbiter | undefined> => {
  counts.looks += 1;
  if (readFails) throw new Error('no answer');
  return arbiter.store.read(v);
};

let signerCount = 0;
const signerOn = (node: NodeId, key?: MemberKey) => {
  const file = join(dir, `${(signerCount += 1)}.json`);
  const load = (): MemberSigner => {
    const signer = createMemberSigner({ node, state: new StateFile(file), claim, readArbiter });
    signer.load(key ?? Buffer.from(seed));
    return signer;
  };
  return { signer: load(), again: load };
};
const signVote = async (signer: MemberSigner, duty: Vote): Promise<string> => {
  const outcome = await signer.sign(duty, 'c');
  return outcome.ok ? Buffer.from(outcome.signed.signature).toString('hex') : outcome.reason;
};
const lastClaimed = (): string =>
  Buffer.from(arbiter.item().get()?.claimed?.signature ?? '', 'base64').toString('hex');

/** birch loses the first race. */
const loseFirstRace = async (key?: MemberKey) => {
  const [first, second] = [signerOn(amber), signerOn(birch, key)];
  await signVote(first.signer, vote(5n));
  await signVote(second.signer, vote(5n));
  return { first: first.signer, second: second.signer, again: second.again };
};

describe('a follower', () => {
  test('adopts the claimed signature with one read and no write', async () => {
    const { first, second } = await loseFirstRace();
    expect(counts).toMatchObject({ claims: 2, looks: 0 });
    for (const height of [6n, 7n, 8n]) {
      const led = await signVote(first, vote(height));
      expect(await signVote(second, vote(height))).toBe(led);
    }
    expect(counts).toMatchObject({ claims: 5, looks: 3 });
  });
  test('saves it as its own, so it signs nothing else for that duty even after a restore of the arbiter', async () => {
    const { first, second, again } = await loseFirstRace();
    const restore = arbiter.backup();
    await signVote(first, vote(6n));
    await signVote(second, vote(6n));
    restore();
    expect(await signVote(again(), vote(6n, 8))).toEqual(wording());
  });
  test('does not use its key', async () => {
    const key = {
      sign: async (message: Uint8Array): Promise<Buffer> => {
        counts.signs += 1;
        return sign(null, message, toPrivateKey(seed));
      },
    };
    const { first, second } = await loseFirstRace(key);
    expect(counts.signs).toBe(1);
    await signVote(first, vote(6n));
    expect(await signVote(second, vote(6n))).toBe(lastClaimed());
    expect(counts).toEqual({ claims: 3, looks: 1, signs: 1 });
  });
  test('claims an unclaimed duty, and leads from then on', async () => {
    const { first, second } = await loseFirstRace();
    expect(await signVote(second, vote(6n))).toBe(lastClaimed());
    expect(counts).toMatchObject({ claims: 3, looks: 2 });
    await signVote(second, vote(7n));
    expect(counts).toMatchObject({ claims: 4, looks: 2 });
    // The previous leader finds out through its next claim.
    await signVote(first, vote(7n));
    expect(counts).toMatchObject({ claims: 5, looks: 2 });
    await signVote(second, vote(8n));
    await signVote(first, vote(8n));
    expect(counts).toMatchObject({ claims: 6, looks: 3 });
  });
  test('is refused by a read just as by a claim, and signs nothing', async () => {
    const { first, second } = await loseFirstRace();
    await signVote(first, vote(6n));
    expect(await signVote(second, vote(6n, 9))).toEqual(wording('i-0a11ce0000000001'));
    expect(counts).toMatchObject({ claims: 3, looks: 1 });
    // Its disk now blocks that height, so nothing can be repeated for it.
    expect(second.watermark()).toMatchObject({ height: 6 });
  });
  test('claims if the read fails', async () => {
    const { first, second } = await loseFirstRace();
    readFails = true;
    await signVote(first, vote(6n));
    expect(await signVote(second, vote(6n))).toBe(lastClaimed());
    expect(counts).toMatchObject({ claims: 4, looks: 2 });
  });
  test('reports a closed arbiter', async () => {
    const { second } = await loseFirstRace();
    await arbiter.close();
    expect(await signVote(second, vote(6n))).toEqual(wording());
    expect(second.fault).toEqual({
      code: 'ArbiterClosed',
      message: wording(),
    });
  });
  test('releases no signature that does not match the message', async () => {
    const { first, second } = await loseFirstRace();
    await signVote(first, vote(6n));
    const item = arbiter.item().get();
    if (item?.claimed) {
      const signature = Buffer.alloc(64, 1).toString('base64');
      arbiter.item().set({ ...item, claimed: { ...item.claimed, signature } });
    }
    expect(await signVote(second, vote(6n))).toEqual(wording());
    expect(second.watermark()).toMatchObject({ height: 5 });
  });
});
