import { expect, test, vi } from 'vitest';
import { unreadLaunch, type ClientLaunch } from '../../chains/interface/node/launch.ts';
import { toPlainLaunch } from '../../test/support/guard/plain-launch.ts';
import { SharedLaunch } from './shared-launch.ts';

const createShared = () => {
  const unit = { runId: 'first', launch: toPlainLaunch('client') };
  const read = vi.fn(async (): Promise<ClientLaunch> => ({ ...unit.launch, runId: unit.runId }));
  return { unit, read, shared: new SharedLaunch({ read, readRunId: async () => unit.runId }) };
};

test('other checks cost one reading for each start of the unit', async () => {
  const { unit, read, shared } = createShared();
  await shared.read();
  await shared.readRecent();
  expect(read).toHaveBeenCalledTimes(1);
  unit.runId = 'second';
  await Promise.all([shared.readRecent(), shared.readRecent()]);
  expect((await shared.readRecent()).runId).toBe('second');
  expect(read).toHaveBeenCalledTimes(2);
});

test.each([
  ['first', 1],
  ['second', 0],
])(
  'a runtime that hangs in the %s run leaves a gap, and %i known clients',
  async (runId, count) => {
    const { unit, shared } = createShared();
    await shared.read();
    Object.assign(unit, { runId, launch: { ...unreadLaunch, isUnanswered: true } });
    await shared.read();
    const { next, gaps } = await shared.readRecent();
    expect([next.length, gaps.length]).toEqual([count, 1]);
  },
);
