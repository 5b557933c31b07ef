import type { Baselines } from '../../core/watch/still-signing.ts';
import type { World } from './deps.ts';

/** What both vantages showed ten blocks ago, a minute before now. */
export const lookedBefore = (nowMs = 1_700_000_000_000): Baselines => {
  const memory = { head: 90, lastSigned: 89, stillMs: 0, observation: 'signing' as const };
  return { east: { memory, atMs: nowMs - 60_000 }, west: { memory, atMs: nowMs - 60_000 } };
};

/** The chain has gone on without the validator since people were asked to attest. */
export const stopped = (world: World, approval = 'a'.repeat(32)): World => {
  world.observe = () => 'failing';
  world.looks.set(approval, lookedBefore());
  return world;
};
