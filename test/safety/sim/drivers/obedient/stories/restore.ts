import { advance } from '../../../unattended.ts';
import { restartGuard, stopGuard } from '../machine-steps.ts';
import type { ObedientOperator } from '../operator.ts';
import { complete } from './persist.ts';
import type { Story } from './story.ts';

/**
 * docs/runbooks/TableUnsafe.md#restore-the-table.
 * @param afterBackup what the backup lacks.
 */
export const restoreTable = async (
  operator: ObedientOperator,
  afterBackup: () => Promise<unknown>,
): Promise<void> => {
  const { deployment } = operator;
  const { world } = deployment;
  const { random, table } = world;
  const backup = table.copy();
  const backupMs = deployment.nowMs;
  await afterBackup();
  await operator.planStop(async () => {
    const listRunning = () => deployment.listed.filter(({ up }) => up);
    // Otherwise somebody has restored it already, and the operator begins with the restarts.
    if (random.chance(0.7)) listRunning().forEach(stopGuard);
    await advance(world, random.between(5_000, 120_000));
    world.log('The table is restored from a copy.');
    table.restore(backup, backupMs);
    await advance(world, random.between(0, 60_000));
    listRunning().forEach(restartGuard);
    await advance(world, random.between(5_000, 60_000));
    await complete(operator, 'baton adopt-table validators.yaml');
  });
};

export const restore: Story = {
  id: 'restore',
  fits: () => true,
  run: (operator) =>
    restoreTable(operator, () => {
      const { deployment } = operator;
      const { world } = deployment;
      if (deployment.hasLease && world.random.chance(0.5)) deployment.requestMove();
      return advance(world, world.random.between(0, 300_000));
    }),
};
