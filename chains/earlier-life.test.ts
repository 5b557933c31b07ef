import { expect, test } from 'vitest';
import { t } from '../test/support/core.ts';
import { RestartWatermark } from './node.ts';

/** Where a daemon begins that signed in this term before its guard ended. */

const floor = { kind: 'slot', slot: 7 } as const;

test('in a term that begins: at the floor of the lease, and nobody is asked for the head', async () => {
  const head = async (): Promise<number> => Promise.reject(new Error('asked'));
  expect(await new RestartWatermark(10).resolve({ floor, term: t(2), again: false }, head)).toBe(7);
  await expect(
    new RestartWatermark(10).resolve(
      { floor: { kind: 'eip3076', slot: 1, source: 0, target: 1 } },
      head,
    ),
  ).rejects.toThrow('no height');
});

test('again in a term: above the head, which is found once for all tries, and never below the floor', async () => {
  const life = new RestartWatermark(10);
  expect(await life.resolve({ floor, term: t(2), again: true }, async () => 100)).toBe(110);
  expect(await life.resolve({ floor, term: t(2), again: true }, async () => 500)).toBe(110);
  expect(
    await life.resolve(
      { floor: { kind: 'slot', slot: 300 }, term: t(2), again: true },
      async () => 500,
    ),
  ).toBe(300);
  expect(await life.resolve({ floor, term: t(3), again: true }, async () => 500)).toBe(510);
});
