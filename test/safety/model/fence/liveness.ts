import type { Step } from '../explorer.ts';
import { evidenceSteps } from './evidence.ts';
import { executionSteps, isEnd } from './execution.ts';
import { faultSteps, tick } from './faults.ts';
import { canSign, guardSteps, poll } from './guard.ts';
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

const allSteps = (world: World, scope: Scope): Step<World>[] => [
  ...executionSteps(world, scope),
  ...guardSteps(world, scope),
  ...evidenceSteps(world, scope),
  ...faultSteps(world, scope),
];

const takeFirstStep = (
  world: World,
  scope: Scope,
  kind: 'itself' | 'operator' | 'resort',
): World | null => allSteps(world, scope).find((step) => step.kind === kind)?.to ?? null;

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
 * The number of rounds until the lease is HELD and its holder signs, or null if that takes more
 * than `within`.
 */
export const countRoundsToHeal = (from: World, bounds: Scope, within: number): number | null => {
  // Recovery may need more terms. The search's bound does not apply to the real system.
  const scope: Scope = { ...bounds, terms: bounds.terms + 4 };
  let world = from;
  let stalledRounds = 0;
  for (let rounds = 0; rounds <= within; rounds += 1) {
    if (isSettled(world, scope)) return rounds;
    const next = runRound(world, scope);
    stalledRounds = next.lease === world.lease ? stalledRounds + 1 : 0;
    world =
      stalledRounds > maxStalledRounds ? (takeFirstStep(next, scope, 'resort') ?? next) : next;
  }
  return null;
};
