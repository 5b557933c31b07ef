import { expect, test } from 'vitest';
import { amber, attempt, birch, v } from '../../test/support/core.ts';
import {
  applyClaim,
  applyClose,
  applyOpen,
  arbiter,
  buildClaim,
  isAbove,
  resolveRefusedOpen,
  precheckClaim,
  resolveRefusedClaim,
  type Arbiter,
  type DutyClaim,
} from './arbiter.ts';
import type { Watermark } from './watermark.ts';

const at = (height: number, round = 0, step = 3): Watermark => ({
  kind: 'consensus',
  height,
  round,
  step,
});
const [item, two] = ['a'.repeat(64), 'b'.repeat(64)];
const opened: Arbiter = {
  validator: v,
  phase: 'open',
  watermark: at(10),
  claimed: null,
  version: 1,
  attempt: attempt('open'),
};
const claim = (duty: Watermark, content = item, node = amber): DutyClaim =>
  buildClaim({
    validator: v,
    node,
    duty,
    claimed: {
      content,
      signature: node === amber ? 'QQ==' : 'Qg==',
      time: { seconds: '7', nanos: 8 },
    },
  });
const stored = {
  content: item,
  signature: 'c3RvcmVk',
  time: { seconds: '5', nanos: 6 },
  signer: birch,
};
const held: Arbiter = {
  validator: v,
  phase: 'open',
  watermark: at(11),
  claimed: stored,
  version: 2,
  attempt: attempt('x'),
};
const closed: Arbiter = { ...held, phase: 'closed', version: 3, attempt: attempt('close') };

test('a duty above the watermark wins and becomes the watermark', () => {
  const claimed = {
    content: item,
    signature: 'QQ==',
    time: { seconds: '7', nanos: 8 },
    signer: 'i-0a11ce0000000001',
  };
  expect(applyClaim(opened, claim(at(11)))).toEqual({
    outcome: 'won',
    claimed,
    item: {
      validator: 'hub-1',
      phase: 'open',
      watermark: at(11),
      claimed,
      version: 2,
      attempt: `i-0a11ce0000000001/${item}`,
    },
  });
});
test.each([at(11, 0, 1), at(10, 1, 0), at(10, 1, 3)])(
  'a later step or round wins too: %j',
  (duty) => {
    expect(applyClaim(opened, claim(duty)).outcome).toBe('won');
  },
);
test.each([at(10), at(10, 0, 2), at(9, 5, 3)])(
  'a duty at or below the starting watermark is refused: %j',
  (duty) => {
    expect(applyClaim(opened, claim(duty))).toEqual({ outcome: 'refused', found: opened });
  },
);
test('without an arbiter nothing is signed', () => {
  expect(applyClaim(undefined, claim(at(11)))).toEqual({ outcome: 'refused', found: undefined });
});
test('the same message returns the stored signature and its timestamp, to any node', () => {
  expect(applyClaim(held, claim(at(11), item, amber))).toEqual({
    outcome: 'repeat',
    claimed: stored,
  });
  expect(applyClaim(held, claim(at(11), item, birch))).toEqual({
    outcome: 'repeat',
    claimed: stored,
  });
});
test('another message for the same duty is refused', () => {
  expect(applyClaim(held, claim(at(11), two, birch))).toEqual({ outcome: 'refused', found: held });
});
test('the same content for an older or a later duty is refused', () => {
  expect(resolveRefusedClaim(held, claim(at(10)))).toEqual({ outcome: 'refused', found: held });
  expect(resolveRefusedClaim(held, claim(at(12)))).toEqual({ outcome: 'refused', found: held });
});
test('heights and slots are never compared', () => {
  expect(applyClaim(opened, claim({ kind: 'slot', slot: 20 }))).toEqual({
    outcome: 'refused',
    found: opened,
  });
  expect(applyClaim(held, claim({ kind: 'slot', slot: 11 }))).toEqual({
    outcome: 'refused',
    found: held,
  });
});
test('precheckClaim returns what a claim would, unless the claim could win', () => {
  const sought = (duty: Watermark, content = item) => ({
    validator: v,
    duty,
    claimed: { content },
  });
  expect(precheckClaim(opened, sought(at(11)))).toBeNull();
  expect(precheckClaim(held, sought(at(12)))).toBeNull();
  expect(precheckClaim(held, sought(at(11)))).toEqual({ outcome: 'repeat', claimed: stored });
  expect(precheckClaim(held, sought(at(11), two))).toEqual({ outcome: 'refused', found: held });
  expect(precheckClaim(held, sought(at(10)))).toEqual({ outcome: 'refused', found: held });
  expect(precheckClaim(closed, sought(at(12)))).toEqual({ outcome: 'refused', found: closed });
  expect(precheckClaim(closed, sought(at(11)))).toEqual({ outcome: 'refused', found: closed });
  expect(precheckClaim(undefined, sought(at(11)))).toEqual({
    outcome: 'refused',
    found: undefined,
  });
  expect(precheckClaim(held, sought({ kind: 'slot', slot: 99 }))).toEqual({
    outcome: 'refused',
    found: held,
  });
});
test('an arbiter is opened once, with its starting watermark', () => {
  const opening = { validator: v, startingWatermark: at(10), attempt: attempt('open') };
  expect(applyOpen(undefined, opening)).toStrictEqual({
    outcome: 'done',
    item: opened,
    earlier: false,
  });
  expect(applyOpen(opened, opening)).toEqual({ outcome: 'done', item: opened, earlier: true });
  expect(resolveRefusedOpen(undefined, opening)).toEqual({ outcome: 'refused', found: undefined });
  expect(applyOpen(held, opening)).toEqual({ outcome: 'refused', found: held });
  expect(applyOpen(closed, opening)).toEqual({ outcome: 'refused', found: closed });
});
test('an arbiter is closed once, and keeps the last duty', () => {
  const closing = { validator: v, attempt: attempt('close') };
  expect(applyClose(held, closing)).toEqual({ outcome: 'done', item: closed, earlier: false });
  expect(applyClose(closed, { validator: v, attempt: attempt('again') })).toEqual({
    outcome: 'done',
    item: closed,
    earlier: true,
  });
  expect(applyClose(undefined, closing)).toEqual({ outcome: 'refused', found: undefined });
});
test.each([at(11), at(12), at(99)])(
  'a closed arbiter returns no signature, not even the stored one: %j',
  (duty) => {
    expect(applyClaim(closed, claim(duty))).toEqual({ outcome: 'refused', found: closed });
  },
);
test('retries of a claim share an attempt id, and claims of two nodes do not', () => {
  expect(claim(at(11)).attempt).toBe(`i-0a11ce0000000001/${item}`);
  expect(claim(at(11), two, birch).attempt).toBe(`i-0b0b000000000002/${two}`);
});
test('an item with an incomplete claim is invalid', () => {
  const withClaim = (overrides: object) =>
    arbiter.safeParse({ ...held, claimed: { ...stored, ...overrides } }).success;
  expect(withClaim({})).toBe(true);
  expect(withClaim({ time: null })).toBe(true);
  expect(arbiter.safeParse(opened).success).toBe(true);
  for (const content of ['a', `${item}a`, `x${item}`, item.toUpperCase()]) {
    expect(withClaim({ content })).toBe(false);
  }
  for (const signature of ['', 'no base64', 'QQ==\n']) expect(withClaim({ signature })).toBe(false);
  expect(withClaim({ signature: 'A'.repeat(1_000) })).toBe(true);
  expect(withClaim({ signature: 'A'.repeat(1_004) })).toBe(false);
  expect(withClaim({ signer: 'amber' })).toBe(false);
  expect(withClaim({ other: 1 })).toBe(false);
  const { signature: _, ...without } = stored;
  expect(arbiter.safeParse({ ...held, claimed: without }).success).toBe(false);
  expect(arbiter.safeParse({ ...held, version: 0 }).success).toBe(false);
  expect(arbiter.safeParse({ ...held, phase: 'shut' }).success).toBe(false);
  expect(arbiter.safeParse({ ...held, other: 1 }).success).toBe(false);
});
test.each([
  ['5', 0, true],
  ['-9223372036854775808', 999_999_999, true],
  ['9223372036854775807', 0, true],
  ['9223372036854775808', 0, false],
  ['12345678901234567890', 0, false],
  ['5s', 0, false],
  ['s5', 0, false],
  ['', 0, false],
  ['5', 0.5, false],
  ['5', 2_147_483_648, false],
])("a message's timestamp must fit its encoding: %s s, %d ns", (seconds, nanos, good) => {
  expect(
    arbiter.safeParse({ ...held, claimed: { ...stored, time: { seconds, nanos } } }).success,
  ).toBe(good);
  expect(
    arbiter.safeParse({ ...held, claimed: { ...stored, time: { seconds, nanos, other: 1 } } })
      .success,
  ).toBe(false);
});

test('an attestation needs a higher target and a source that is not lower', () => {
  const vote = (source: number, target: number): Watermark => ({
    kind: 'eip3076',
    slot: 0,
    source,
    target,
  });
  const table = [
    [vote(4, 7), true],
    [vote(5, 6), true],
    [vote(3, 5), false],
    [vote(4, 5), false],
    [vote(5, 5), false],
    [vote(3, 6), false],
    [vote(5, 4), false],
    [{ kind: 'slot', slot: 9 }, false],
  ] as const;
  for (const [duty, expected] of table) {
    expect(isAbove(duty, vote(4, 5)), JSON.stringify(duty)).toBe(expected);
  }
  expect(isAbove(vote(4, 7), { kind: 'slot', slot: 1 })).toBe(false);
  expect(
    isAbove(
      { kind: 'eip3076', slot: 1, source: 4, target: 7 },
      { kind: 'eip3076', slot: 2, source: 4, target: 5 },
    ),
  ).toBe(false);
  const held = { ...opened, watermark: vote(4, 5), claimed: stored };
  expect(applyClaim(held, claim(vote(4, 5)))).toEqual({ outcome: 'repeat', claimed: stored });
  expect(applyClaim(held, claim(vote(4, 5), two))).toEqual({ outcome: 'refused', found: held });
  expect(applyClaim(held, claim(vote(3, 5)))).toEqual({ outcome: 'refused', found: held });
  expect(applyClaim(held, claim(vote(4, 6)))).toMatchObject({
    outcome: 'won',
    item: { watermark: vote(4, 6), version: 2 },
  });
});
test('an item keeps its lane', () => {
  expect(
    applyOpen(undefined, {
      validator: v,
      lane: 'ablock',
      startingWatermark: at(10),
      attempt: attempt('open'),
    }),
  ).toMatchObject({
    item: { lane: 'ablock' },
  });
  expect(
    buildClaim({
      validator: v,
      lane: 'avote',
      node: amber,
      duty: at(11),
      claimed: { content: item, signature: 'QQ==', time: null },
    }).lane,
  ).toBe('avote');
  expect(arbiter.safeParse({ ...opened, lane: 'a#b' }).success).toBe(false);
});
