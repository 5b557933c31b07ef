import { setImmediate } from 'node:timers/promises';
import { expect, test } from 'vitest';
import { monotonicMs } from '../../core/safety/time.ts';
import { ContainerRuns } from './container-runs.ts';

/** The pid of each container that the runtime lists. Null if the runtime is down, with its containers. */
type Listing = Readonly<Record<string, number>> | null;

test.each<[string, Listing[], number, boolean]>([
  ['has not appeared yet', [{}, {}], 0, false],
  ['is stopped', [{ a: 1 }, { a: 0 }], 0, true],
  ['is removed', [{ a: 1 }, {}], 0, true],
  ['is restarted', [{ a: 1 }, { a: 2 }], 1, false],
  ['is created again', [{ a: 1 }, {}, { b: 2 }], 1, false],
  ['ends with its runtime', [{ a: 1 }, null], 0, true],
  ['returns with its runtime', [{ a: 1 }, null, { a: 2 }], 1, false],
  ['follows an init container', [{ init: 1 }, { init: 0, a: 2 }], 0, false],
  ['outlives a sidecar', [{ a: 1, sidecar: 2 }, { a: 1 }], 0, false],
])('a container that %s', async (_, listings, restarts, hasEnded) => {
  let listing: Listing = {};
  let nowMs = 0;
  const runs = new ContainerRuns({
    clock: { monotonicMs: () => monotonicMs(nowMs) },
    hasProcess: (pid) => Object.values(listing ?? {}).includes(pid),
    list: async () =>
      listing &&
      Object.entries(listing).map(([id, pid]) => {
        return { id, pid, status: pid > 0 ? 'running' : 'exited', restarts: false };
      }),
  });
  for (listing of listings) {
    nowMs += 1_000;
    runs.follow('first', true);
    await setImmediate();
  }
  expect(runs.follow('first', true)).toMatchObject({ restarts, hasEnded });
  expect(runs.follow('second', true)).toMatchObject({ restarts: 0, hasEnded: false });
});
