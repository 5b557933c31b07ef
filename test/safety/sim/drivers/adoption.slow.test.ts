import { describe, expect, test } from 'vitest';
import { advance } from '../unattended.ts';
import type { ClientMachine } from './client-machine.ts';
import type { Deployment } from './deployment.ts';
import { driverNames, models, type DriverName } from './models.ts';
import type { Plan } from './plan.ts';
import { settle, withDeployment } from './simulate.ts';

/** The holder's guard restarts while AWS fails, with each driver whose client has the key. */

const names = driverNames.filter((name) => name !== 'cometbft' && name !== 'ethereum-signer');

type Story = (holder: ClientMachine, deployment: Deployment) => Promise<void>;

/** Each story must end well, and without a duty that was signed twice. */
const play = (name: DriverName, story: Story, changes: Partial<Plan> = {}): Promise<void> => {
  const plan: Plan = {
    model: models[name],
    seed: 1,
    setup: 'unanswered',
    policy: 'hold',
    hosting: 'unswitched',
    attester: 'absent',
    pace: { loadMs: 100, replayMs: 0, stopMs: 100, adminMs: 10 },
    steps: [],
    ...changes,
  };
  return withDeployment(plan, async (deployment) => {
    const { world, network } = deployment;
    deployment.boot();
    expect(await settle(deployment)).toBe(true);
    deployment.missedMs = deployment.holder.process.starts = 0;
    await story(deployment.holder, deployment);
    await settle(deployment);
    expect(world.violations).toEqual([]);
    expect([deployment.findProblem(), network.countConflicts()]).toEqual([null, 0]);
  });
};

const cutOff = async (deployment: Deployment, lengthMs: number): Promise<void> => {
  deployment.world.injectFault(deployment.holder.id, 'cutAws', lengthMs);
  await advance(deployment.world, 6_000);
};

describe.each(names)('%s', (name) => {
  test('misses nothing while its guard restarts and crashes during an outage', () =>
    play(name, async (holder, deployment) => {
      await cutOff(deployment, 65_000);
      for (const end of ['restartGuard', 'killGuard', 'restartGuard'] as const) {
        const { guard } = holder;
        holder[end]();
        await advance(deployment.world, 18_000);
        expect([null, guard].includes(holder.guard)).toBe(false);
      }
      await settle(deployment);
      expect([deployment.missedMs, holder.process.starts]).toEqual([0, 0]);
    }));

  test('misses nothing while its guard restarts on a slow disk', () =>
    play(
      name,
      async (holder, deployment) => {
        for (let round = 0; round < 12; round++) {
          holder.restartGuard();
          await advance(deployment.world, 8_000);
        }
        expect([deployment.missedMs, holder.process.starts]).toEqual([0, 0]);
      },
      { switches: { maxSyncMs: 1_500 } },
    ));

  test('can be restarted in a later outage, although KMS failed at the adoption', () =>
    play(name, async (holder, deployment) => {
      const { world } = deployment;
      world.takeAway('kms', 15_000, 'errors');
      holder.restartGuard();
      await advance(world, 40_000);
      await cutOff(deployment, 3_600_000);
      deployment.startByHand(holder, 'restart');
      await advance(world, 5_000);
      await settle(deployment);
      expect([holder.process.starts > 0, holder.canSign()]).toEqual([true, true]);
    }));

  test.each(['crash', 'restart'])('stays without the key after a %s, until AWS is back', (end) =>
    play(name, async (holder, deployment) => {
      await cutOff(deployment, 70_000);
      holder.restartGuard();
      await advance(deployment.world, 20_000);
      expect(holder.canSign()).toBe(true);
      if (end === 'crash') holder.process.end('crash', 1);
      else deployment.startByHand(holder, 'restart');
      await advance(deployment.world, 40_000);
      expect(holder.canSign()).toBe(false);
    }),
  );
});

test.each(['near', 'solana'] as const)('%s is adopted in the run after its one restart', (name) =>
  play(name, async (holder, deployment) => {
    await cutOff(deployment, 200_000);
    holder.process.end('crash', 1);
    await advance(deployment.world, 90_000);
    holder.killGuard();
    await advance(deployment.world, 40_000);
    expect([holder.process.starts, holder.canSign()]).toEqual([1, true]);
  }),
);

// With distinct keys only the stash can move the duties.
describe.each(names.filter((name) => !models[name].hasDistinctKeys))('%s', (name) => {
  test.each([
    ['absent', 60_000],
    ['careless', 480_000],
  ] as const)('is replaced after an adoption, with the attester "%s"', (attester, outageMs) =>
    play(
      name,
      async (holder, deployment) => {
        await cutOff(deployment, outageMs);
        holder.killGuard();
        await advance(deployment.world, 15_000);
        expect(holder.canSign()).toBe(true);
        deployment.world.startByOperator('failover', 0);
        await settle(deployment);
        expect(deployment.holder.name).not.toBe(holder.name);
      },
      { setup: 'approve', attester },
    ),
  );
});
