import { expect, test } from 'vitest';
import { monotonicMs } from '../../../core/safety/time.ts';
import { tempDirForTest } from '../../../test/support/temp-dir.ts';
import { LastStop } from './last-stop.ts';

test.each([
  ['at once', 0, 100],
  ['within a block', 1_000, 101],
  ['after a slow stop', 30_000, 105],
  ['long after its head last moved', 200_000, null],
])('a client that loses its key %s leaves the next guard an upper limit', (_, afterMs, head) => {
  let nowMs = 0;
  const clock = { monotonicMs: () => monotonicMs(nowMs) };
  const options = { clock, minBlockMs: 6_000, stateDir: tempDirForTest('last-stop-') };
  const first = new LastStop(options);
  first.onHead(100);
  nowMs += afterMs;
  for (const stale of [100, 90]) first.onHead(stale);
  first.record();

  const second = new LastStop(options);
  expect(second.head).toBe(head);
  second.clear();
  expect(new LastStop(options).head).toBeNull();
});
