import { hashJson } from '../../core/canonical.ts';
import type { Plan } from '../../core/failover/plan.ts';
import type { Action } from '../../functions/middleware/handler.ts';
import type { Deps } from '../../functions/middleware/deps.ts';
import { watch } from '../../functions/watch/watch.ts';
import { amber, birch, driven, fencing, proof, run, t, v } from './core.ts';
import { FakeWorld, never } from './deps.ts';

/** Set-up for the tests of a failover's steps. */

export const remaining = (): number => 100_000;

/** Runs a function's action on the virtual clock, with ample time left. */
export const call = <In, Out>(
  world: FakeWorld,
  act: Action<In, Out>,
  input: In,
  deps: Deps = world.deps(),
): Promise<Out> => world.clock.run(act(input, deps, never, remaining));

/** Runs Watch in an invocation that times out when the virtual clock shows `endMs`. */
export const watchUntil = (
  world: FakeWorld,
  endMs: number,
  deps: Deps = world.deps(),
): ReturnType<typeof watch> =>
  world.clock.run(watch({}, deps, never, () => endMs - world.clock.monotonicMs()));

/** Every vantage sees the validator fail. */
export const failingWorld = (): FakeWorld => {
  const world = new FakeWorld();
  world.observe = () => 'failing';
  return world;
};

/** Amber is proven fenced in term 2, and birch awaits the key. */
export const fencedWorld = (): FakeWorld => {
  const world = new FakeWorld();
  world.lease = fencing({ phase: 'FENCED', evidence: proof() });
  return world;
};

/** An operator's failover from amber to birch that needs no approval. */
export const makePlan = (world: FakeWorld, options: Partial<Plan> = {}): Plan => ({
  validator: v,
  kind: 'failover',
  execution: run('one'),
  cause: { kind: 'operator', by: 'robin', reason: 'x' },
  term: t(1),
  phase: 'HELD',
  holder: amber,
  candidate: birch,
  accepts: world.config.policy.evidence,
  approval: { required: false, quorum: 1, approvers: ['role/approver'] },
  config: hashJson(world.config),
  ...options,
});

/** Fence's input for its first pass at amber. */
export const fenceInput = {
  ...driven,
  holder: amber,
  planHash: 'f'.repeat(64),
  pass: 1,
  waitedMs: 0,
  approvalId: null,
};
