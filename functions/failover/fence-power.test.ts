import { expect, test, vi } from 'vitest';
import type { Ec2InstanceState } from '../../core/safety/power-proof.ts';
import { makeConfig, fencing, run, t } from '../../test/support/core.ts';
import { FakeWorld } from '../../test/support/deps.ts';
import { call, fenceInput } from '../../test/support/failover.ts';
import { wording } from '../../test/support/message-matchers.ts';
import { respondToStop } from '../../test/support/power/ec2.ts';
import { fence } from './fence.ts';

/** How a whole Fence pass treats a machine that is reported as powered off. */

const input = { ...fenceInput, pass: 4, waitedMs: 20_000 };

const createWorld = (): FakeWorld => {
  const world = new FakeWorld();
  world.lease = fencing();
  world.config = makeConfig({
    policy: { approvers: ['role/approver'], evidence: ['powered-off'] },
  });
  return world;
};
const stopped: Ec2InstanceState = { state: 'stopped', hibernates: false, reason: '', spot: false };

test.each<[string, Partial<Ec2InstanceState>, string]>([
  ['a view of EC2 that its answer to the order contradicts', {}, 'stopping'],
  ['a machine that may have kept its memory', { hibernates: true }, 'stopped'],
])('%s releases nothing', async (_, shown, answer) => {
  const world = createWorld();
  const deps = world.deps();
  deps.power.off = async () => respondToStop(answer);
  deps.power.describe = async () => ({ ...stopped, ...shown });
  expect(await call(world, fence, input, deps)).toMatchObject({
    state: 'pending',
  });
  expect(world.lease?.phase).toBe('FENCING');
});

test('a machine configured to hibernate is not stopped, because that would cost signatures and prove nothing', async () => {
  const world = createWorld();
  const deps = world.deps();
  deps.power.describe = async () => ({ ...stopped, state: 'running', hibernates: true });
  expect(await call(world, fence, input, deps)).toMatchObject({
    state: 'pending',
    sentence: wording(),
  });
  expect(world.powerOffs).toBe(0);
});

test('EC2 receives at most one stop order per second, however often it is polled', async () => {
  const world = createWorld();
  const deps = world.deps();
  const ordered: number[] = [];
  deps.power.off = async () => {
    ordered.push(world.clock.monotonicMs());
    throw new Error('RequestLimitExceeded');
  };
  deps.power.describe = async () => stopped;
  await call(world, fence, input, deps);
  expect(ordered.length).toBeGreaterThan(1);
  for (const [index, at] of ordered.entries()) {
    if (index > 0) expect(at - (ordered[index - 1] ?? 0)).toBeGreaterThanOrEqual(1_000);
  }
});

test('a pass closes its controller sessions, even when it fails', async () => {
  const world = createWorld();
  let ended = 0;
  const deps = world.deps();
  const remotePower = {
    ...deps.remotePower,
    redfish: { ...deps.remotePower.redfish, end: async () => void (ended += 1) },
  };
  await call(world, fence, input, { ...deps, remotePower });
  expect(ended).toBe(1);
  world.lease = fencing({ term: t(3), claim: run('two') });
  await expect(call(world, fence, input, { ...deps, remotePower })).rejects.toMatchObject({
    name: 'StaleTerm',
  });
  expect(ended).toBe(2);
});

test('a webhook is asked for its state less often than the fence polls', async () => {
  const world = createWorld();
  const power = {
    kind: 'webhook',
    url: 'https://fence.example.com/power',
    parameter: 'amber',
  } as const;
  world.config = { ...world.config, nodes: world.config.nodes.map((node) => ({ ...node, power })) };
  const deps = world.deps();
  const state = vi.spyOn(deps.remotePower.webhook, 'state');
  await call(world, fence, input, deps);
  expect(state).toHaveBeenCalledTimes(4);
});
