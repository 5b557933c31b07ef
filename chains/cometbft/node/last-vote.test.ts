import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import type { Watermark } from '../../../core/safety/watermark.ts';
import {
  block,
  createDialledDriver,
  dir,
  useFolder,
  vote,
} from '../../../test/support/chains/privval.ts';
import { TermRecordFile } from '../../shared/node/term-record.ts';
import { StateFile } from '../../shared/signer/watermark-file.ts';

useFolder();

const below: Watermark = { kind: 'consensus', height: 4, round: 0, step: 3 };

/** A driver with its own disk, and its node's connection to it. */
const createNode = (name: string) => {
  const state = new StateFile(join(dir, name, 'watermark.json'));
  return { state, ...createDialledDriver({ state, record: new TermRecordFile(join(dir, name)) }) };
};

/**
 * Amber signs one vote that is never sent, and relinquishes. Birch starts at exactly that
 * watermark.
 */
const handOver = async () => {
  const [amber, birch] = [createNode('amber'), createNode('birch')];
  await amber.open(1, below);
  const unsent = amber.sign(vote());
  if (!unsent.ok) throw new Error(unsent.reason);
  await amber.driver.demote();
  const [floor, handover] = [await amber.driver.watermark(), await amber.driver.handover()];
  if (floor === null || handover === null) throw new Error('amber knows its last vote');
  return { birch, floor, handover, unheard: unsent };
};

describe('the previous holder’s last vote, which never left its machine', () => {
  test('is repeated by the next holder with the identical signature', async () => {
    const { birch, floor, handover, unheard: unsent } = await handOver();
    expect(handover.term).toBe(1);
    await birch.open(2, floor, handover.bytes);
    expect(birch.sign(vote({ timestamp: { seconds: 1_700_000_050n, nanos: 1 } }))).toEqual(unsent);
  });
  test('is not signed with different content', async () => {
    const { birch, floor, handover } = await handOver();
    await birch.open(2, floor, handover.bytes);
    expect(birch.sign(vote({ blockId: block(7) }))).toMatchObject({ ok: false, code: 2 });
  });
  test('is not repeated without a handover, or with another starting watermark', async () => {
    const { birch, floor, handover } = await handOver();
    await birch.open(2, floor);
    expect(birch.sign(vote())).toMatchObject({ ok: false, code: 2 });
    const cedar = createNode('cedar');
    await cedar.open(2, { ...below, height: 9 }, handover.bytes);
    expect(cedar.sign(vote())).toMatchObject({ ok: false, code: 2 });
  });
  test('is not repeated if this node signed that duty with different content', async () => {
    const { floor, handover } = await handOver();
    const dove = createNode('dove');
    await dove.open(1, below);
    expect(dove.sign(vote({ blockId: block(7) })).ok).toBe(true);
    await dove.open(2, floor, handover.bytes);
    expect(dove.sign(vote())).toMatchObject({ ok: false, code: 2 });
    expect(dove.sign(vote({ blockId: block(7) }))).toMatchObject({ ok: false, code: 2 });
  });
  test('does not erase this node’s own record of the same vote', async () => {
    const { floor, handover, unheard: unsent } = await handOver();
    const dove = createNode('dove');
    await dove.open(1, below);
    expect(dove.sign(vote())).toEqual(unsent);
    await dove.open(2, floor, handover.bytes);
    expect(dove.sign(vote())).toEqual(unsent);
  });
  test.each(['', 'x', '{"kind":"slot","slot":5}\nnull\n'])(
    'a handover of %j is ignored',
    async (text) => {
      const { birch, floor } = await handOver();
      await birch.open(2, floor, Buffer.from(text));
      expect(birch.sign(vote())).toMatchObject({ ok: false, code: 2 });
      expect(birch.sign(vote({ height: 6n })).ok).toBe(true);
    },
  );
  test('is handed over even after a restart of the guard', async () => {
    const amber = createNode('amber');
    await amber.open(3, below);
    expect(amber.sign(vote()).ok).toBe(true);
    const again = createNode('amber');
    expect((await again.driver.handover())?.term).toBe(3);
  });
  test('a node that signed nothing hands nothing over', async () => {
    const { driver, open } = createNode('amber');
    expect(await driver.handover()).toBe(null);
    await open(1, below);
    expect(await driver.handover()).toBe(null);
  });
});

test('the driver activates only with its own validator’s key', async () => {
  const activation = { key: Buffer.alloc(32, 200), floor: below, handover: null };
  await expect(createNode('amber').driver.activate(activation)).rejects.toThrow('KeyInvalid');
});
