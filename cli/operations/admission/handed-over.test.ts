import { expect, test } from 'vitest';
import { birch, makeReport } from '../../../test/support/core.ts';
import { FakeWorld } from '../../../test/support/deps.ts';
import { requireRemovable } from './handed-over.ts';

test('a standby with the active session keys can be removed only if it is gone', async () => {
  const world = new FakeWorld();
  world.reports.set(birch, makeReport({ node: birch, signing: false, distress: 'KeysActive: x' }));
  const remove = (isGone: boolean): Promise<void> =>
    world.clock.run(requireRemovable(world.deps(), world.config, { isGone }));
  await expect(remove(false)).rejects.toMatchObject({ code: 'StillInUse' });
  await expect(remove(true)).resolves.toBeUndefined();
});
