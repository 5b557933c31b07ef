import * as fc from 'fast-check';
import { sign, verify } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import type { ClaimOutcome, UnknownOutcome } from '../../../../core/safety/arbiter.ts';
import type { NodeId } from '../../../../core/safety/ids.ts';
import { toPrivateKey, toPublicKey } from '../../../../adapters/os/ed25519.ts';
import { amber, birch } from '../../../../test/support/core.ts';
import {
  block,
  createMemberSigner,
  dir,
  hex,
  nil,
  proposal,
  publicKey,
  seed,
  useFolder,
  vote,
} from '../../../../test/support/chains/privval.ts';
import { StateFile } from '../../../shared/signer/watermark-file.ts';
import { ArbiterHarness } from '../../../../test/support/chains/arbiter-harness.ts';
import { wording } from '../../../../test/support/message-matchers.ts';
import type { MemberSigner, MemberSignerOptions } from './member-signer.ts';
import type { Proposal, Vote } from './read.ts';
import type { SignOutcome } from './signer.ts';
import { extensionBytes, signBytes } from './write.ts';

useFolder();

const unknown: UnknownOutcome = { outcome: 'unknown', cause: new TypeError('no answer') };
const floor = { kind: 'consensus', height: 3, round: 2_147_483_647, step: 3 } as const;

const signerOn = (
  { claim }: Pick<ArbiterHarness, 'claim'>,
  options: Partial<MemberSignerOptions> = {},
) => {
  const signer = createMemberSigner({ claim, ...options });
  signer.load(Buffer.from(seed));
  return signer;
};
const later = { seconds: 1_700_000_009n, nanos: 1 };
const requireSigned = (outcome: SignOutcome) => {
  if (!outcome.ok) throw new Error(outcome.reason);
  return outcome.signed;
};
const refused = async (
  signer: MemberSigner,
  duty: Vote | Proposal,
  chainId = 'c',
): Promise<[number, string] | null> => {
  const outcome = await signer.sign(duty, chainId);
  return outcome.ok ? null : [outcome.code, outcome.reason];
};

describe('the released signature', () => {
  test('is the one that won: a proposal, votes, and a precommit with its extension', async () => {
    const signer = signerOn(await new ArbiterHarness().open(floor));
    for (const duty of [
      proposal(),
      vote({ type: 1 }),
      vote({ extension: Buffer.from('e') }),
      vote({ height: 6n, blockId: nil }),
    ]) {
      const signed = requireSigned(await signer.sign(duty, 'c'));
      expect(verify(null, signBytes(duty, 'c'), toPublicKey(publicKey), signed.signature)).toBe(
        true,
      );
      const extended = duty.kind === 'vote' && duty.type === 2 && duty.blockId !== nil;
      expect(signed.extensionSignature !== null).toBe(extended);
      if (extended) {
        expect(
          verify(
            null,
            extensionBytes(duty, 'c'),
            toPublicKey(publicKey),
            signed.extensionSignature ?? new Uint8Array(),
          ),
        ).toBe(true);
      }
    }
  });
  test('is the stored one with its timestamp, if another signer claimed the same message', async () => {
    const table = await new ArbiterHarness().open(floor);
    const first = requireSigned(await signerOn(table).sign(vote(), 'c'));
    const other = requireSigned(
      await signerOn(table, { node: birch }).sign(vote({ timestamp: later }), 'c'),
    );
    expect(hex(other.signature)).toBe(hex(first.signature));
    expect(other.timestamp).toEqual({ seconds: 1_700_000_000n, nanos: 5 });
    expect(table.item().get()?.version).toBe(2);
  });
  test('is withheld if another signer claimed another message or a later duty', async () => {
    const table = await new ArbiterHarness().open(floor);
    requireSigned(await signerOn(table).sign(vote(), 'c'));
    const other = signerOn(table, { node: birch });
    expect(await refused(other, vote({ blockId: block(2) }))).toEqual([
      2,
      wording('i-0a11ce0000000001'),
    ]);
    const third = signerOn(table, { node: 'mi-0ceda00000000003' as NodeId });
    expect((await refused(third, vote({ height: 4n })))?.[0]).toBe(2);
  });
  test('is withheld at the starting watermark, without an arbiter, and after it is closed', async () => {
    const table = await new ArbiterHarness().open(floor);
    expect(await refused(signerOn(table), vote({ height: 3n }))).toEqual([
      2,
      wording('2147483647'),
    ]);
    const signer = signerOn(table);
    requireSigned(await signer.sign(vote(), 'c'));
    expect(signer.fault).toBe(null);
    await table.close();
    expect(await refused(signer, vote())).toEqual([5, wording()]);
    expect(signer.fault).toEqual({
      code: 'ArbiterClosed',
      message: wording(),
    });
    table.item().set(undefined);
    expect(await refused(signer, vote({ height: 6n }))).toEqual([5, wording()]);
    expect(signer.fault).toEqual({
      code: 'ArbiterClosed',
      message: wording(),
    });
  });
  test.each<[string, (outcome: ClaimOutcome) => ClaimOutcome]>([
    [
      'a signature of something else',
      (outcome) =>
        outcome.outcome === 'won'
          ? { ...outcome, claimed: { ...outcome.claimed, signature: 'QQ==' } }
          : outcome,
    ],
    [
      'another time',
      (outcome) =>
        outcome.outcome === 'won'
          ? { ...outcome, claimed: { ...outcome.claimed, time: { seconds: '1', nanos: 0 } } }
          : outcome,
    ],
    [
      'no time',
      (outcome) =>
        outcome.outcome === 'won'
          ? { ...outcome, claimed: { ...outcome.claimed, time: null } }
          : outcome,
    ],
    [
      'a signature by another key',
      (outcome) => {
        const signature = sign(
          null,
          signBytes(vote(), 'c'),
          toPrivateKey(Buffer.alloc(32, 7)),
        ).toString('base64');
        return outcome.outcome === 'won'
          ? { ...outcome, claimed: { ...outcome.claimed, signature } }
          : outcome;
      },
    ],
  ])('is withheld if the arbiter returns %s', async (_, tamper) => {
    const table = await new ArbiterHarness().open(floor);
    table.tamper = tamper;
    expect((await refused(signerOn(table), vote()))?.[0]).toBe(5);
  });
});

describe('without a response from the arbiter', () => {
  test('it tries twice, refuses with a reason, and reports the fault', async () => {
    const table = await new ArbiterHarness().open(floor);
    table.tamper = () => unknown;
    const signals: number[] = [];
    const signer = signerOn(table, {
      clock: {
        timeout: (ms) => {
          signals.push(ms);
          return new AbortController().signal;
        },
        sleep: async () => undefined,
      },
    });
    expect(await refused(signer, vote())).toEqual([5, wording()]);
    expect(signals).toEqual([400, 400]);
    expect(signer.fault).toEqual({
      code: 'ArbiterSilent',
      message: wording('TypeError'),
    });
    table.tamper = (outcome) => outcome;
    requireSigned(await signer.sign(vote({ height: 6n }), 'c'));
    expect(signer.fault).toBe(null);
  });
  test('a lost response is recovered by repeating the claim with the same signature', async () => {
    const table = await new ArbiterHarness().open(floor);
    table.tamper = (outcome, index) => (index === 0 ? unknown : outcome);
    const signed = requireSigned(await signerOn(table).sign(vote(), 'c'));
    expect(table.asked.length).toBe(2);
    expect(table.asked[1]).toEqual(table.asked[0]);
    expect(Buffer.from(signed.signature).toString('base64')).toBe(
      table.asked[0]?.claimed.signature,
    );
  });
  test('a duty requested again with another timestamp is claimed with the first signature', async () => {
    const table = await new ArbiterHarness().open(floor);
    table.tamper = (outcome, index) => (index < 2 ? unknown : outcome);
    const signer = signerOn(table);
    expect((await refused(signer, vote()))?.[0]).toBe(5);
    const signed = requireSigned(await signer.sign(vote({ timestamp: later }), 'c'));
    expect(signed.timestamp).toEqual({ seconds: 1_700_000_000n, nanos: 5 });
    expect(new Set(table.asked.map((claim) => JSON.stringify(claim))).size).toBe(1);
  });
  test('the first signature survives a restart', async () => {
    const table = await new ArbiterHarness().open(floor);
    table.tamper = () => unknown;
    expect((await refused(signerOn(table), vote()))?.[0]).toBe(5);
    table.tamper = (outcome) => outcome;
    const signed = requireSigned(await signerOn(table).sign(vote({ timestamp: later }), 'c'));
    expect(signed.timestamp).toEqual({ seconds: 1_700_000_000n, nanos: 5 });
  });
  test('another message for that duty is refused without a claim', async () => {
    const table = await new ArbiterHarness().open(floor);
    table.tamper = () => unknown;
    const signer = signerOn(table);
    await signer.sign(vote(), 'c');
    expect(await refused(signer, vote({ blockId: block(2) }))).toEqual([2, wording()]);
    expect((await refused(signer, vote({ height: 4n })))?.[0]).toBe(2);
    expect(table.asked.length).toBe(2);
  });
});

describe('requests that never reach the arbiter', () => {
  test.each<[string, Vote, string, () => boolean, [number, string]]>([
    ['closed', vote(), 'c', () => false, [1, wording()]],
    ['another chain', vote(), 'd', () => true, [3, wording()]],
    ['no such type', vote({ type: 7 }), 'c', () => true, [3, wording()]],
  ])('%s', async (_, duty, chainId, isOpen, expected) => {
    const table = await new ArbiterHarness().open(floor);
    expect(await refused(signerOn(table, { isOpen }), duty, chainId)).toEqual(expected);
    expect(table.asked).toEqual([]);
  });
  test('it signs nothing without its key, and rejects a key of another length', async () => {
    const table = await new ArbiterHarness().open(floor);
    const signer = signerOn(table);
    expect(signer.loaded).toBe(true);
    signer.unload();
    expect(signer.loaded).toBe(false);
    expect((await refused(signer, vote()))?.[0]).toBe(1);
    expect(() => {
      signer.load(Buffer.alloc(31));
    }).toThrow(wording('31', '32'));
  });
});

describe('during a claim', () => {
  test.each<[string, (signer: MemberSigner, open: { now: boolean }) => void]>([
    ['the key was taken away', (signer) => signer.unload()],
    [
      'the key was unloaded and loaded again',
      (signer) => (signer.unload(), signer.load(Buffer.from(seed))),
    ],
    ['the gate was closed', (_, open) => (open.now = false)],
  ])('nothing is released when %s', async (_, meanwhile) => {
    const table = await new ArbiterHarness().open(floor);
    const open = { now: true };
    const signer = signerOn(table, { isOpen: () => open.now });
    table.tamper = (outcome) => {
      meanwhile(signer, open);
      return outcome;
    };
    expect(await refused(signer, vote())).toEqual([1, wording()]);
    expect(signer.watermark()).toEqual({ kind: 'consensus', height: 5, round: 0, step: 3 });
  });
  test('the next duty waits', async () => {
    const table = await new ArbiterHarness().open(floor);
    let release: () => void = () => undefined;
    table.tamper = (outcome, index) =>
      index > 0 ? outcome : new Promise((resolve) => (release = () => resolve(outcome)));
    const signer = signerOn(table);
    const order: string[] = [];
    const first = signer.sign(vote({ type: 1 }), 'c').then(() => order.push('prevote'));
    const second = signer.sign(vote(), 'c').then(() => order.push('precommit'));
    await expect.poll(() => table.asked.length).toBe(1);
    release();
    await Promise.all([first, second, signer.idle()]);
    expect(order).toEqual(['prevote', 'precommit']);
    expect(table.asked.map(({ duty }) => duty.kind === 'consensus' && duty.step)).toEqual([2, 3]);
  });
  test('the signature is on disk before the claim, and a disk failure stops the signer', async () => {
    const table = await new ArbiterHarness().open(floor);
    const file = join(dir, 'w.json');
    const state = new StateFile(file);
    table.tamper = (outcome) => {
      expect(readFileSync(file, 'utf8')).toContain(table.asked[0]?.claimed.signature);
      return outcome;
    };
    const signer = signerOn(table, { state });
    requireSigned(await signer.sign(vote(), 'c'));
    state.save = () => {
      throw new Error('ENOSPC');
    };
    expect(await refused(signer, vote({ height: 6n }))).toEqual([4, wording()]);
    expect(table.asked.length).toBe(1);
    expect(signer.loaded).toBe(false);
  });
});

let runs = 0;
test('three signers release one signature per duty, under any requests, lost responses and restarts', async () => {
  const nodes = [amber, birch, 'mi-0ceda00000000003' as NodeId];
  const step = fc.record({
    node: fc.integer({ min: 0, max: 2 }),
    height: fc.bigInt({ min: 3n, max: 6n }),
    type: fc.constantFrom(1, 2),
    fill: fc.constantFrom(1, 2),
    seconds: fc.bigInt({ min: 1n, max: 9n }),
    lost: fc.constantFrom(0, 0, 0, 1, 2),
    restart: fc.boolean(),
  });
  await fc.assert(
    fc.asyncProperty(fc.array(step, { maxLength: 30 }), async (steps) => {
      const table = await new ArbiterHarness().open(floor);
      const folder = join(dir, String((runs += 1)));
      const on = (node: NodeId) =>
        signerOn(table, { node, state: new StateFile(join(folder, `${node}.json`)) });
      const signers = nodes.map(on);
      const left = new Map<string, string>();
      for (const { node, height, type, fill, seconds, lost, restart } of steps) {
        if (restart) signers[node] = on(nodes[node] as NodeId);
        const before = table.asked.length;
        table.tamper = (outcome, index) => (index - before < lost ? unknown : outcome);
        const outcome = await signers[node]?.sign(
          vote({ height, type, blockId: block(fill), timestamp: { seconds, nanos: 0 } }),
          'c',
        );
        if (!outcome?.ok) continue;
        const duty = `${height}/${type}`;
        expect(left.get(duty) ?? hex(outcome.signed.signature)).toBe(hex(outcome.signed.signature));
        left.set(duty, hex(outcome.signed.signature));
      }
    }),
    { numRuns: 60 },
  );
});
