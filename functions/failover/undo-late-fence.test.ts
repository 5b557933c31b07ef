import { expect, test } from 'vitest';
import { durationMs } from '../../core/safety/time.ts';
import { amber, makeLease, makeReport, t, v } from '../../test/support/core.ts';
import { FakeWorld, never } from '../../test/support/deps.ts';
import { undoLateFence } from './undo-late-fence.ts';

/** Watch has no verdict, and the holder's last report says that it signs. One sequence per sweep. */
test.each([
  ['dies before it has opened its term', 1, [1, 1], true],
  ['dies just after it has opened its term', 3, [1, 1, 1, 1], true],
  ['dies within the time that a command may run', 3, [1, 2, 2, 2], true],
  ['keeps reporting', 3, [1, 2, 3, 4], false],
  ['is stopped when no command can be the cause', 3, [1, 2, 3, 3, 3], false],
])('the units of a reinstated holder whose guard %s', async (_, term, sequences, areStarted) => {
  const world = new FakeWorld();
  const { clock, config } = world;
  world.lease = makeLease({ term: t(3), releasedTerm: t(3) });
  await world.records.orders.addCommand({ validator: v, node: amber }, { term: t(2), dueMs: 0 });
  const deps = world.deps();
  let hasSent = false;
  deps.rejoinCommand.sendOnce = async () => {
    hasSent = true;
    return 'c-1';
  };
  const attempt = { config, node: amber, remainingMs: () => 1_000 };
  for (const sequence of sequences) {
    const report = makeReport({ sequence, signing: true, armedTerm: t(term) });
    const records = { ...deps.records, readReport: async () => report };
    await clock.run(undoLateFence({ ...deps, records }, attempt, never));
    await clock.run(clock.sleep(durationMs(60_000)));
  }
  expect(hasSent).toBe(areStarted);
});
