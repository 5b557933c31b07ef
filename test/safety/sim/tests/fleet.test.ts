import { describe, expect, it } from 'vitest';
import { amber, birch } from '../../../support/core.ts';
import { listHolders, requireFleetRecovery, startFleet } from '../fleet.ts';
import { robin } from '../operators.ts';
import { advance } from '../unattended.ts';

describe('validators on shared machines', () => {
  it('moves one validator and leaves its neighbours signing', async () => {
    const world = await startFleet({ validators: 3 });
    const fromMs = world.scheduler.nowMs;
    world.startByOperator('switchover', 0, robin, world.validator('hub-2').id);
    await advance(world, 30_000);
    expect(listHolders(world)).toEqual(['amber', 'birch', 'amber']);
    expect(world.validator('hub-3').signatures.getDowntimeMs(fromMs, fromMs + 30_000)).toBe(0);
    expect(world.violations).toEqual([]);
  });

  it('stops every guard with the machine, and fails each validator over', async () => {
    const world = await startFleet({ validators: 3, mode: 'auto' });
    world.injectFault(amber, 'crash', 0);
    expect(world.nodes.filter((node) => node.canSign())).toEqual([]);
    await advance(world, 10_000);
    const results = await requireFleetRecovery(world);
    expect(results.map(({ result }) => result)).toEqual(['recovered', 'recovered', 'recovered']);
    expect(listHolders(world)).toEqual(['birch', 'birch', 'birch']);
    expect(world.violations).toEqual([]);
  });

  it('checks the invariants of every validator', async () => {
    const world = await startFleet({ validators: 3 });
    for (const node of world.validator('hub-3').machines.values()) {
      if (node.id === birch && node.guard) node.guard.maySign = () => true;
      node.canSign = () => true;
    }
    await advance(world, 100);
    expect(world.violations).toEqual(['[hub-3] amber and birch could sign at the same instant']);
  });
});
