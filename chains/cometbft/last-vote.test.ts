import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import type { Term } from '../../core/safety/ids.ts';
import type { Watermark } from '../../core/safety/watermark.ts';
import { systemClock } from '../../adapters/os/clock.ts';
import { block, dir, driverConfig, seed, useFolder, vote } from '../../test/support/privval.ts';
import { TermRecordFile } from '../term-record.ts';
import { StateFile } from '../watermark-file.ts';
import { CometbftDriver } from './driver.ts';
import type { Vote } from './privval/read.ts';
import type { SignOutcome } from './privval/signer.ts';

useFolder();

const below: Watermark = { kind: 'consensus', height: 4, round: 0, step: 3 };
const never = new AbortController().signal;

/** A guard's driver on a disk of its own, and its node's way to it. */
const nodeOf = (name: string) => {
  let sign: (duty: Vote) => SignOutcome = () => {
    throw new Error('no node yet');
  };
  const state = new StateFile(join(dir, name, 'watermark.json'));
  const driver = new CometbftDriver({
    config: driverConfig(),
    state,
    clock: systemClock,
    maySign: () => true,
    record: new TermRecordFile(join(dir, name)),
    dial: ({ signer }) => {
      sign = (duty) => signer.sign(duty, 'c') as SignOutcome;
      return { connected: true, run: async () => undefined };
    },
  });
  void driver.run(never);
  const open = async (
    term: number,
    floor: Watermark,
    handover: Buffer | null = null,
  ): Promise<void> => {
    driver.prepare(floor);
    await driver.activate({ key: Buffer.from(seed), floor, term: term as Term, handover });
  };
  return { driver, state, open, sign: (duty: Vote) => sign(duty) };
};

/** Amber signs one vote that nobody hears of, and gives up; birch begins at exactly that floor. */
const moved = async () => {
  const [amber, birch] = [nodeOf('amber'), nodeOf('birch')];
  await amber.open(1, below);
  const unheard = amber.sign(vote());
  if (!unheard.ok) throw new Error(unheard.reason);
  await amber.driver.demote();
  const [floor, handover] = [await amber.driver.watermark(), await amber.driver.handover()];
  if (floor === null || handover === null) throw new Error('amber knows its last vote');
  return { birch, floor, handover, unheard };
};

describe('the last vote of the holder before, which never left its machine', () => {
  test('is given again by the next holder, in the very same signature', async () => {
    const { birch, floor, handover, unheard } = await moved();
    expect(handover.term).toBe(1);
    await birch.open(2, floor, handover.bytes);
    expect(birch.sign(vote({ timestamp: { seconds: 1_700_000_050n, nanos: 1 } }))).toEqual(unheard);
  });
  test('is given in no other words', async () => {
    const { birch, floor, handover } = await moved();
    await birch.open(2, floor, handover.bytes);
    expect(birch.sign(vote({ blockId: block(7) }))).toMatchObject({ ok: false, code: 2 });
  });
  test('is not given where it is unknown, and where the floor is another', async () => {
    const { birch, floor, handover } = await moved();
    await birch.open(2, floor);
    expect(birch.sign(vote())).toMatchObject({ ok: false, code: 2 });
    const cedar = nodeOf('cedar');
    await cedar.open(2, { ...below, height: 9 }, handover.bytes);
    expect(cedar.sign(vote())).toMatchObject({ ok: false, code: 2 });
  });
  test('is given by nobody where this node has signed that duty in other words', async () => {
    const { floor, handover } = await moved();
    const dove = nodeOf('dove');
    await dove.open(1, below);
    expect(dove.sign(vote({ blockId: block(7) })).ok).toBe(true);
    await dove.open(2, floor, handover.bytes);
    expect(dove.sign(vote())).toMatchObject({ ok: false, code: 2 });
    expect(dove.sign(vote({ blockId: block(7) }))).toMatchObject({ ok: false, code: 2 });
  });
  test('is no reason to forget the same vote of this very node', async () => {
    const { floor, handover, unheard } = await moved();
    const dove = nodeOf('dove');
    await dove.open(1, below);
    expect(dove.sign(vote())).toEqual(unheard);
    await dove.open(2, floor, handover.bytes);
    expect(dove.sign(vote())).toEqual(unheard);
  });
  test.each(['', 'x', '{"kind":"slot","slot":5}\nnull\n'])(
    'a handover that says %j is none',
    async (text) => {
      const { birch, floor } = await moved();
      await birch.open(2, floor, Buffer.from(text));
      expect(birch.sign(vote())).toMatchObject({ ok: false, code: 2 });
      expect(birch.sign(vote({ height: 6n })).ok).toBe(true);
    },
  );
  test('is handed over by a guard that has started again since', async () => {
    const amber = nodeOf('amber');
    await amber.open(3, below);
    expect(amber.sign(vote()).ok).toBe(true);
    const again = nodeOf('amber');
    expect((await again.driver.handover())?.term).toBe(3);
  });
  test('a node that signed nothing hands nothing over', async () => {
    const { driver, open } = nodeOf('amber');
    expect(await driver.handover()).toBe(null);
    await open(1, below);
    expect(await driver.handover()).toBe(null);
  });
});

test('the driver opens for no key but that of its validator', async () => {
  const activation = { key: Buffer.alloc(32, 200), floor: below, handover: null };
  await expect(nodeOf('amber').driver.activate(activation)).rejects.toThrow('KeyInvalid');
});
