import { expect, test, vi } from 'vitest';
import { monotonicMs } from '../../../core/safety/time.ts';
import { Horizon, type HorizonOptions } from './horizon.ts';

const horizonAt = (head: number | null, more: Partial<HorizonOptions> = {}) => {
  const node = { head, nowMs: 0 };
  const readHead = vi.fn(async () => node.head ?? Promise.reject(new Error('down')));
  const clock = {
    monotonicMs: () => monotonicMs(node.nowMs),
    timeout: () => new AbortController().signal,
  };
  const horizon = new Horizon({
    clock,
    slack: 5,
    minBlockMs: 100,
    passesWithoutBlocks: false,
    readHead,
    signed: () => 0,
    ...more,
  });
  const signs = (...heights: number[]) =>
    Promise.all(heights.map(async (at) => (await horizon.check(at)) === null));
  return { node, readHead, horizon, signs };
};

test('a duty near the head needs no query, and a node that has caught up is queried once', async () => {
  const { horizon, readHead, signs } = horizonAt(900);
  horizon.recordHead(100);
  expect([await signs(105), readHead.mock.calls.length]).toEqual([[true], 0]);
  expect([await signs(905, 906), readHead.mock.calls.length]).toEqual([[true, false], 1]);
});

test('without a response, the clock moves the horizon and signatures do not', async () => {
  let signed = 100;
  const { node, signs } = horizonAt(null, { signed: () => signed });
  expect(await signs(105)).toEqual([true]);
  signed = 105;
  expect(await signs(106)).toEqual([false]);
  node.nowMs = 1_000;
  expect(await signs(115, 116)).toEqual([true, false]);
});

test.each([true, false])(
  'while the head is stalled, slots advance and heights do not (%s)',
  async (passesWithoutBlocks) => {
    const { node, horizon, signs } = horizonAt(100, { passesWithoutBlocks });
    horizon.recordHead(100);
    node.nowMs = 10_000;
    horizon.recordHead(100);
    expect(await signs(200)).toEqual([passesWithoutBlocks]);
  },
);
