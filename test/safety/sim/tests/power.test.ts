import { unmarshall } from '@aws-sdk/util-dynamodb';
import { describe, expect, test } from 'vitest';
import { itemKeys } from '../../../../adapters/aws/stores/items.ts';
import type { ValidatorConfig } from '../../../../core/config/config.ts';
import type { ApprovalRecord } from '../../../../core/safety/approval.ts';
import { amber, birch } from '../../../support/core.ts';
import { Neighbour } from '../neighbour.ts';
import { advance, approveAfterMs, runUnattended, startUnattended } from '../unattended.ts';
import type { World } from '../world.ts';

/** When Baton cuts a machine's power, and when it restores it. Nobody repairs anything. */

const wasCut = (world: World): boolean =>
  world.lines.some((line) => line.includes('EC2 begins to stop amber'));

const listRequests = (world: World): ApprovalRecord[] =>
  [...world.table.items]
    .filter(([pk]) => pk.startsWith('approval#'))
    .map(([, item]) => unmarshall(item) as ApprovalRecord);

const stopGuard = (world: World): void => {
  world.machine(amber).guardMasked = true;
  world.machine(amber).killGuard();
};

const withPolicy =
  (policy: Partial<ValidatorConfig['policy']>) =>
  (config: ValidatorConfig): ValidatorConfig => ({
    ...config,
    policy: { ...config.policy, ...policy },
  });
const withoutSsm = withPolicy({ evidence: ['relinquished', 'powered-off'] });

describe('the power goes last', () => {
  test('SSM fences a machine whose guard has stopped', async () => {
    const { world, isSigning } = await runUnattended({ mode: 'auto', begin: stopGuard }, 45_000);
    expect([world.lease().evidence?.kind, wasCut(world), isSigning]).toEqual([
      'stopped',
      false,
      true,
    ]);
  });

  test('a guard that waits for its predecessor gets the time to relinquish', async () => {
    const configure = withPolicy({
      evidence: ['relinquished', 'powered-off'],
      onControlPlaneLoss: 'stop',
    });
    const world = await startUnattended({ mode: 'auto', configure });
    world.machine(amber).identity = null;
    world.injectFault(amber, 'reboot', 0);
    await advance(world, 60_000, () => world.lease().holder === birch);
    world.scheduler.end();
    expect([world.lease().evidence?.kind, wasCut(world)]).toEqual(['relinquished', false]);
  });

  test('a lost machine is cut in the first poll of the fence', async () => {
    const world = await startUnattended({ mode: 'auto' });
    world.injectFault(amber, 'crash', 0);
    await advance(world, 60_000, () => world.lease().phase === 'FENCING');
    await advance(world, 500);
    world.scheduler.end();
    expect(wasCut(world)).toBe(true);
  });

  test.each([
    ['switchover', false, amber],
    ['failover', true, birch],
  ] as const)('a %s from a holder that signs without AWS', async (kind, isCut, holder) => {
    const { world, isSigning, downtimeMs } = await runUnattended(
      {
        mode: 'auto',
        begin: (world) => {
          world.startByOperator(kind, 0);
          world.beforeState('TakeTerm', () => world.injectFault(amber, 'cutAws', 1e9));
        },
      },
      240_000,
    );
    expect([wasCut(world), isSigning]).toEqual([isCut, true]);
    expect(world.lease()).toMatchObject({ holder, phase: 'HELD' });
    expect(downtimeMs > 0).toBe(isCut);
  });
});

describe('a machine on which another validator signs', () => {
  test('is cut only after an approval that names that validator', async () => {
    const world = await startUnattended({ mode: 'auto', configure: withoutSsm });
    const neighbour = new Neighbour(world, amber);
    stopGuard(world);
    await advance(world, approveAfterMs);
    expect([wasCut(world), neighbour.downtimeMs]).toEqual([false, 0]);
    expect(listRequests(world)).toMatchObject([
      {
        state: 'pending',
        neighbours: ['hub-2'],
        sentence: expect.stringContaining('hub-2') as string,
      },
    ]);
    await advance(world, 90_000, () => world.lease().holder === birch);
    world.scheduler.end();
    expect(world.lease()).toMatchObject({ holder: birch, evidence: { kind: 'powered-off' } });
    expect(world.lines.join('\n')).not.toContain('is refused');
  });

  test('stays on after a denial, and nobody is asked again', async () => {
    const world = await startUnattended({ mode: 'auto', configure: withoutSsm });
    Object.assign(world.scenario, { answerers: ['denier'], approveAfterMs: 0 });
    void new Neighbour(world, amber);
    stopGuard(world);
    await advance(world, 300_000);
    world.scheduler.end();
    expect(world.states.executions.size).toBeGreaterThan(1);
    expect([wasCut(world), listRequests(world)]).toMatchObject([false, [{ state: 'denied' }]]);
  });

  test('is cut without an answer once that validator has moved away', async () => {
    const world = await startUnattended({ mode: 'auto', configure: withoutSsm });
    const neighbour = new Neighbour(world, amber);
    stopGuard(world);
    await advance(world, 90_000, () => listRequests(world).length > 0);
    neighbour.moveTo(birch);
    await advance(world, 40_000, () => world.lease().holder === birch);
    world.scheduler.end();
    expect([world.lease().holder, neighbour.downtimeMs]).toEqual([birch, 0]);
  });

  test.each([
    ['named it', true],
    ['was made before it moved there', false],
  ])('needs no second approval only if the approved plan %s', async (_, isNamed) => {
    const world = await startUnattended({ mode: 'approve', configure: withoutSsm });
    const neighbour = new Neighbour(world, isNamed ? amber : birch);
    stopGuard(world);
    await advance(world, 60_000, () => listRequests(world).length > 0);
    expect(listRequests(world)[0]?.sentence.includes('hub-2')).toBe(isNamed);
    neighbour.moveTo(amber);
    await advance(world, approveAfterMs + 40_000, () => wasCut(world));
    world.scheduler.end();
    expect([wasCut(world), listRequests(world).length]).toEqual([isNamed, isNamed ? 1 : 2]);
  });

  test('is cut without a person when it is lost', async () => {
    const begin = (world: World): void => {
      void new Neighbour(world, amber);
      world.injectFault(amber, 'crash', 0);
    };
    const { world, isSigning } = await runUnattended({ mode: 'auto', begin }, 60_000);
    expect([world.lease().holder, isSigning, listRequests(world)]).toEqual([birch, true, []]);
  });
});

describe('a machine that Baton switched off', () => {
  const loseHolder = (world: World): void => world.injectFault(amber, 'crash', 0);
  const isStandby = (world: World): boolean =>
    world.table.items.get(itemKeys.quarantine('hub-1', amber))?.['ended'] !== undefined;

  test('is powered on, and becomes the standby', async () => {
    const world = await startUnattended({ mode: 'auto' });
    loseHolder(world);
    await advance(world, 240_000, () => isStandby(world));
    world.scheduler.end();
    expect([world.lease().holder, world.machine(amber).up, isStandby(world)]).toEqual([
      birch,
      true,
      true,
    ]);
    expect(world.checker.violations).toEqual([]);
  });

  test('signs again if the standby is lost too', async () => {
    const world = await startUnattended({ mode: 'auto' });
    loseHolder(world);
    world.beforeState('Fence', () => world.injectFault(birch, 'crash', 0));
    await advance(world, 30_000);
    await advance(world, 600_000, () => world.signatures.isSigning(world.scheduler.nowMs));
    world.scheduler.end();
    expect([wasCut(world), world.lease().holder]).toEqual([true, amber]);
    expect(world.signatures.isSigning(world.scheduler.nowMs)).toBe(true);
    expect(world.checker.violations).toEqual([]);
  });

  test('differs from one that an operator stopped, which stays off', async () => {
    const begin = (world: World): void => world.machine(amber).pullPlug();
    const { world } = await runUnattended({ mode: 'auto', begin }, 150_000);
    expect([world.lease().holder, world.machine(amber).power]).toEqual([birch, 'stopped']);
  });
});
