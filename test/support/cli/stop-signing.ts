import type { Baselines } from '../../../core/watch/still-signing.ts';
import type { FakeWorld } from '../deps.ts';

/** What both vantages showed ten blocks and one minute ago. */
export const makeBaselines = (nowMs = 1_700_000_000_000): Baselines => {
  const memory = { head: 90, lastSigned: 89, stillMs: 0, observation: 'signing' as const };
  return { east: { memory, atMs: nowMs - 60_000 }, west: { memory, atMs: nowMs - 60_000 } };
};

/** Makes the chain advance without the validator since the attestation was requested. */
export const stopSigning = (world: FakeWorld, approval = 'a'.repeat(32)): FakeWorld => {
  world.observe = () => 'failing';
  void world.stores.approvals.saveBaselines(approval, makeBaselines());
  return world;
};
