import { join } from 'node:path';
import { expect, test } from 'vitest';
import { durationMs } from '../../../core/safety/time.ts';
import type { Watermark } from '../../../core/safety/watermark.ts';
import { dir, driverConfig, seed, useFolder, vote } from '../../../test/support/chains/privval.ts';
import { VirtualClock } from '../../../test/support/virtual-clock.ts';
import { StateFile } from '../../shared/signer/watermark-file.ts';
import { CometbftDriver } from './driver.ts';
import type { ConnectionOptions } from './privval/connection.ts';
import { refusalCodes } from './privval/write.ts';

useFolder();

const watermarkAt = (height: number): Watermark => ({
  kind: 'consensus',
  height,
  round: 0,
  step: 3,
});

/** A standby whose node has requested a vote before each of these blocks. Height 20 is next. */
const standby = async (blocksMs = [600, 600, 600], maySign = true) => {
  const clock = new VirtualClock();
  const stop = new AbortController();
  const dialled = Promise.withResolvers<ConnectionOptions>();
  const driver = new CometbftDriver({
    config: driverConfig(),
    state: new StateFile(join(dir, 'watermark.json')),
    clock,
    maySign: () => maySign,
    dial: (options) => {
      dialled.resolve(options);
      return { connected: true, run: async () => undefined };
    },
  });
  await driver.run(stop.signal);
  const { beforeDuty, signer } = await dialled.promise;
  /** @returns how long the node waited, and the outcome. */
  const requestVote = async (height: number): Promise<[number, 'signed' | number]> => {
    const requestedMs = clock.monotonicMs();
    await clock.run(beforeDuty?.(height) ?? Promise.resolve());
    const outcome = await signer.sign(vote({ height: BigInt(height) }), 'c');
    return [clock.monotonicMs() - requestedMs, outcome.ok ? 'signed' : outcome.code];
  };
  const after = (ms: number, act: () => unknown): void => {
    void clock.sleep(durationMs(ms)).then(act);
  };
  const open = (floor: number) =>
    driver.activate({ key: Buffer.from(seed), floor: watermarkAt(floor) });
  for (const [index, blockMs] of blocksMs.entries()) {
    await requestVote(20 - blocksMs.length + index);
    await clock.run(clock.sleep(durationMs(blockMs)));
  }
  return { driver, ask: requestVote, after, open, stop };
};

test('the next holder signs a vote that its node requested before the key arrived', async () => {
  const { driver, ask: requestVote, after, open } = await standby();
  driver.expectKey(7);
  after(250, () => open(19));
  expect(await requestVote(20)).toEqual([250, 'signed']);
});

test('a delayed vote is refused if the previous holder may have signed it', async () => {
  const { driver, ask: requestVote, after, open } = await standby();
  driver.expectKey(7);
  after(250, () => open(20));
  expect(await requestVote(20)).toEqual([250, refusalCodes.watermark]);
});

test('a delayed vote is refused if the lease expired meanwhile', async () => {
  const { driver, ask: requestVote, after, open } = await standby(undefined, false);
  driver.expectKey(7);
  after(250, () => open(19));
  expect(await requestVote(20)).toEqual([250, refusalCodes.notHolder]);
});

test('a standby that expects no key refuses immediately', async () => {
  const { ask: requestVote } = await standby();
  expect(await requestVote(20)).toEqual([0, refusalCodes.notHolder]);
});

test('the holder signs immediately', async () => {
  const { driver, ask: requestVote, open } = await standby();
  driver.expectKey(7);
  await open(19);
  expect(await requestVote(20)).toEqual([0, 'signed']);
});

test.each([
  ['one block', [600, 600, 600], 600],
  ['a usual block, whatever one block took', [600, 30_000, 600, 20, 600], 600],
  ['a block as the chain makes them now', [2_000, 2_000, 2_000, 2_000, 400, 400, 400], 400],
  ['less than a node waits for its signer', [6_000, 6_000, 6_000], 3_000],
  ['no time where the pace of the chain is unknown', [], 0],
])('without the key, a vote waits for %s', async (_, blocksMs, waitedMs) => {
  const { driver, ask: requestVote } = await standby(blocksMs);
  driver.expectKey(7);
  expect(await requestVote(20)).toEqual([waitedMs, refusalCodes.notHolder]);
});

test('a long fence stalls the node once for each step of the move', async () => {
  const { driver, ask: requestVote } = await standby();
  const waits: number[] = [];
  for (const version of [7, 7, 7, 8, 8]) {
    driver.expectKey(version);
    waits.push((await requestVote(20))[0]);
  }
  expect(waits).toEqual([600, 0, 0, 600, 0]);
});

test('the wait ends when the lease names another node', async () => {
  const { driver, ask: requestVote, after } = await standby();
  driver.expectKey(7);
  after(100, () => {
    driver.expectKey(null);
  });
  expect(await requestVote(20)).toEqual([100, refusalCodes.notHolder]);
});

test('the wait ends when the guard stops', async () => {
  const { driver, ask: requestVote, after, stop } = await standby();
  driver.expectKey(7);
  after(100, () => {
    stop.abort();
  });
  expect(await requestVote(20)).toEqual([100, refusalCodes.notHolder]);
});
