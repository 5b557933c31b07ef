import { expect, test } from 'vitest';
import { t } from '../../test/support/core.ts';
import { wording } from '../../test/support/message-matchers.ts';
import { RestartWatermark } from '../shared/node/node.ts';

/** Where a daemon starts if it signed in this term before its guard restarted. */

const floor = { kind: 'slot', slot: 7 } as const;

test('a new term starts at the lease’s watermark, without reading the head', async () => {
  const head = async (): Promise<number> => Promise.reject(new Error('asked'));
  expect(
    await new RestartWatermark(10).resolve({ floor, term: t(2), isResumed: false }, head),
  ).toBe(7);
  await expect(
    new RestartWatermark(10).resolve(
      { floor: { kind: 'eip3076', slot: 1, source: 0, target: 1 } },
      head,
    ),
  ).rejects.toThrow(wording());
});

test('a resumed term starts above the head, which is read once, and never below the lease’s watermark', async () => {
  const life = new RestartWatermark(10);
  expect(await life.resolve({ floor, term: t(2), isResumed: true }, async () => 100)).toBe(110);
  expect(await life.resolve({ floor, term: t(2), isResumed: true }, async () => 500)).toBe(110);
  expect(
    await life.resolve(
      { floor: { kind: 'slot', slot: 300 }, term: t(2), isResumed: true },
      async () => 500,
    ),
  ).toBe(300);
  expect(await life.resolve({ floor, term: t(3), isResumed: true }, async () => 500)).toBe(510);
});
