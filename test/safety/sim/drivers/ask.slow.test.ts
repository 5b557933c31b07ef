import { describe, expect, test } from 'vitest';
import { advance } from '../unattended.ts';
import type { Deployment } from './deployment.ts';
import { driverNames, models, type DriverName } from './models.ts';
import { isAccepted } from './obedient/set-ups.ts';
import type { Plan } from './plan.ts';
import { settle, withDeployment } from './simulate.ts';

/** Policy `ask`, with the real peers of each guard, on every driver that allows it. */

const setUp = { setup: 'approve', policy: 'ask', hosting: 'ec2' } as const;
const names = driverNames.filter((name) => isAccepted(models[name], setUp));
const outageMs = 120_000;

const play = (
  name: DriverName,
  changes: Partial<Plan>,
  story: (deployment: Deployment) => Promise<void>,
): Promise<void> => {
  const pace = { loadMs: 100, replayMs: 0, stopMs: 100, adminMs: 10 };
  const common = { model: models[name], seed: 1, attester: 'absent', pace, steps: [] } as const;
  return withDeployment({ ...setUp, ...common, ...changes }, async (deployment) => {
    deployment.boot();
    expect(await settle(deployment)).toBe(true);
    await story(deployment);
    expect([deployment.world.violations, deployment.network.countConflicts()]).toEqual([[], 0]);
  });
};

/** @returns the time of the duties that are missed while the holder cannot reach AWS. */
const measureOutage = async (deployment: Deployment): Promise<number> => {
  const before = deployment.missedMs;
  deployment.world.injectFault(deployment.holder.id, 'cutAws', outageMs);
  await advance(deployment.world, outageMs);
  return deployment.missedMs - before;
};

test('the guard is the signer on two drivers', () => {
  expect(names).toEqual(['cometbft', 'ethereum-signer']);
});

describe.each(names)('%s', (name) => {
  test.each([2, 3] as const)('signs through an outage with %i nodes', (nodes) =>
    play(name, { nodes }, async (deployment) => {
      expect(await measureOutage(deployment)).toBe(0);
    }),
  );

  test('stops in an outage if it cannot reach one standby', () =>
    play(name, { nodes: 3, setup: 'unanswered' }, async (deployment) => {
      deployment.peerLink.cut('cedar', Infinity);
      expect(await measureOutage(deployment)).toBeGreaterThan(outageMs / 2);
    }));
});
