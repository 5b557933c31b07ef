import { expect, test } from 'vitest';
import { durationMs } from '../../../core/safety/time.ts';
import { consensusState } from '../../../test/support/chains/cometbft-round.ts';
import { VirtualClock } from '../../../test/support/virtual-clock.ts';
import { UnappliedBlock } from './unapplied-block.ts';

const never = new AbortController().signal;

/** Checks once a second. Each step is the stored height and the consensus height, if it responds. */
const run = async (steps: readonly (readonly [number, number | null])[]) => {
  const clock = new VirtualClock();
  let consensus: number | null = null;
  let requests = 0;
  const detector = new UnappliedBlock({
    clock,
    rpc: 'http://127.0.0.1:26657',
    fetchJson: async () => {
      requests += 1;
      if (consensus === null) throw new Error('no answer');
      return consensusState({ height: consensus, step: 8, prevotes: [] });
    },
  });
  let reported = '';
  for (const [height, shown] of steps) {
    consensus = shown;
    reported += (await detector.check(height, never)) === null ? '.' : 'x';
    await clock.run(clock.sleep(durationMs(1_000)));
  }
  return { reported, requests };
};
const repeat = (count: number, step: readonly [number, number | null]) =>
  Array.from({ length: count }, () => step);

test('reports a block that is not applied after 3 s, until the node has applied it', async () => {
  const { reported } = await run([[14, 15], ...repeat(4, [15, 15]), [15, null], [15, 16]]);
  expect(reported).toBe('....xx.');
});
test('checks at once after the guard has started', async () => {
  expect((await run([[15, 15]])).reported).toBe('x');
});
test('checks once per height on a chain that merely waits', async () => {
  expect(await run([[14, 15], ...repeat(9, [15, 16])])).toEqual({
    reported: '.'.repeat(10),
    requests: 2,
  });
});
test('does not blame a node that is busy applying a slow block', async () => {
  expect((await run(repeat(5, [15, null]))).reported).toBe('.....');
});
