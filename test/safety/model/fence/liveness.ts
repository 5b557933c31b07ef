import { evidenceSteps } from './evidence.ts';
import { executionSteps, isEnd } from './execution.ts';
import { faultSteps, tick } from './faults.ts';
import { canSign, guardSteps, poll } from './guard.ts';
import { encodeWorld } from './model.ts';
import { getNodeIndex, lapsedMs, isTimed, type Scope, type World } from './world.ts';

/**
 * Liveness. From the given state on there are no more faults: machines start, messages arrive,
 * guards read the lease, and an operator starts a failover if no execution is running. The lease
 * must then soon be HELD by a node that signs.
 */

/** The automatic steps between two reads of a guard. More would mean a livelock. */
const maxStepsPerRound = 60;

const isSettled = (world: World, scope: Scope): boolean => {
  const holder = world.nodes[getNodeIndex(world.lease.holder)];
  const ended = world.executions.every(({ at }) => at === 'Assess' || isEnd(at));
  return ended && world.lease.phase === 'HELD' && holder !== undefined && canSign(scope, holder);
};

const takeFirstStep = (
  world: World,
  scope: Scope,
  kind: 'itself' | 'operator' | 'resort',
): World | null => {
  for (const listSteps of [executionSteps, guardSteps, evidenceSteps, faultSteps]) {
    const first = listSteps(world, scope).find((step) => step.kind === kind);
    if (first) return first.to;
  }
  return null;
};

const runRound = (from: World, scope: Scope): World => {
  let world = from;
  for (const index of world.nodes.keys()) world = poll(world, index, scope);
  let next: World | null = world;
  for (let step = 0; step < maxStepsPerRound && next !== null; step += 1) {
    world = next;
    next = takeFirstStep(world, scope, 'itself');
  }
  if (isTimed(scope)) world = tick(world, scope);
  if (isSettled(world, scope)) return world;
  const idle = world.executions.every(({ at }) => at === 'Assess' || isEnd(at));
  return idle ? (takeFirstStep(world, scope, 'operator') ?? world) : world;
};

/**
 * After this many rounds without a change of the lease, Fence gives up and reinstates the live
 * holder.
 */
const maxStalledRounds = lapsedMs + 2;

/**
 * Returns a function that counts the rounds until the lease is HELD and its holder signs. Its result
 * is null if that takes more than `within`.
 */
export const createHealCheck = (
  bounds: Scope,
  within: number,
): ((from: World) => number | null) => {
  // Recovery may need more terms. The search's bound does not apply to the real system.
  const scope: Scope = { ...bounds, terms: bounds.terms + 4 };
  // The paths from different states soon meet, so each round is computed once.
  const known = new Map<number, { next: World; stalled: boolean }>();
  return (from) => {
    let world = from;
    let stalledRounds = 0;
    for (let rounds = 0; rounds <= within; rounds += 1) {
      if (isSettled(world, scope)) return rounds;
      const key = encodeWorld(world);
      let round = known.get(key);
      if (!round) {
        const next = runRound(world, scope);
        round = { next, stalled: next.lease === world.lease };
        if (rounds > 0) known.set(key, round);
      }
      world = round.next;
      stalledRounds = round.stalled ? stalledRounds + 1 : 0;
      if (stalledRounds > maxStalledRounds) world = takeFirstStep(world, scope, 'resort') ?? world;
    }
    return null;
  };
};
