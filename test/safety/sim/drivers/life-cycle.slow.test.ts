import { describe, expect, test } from 'vitest';
import { getChain } from '../../../../chains/registries/chains.ts';
import { downtimeLabel, formatDowntime } from '../../../../core/view/downtime.ts';
import { advance } from '../unattended.ts';
import type { Pace } from './client-process.ts';
import type { Deployment } from './deployment.ts';
import { firstStart } from './events.ts';
import {
  lifeSteps,
  powerLoss,
  recover,
  runLifeStep,
  start,
  switchover,
  waitUntil,
  type LifeStep,
  type StepOutcome,
} from './life-cycle.ts';
import { driverNames, models, type DriverName } from './models.ts';
import { planEvent } from './plan.ts';
import { withDeployment } from './simulate.ts';

/** Every figure that the operator gets after a step is within two duties of the chain's. */
const checkDowntime = ({ model }: Deployment, step: LifeStep, outcome: StepOutcome) => {
  const { missedMs, downtimesMs, notices } = outcome;
  const toleranceMs = 2 * (model.keyDutyMs ?? model.dutyMs);
  for (const downMs of downtimesMs.filter((figure) => figure !== null)) {
    expect(Math.abs(downMs - missedMs), step.title).toBeLessThanOrEqual(toleranceMs);
  }
  const allowed: string[] = [];
  for (let offMs = -toleranceMs; offMs <= toleranceMs; offMs += 100) {
    allowed.push(formatDowntime(missedMs + offMs));
  }
  const stated = notices.filter(({ message }) => message.includes(`${downtimeLabel}:`));
  const wrong = stated.filter(({ message }) => !allowed.some((text) => message.includes(text)));
  expect(wrong, `${step.title}: ${missedMs} ms`).toEqual([]);
  return stated.length;
};

const checkStep = (deployment: Deployment, step: LifeStep, outcome: StepOutcome) => {
  const { key, endings, notices } = outcome;
  const holder = deployment.lastSigner?.id;
  expect(outcome, step.title).toMatchObject({
    ...{ problem: null, violations: [], conflicts: 0, openPages: [] },
    status: { validators: [{ lease: { phase: 'HELD', holder } }] },
  });
  if (step.key !== 'either') expect(key, step.title).toBe(step.key);
  const moves = key === 'moves' ? ['Done'] : [];
  // Baton pages for the stash's part, and refuses every move until that is done.
  if (deployment.model.hasDistinctKeys && step !== start) {
    expect(
      endings.filter((name) => name === 'Done'),
      step.title,
    ).toEqual(moves);
    return;
  }
  expect(endings, step.title).toEqual(moves);
  const kinds = notices.map(({ attributes }) => attributes['kind']);
  if (step.isFault)
    expect(
      kinds.filter((kind) => kind === 'ended'),
      step.title,
    ).toHaveLength(moves.length);
  else expect(kinds, step.title).toEqual(key === 'moves' ? ['waiting', 'answered', 'ended'] : []);
};

const live = (name: DriverName, steps: readonly LifeStep[], pace: Partial<Pace> = {}) => {
  const plan = planEvent(models[name], firstStart, { seed: 1, setup: 'approve' });
  // The downtime compares the clocks of different functions, which Lambda keeps in step.
  const changes = { pace: { ...plan.pace, ...pace }, switches: { drift: 0, maxSkewMs: 10 } };
  return withDeployment({ ...plan, ...changes }, async (deployment) => {
    let downtimes = 0;
    for (const step of steps) {
      const outcome = await runLifeStep(deployment, step);
      checkStep(deployment, step, outcome);
      downtimes += checkDowntime(deployment, step, outcome);
    }
    return { downtimes };
  });
};

test.each(driverNames)('the life of %s', async (name) => {
  const { downtimes } = await live(name, lifeSteps);
  expect(downtimes > 0).toBe(!getChain({ id: name, chain: models[name] }).countsWork);
});

test('a daemon may need longer for its start than the deadline of Verify', () =>
  live('systemd', [start, switchover], { loadMs: 250_000 }));

describe('proxies that cannot reach a healthy lnd', () => {
  const breakProxies = (names: string[], meanwhile?: LifeStep): LifeStep => ({
    title: `${names.join()} broken`,
    key: meanwhile?.key ?? 'stays',
    isFault: names.length > 1,
    run: async (deployment) => {
      const { world, network } = deployment;
      for (const name of names) network.brokenProxies?.add(name);
      await advance(world, 100_000);
      expect(world.topic.listOpenPages()).toHaveLength(names.length - 1);
      world.beforeState('Verify', () => network.brokenProxies?.delete('west'));
      await meanwhile?.run(deployment);
      network.brokenProxies?.clear();
    },
  });

  test('start no failover, and page only if all are broken', () =>
    live('lightning', [start, breakProxies(['east']), breakProxies(['east', 'west'])]));

  test('do not hide a later loss of its machine', () =>
    live('lightning', [start, breakProxies(['east', 'west'], powerLoss)]));
});

describe('a planned restart of neard', () => {
  const restart = (fault?: (deployment: Deployment) => Promise<unknown>): LifeStep => ({
    title: 'the restart',
    key: fault ? 'moves' : 'stays',
    isFault: fault !== undefined,
    run: async (deployment) => {
      const { holder, network, world } = deployment;
      network.planRestart?.(holder.name);
      await waitUntil(deployment, () => holder.process.stage === 'loading');
      await advance(world, 30_000);
      expect(holder.process.stage).toBe('loading');
      await fault?.(deployment);
      await recover(deployment);
    },
  });

  test('starts no failover, and sends no message', () => live('near', [start, restart()]));

  test.each<[string, (deployment: Deployment) => Promise<unknown>]>([
    ['a crash', async ({ holder }) => holder.process.end('crash', 1)],
    ['a loss of power', (deployment) => powerLoss.run(deployment)],
  ])('does not excuse %s', (_, fault) => live('near', [start, restart(fault)]));
});
