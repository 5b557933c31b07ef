import { describe, expect, it } from 'vitest';
import { amber } from '../../../support/core.ts';
import { listHolders, startFleet, type FleetNode } from '../fleet.ts';
import { robin } from '../operators.ts';
import { advance } from '../unattended.ts';

const lastPlace: FleetNode = { name: 'birch', priority: 1, capacity: 1 };

describe('capacity', () => {
  it.each(['auto', 'approve'] as const)(
    'gives the last place to one of three simultaneous switchovers in mode %s, and the others go on to their next candidate',
    async (mode) => {
      const nodes = (): FleetNode[] => ['amber', lastPlace, 'cedar'];
      const world = await startFleet({ validators: 3, mode, nodes });
      for (const { id } of world.validators) world.startByOperator('switchover', 0, robin, id);
      await advance(world, 40_000);
      expect(listHolders(world).toSorted()).toEqual(['birch', 'cedar', 'cedar']);
      expect(world.violations).toEqual([]);
    },
  );

  it('holds when the validators of a lost machine have only one spare', async () => {
    const nodes = (): FleetNode[] => ['amber', { name: 'birch', capacity: 2 }];
    const world = await startFleet({ validators: 3, mode: 'auto', nodes });
    world.injectFault(amber, 'crash', 0);
    await advance(world, 60_000);
    expect(listHolders(world).toSorted()).toEqual(['amber', 'birch', 'birch']);
    expect(world.violations).toEqual([]);
  });
});
