import { toItem } from '../../../adapters/aws/stores/items.ts';
import type { Starts } from '../../../core/failover/limits/hourly-limit.ts';
import { epochAtStartMs } from './node/proc.ts';
import { getScenario } from './scenarios.ts';
import type { Scenario, World } from './world.ts';

/**
 * All vantages are wrong about a whole chain, so this validator is one of many that seem to fail.
 */

const wrongForMs = 60_000;

/** Records the failovers that the watchers of the chain's other validators have already started. */
const recordOtherStarts = ({ table, scheduler }: World, count: number): void => {
  const atMs = Math.round(epochAtStartMs + scheduler.nowMs);
  const started = Array.from({ length: count }, (_, index) => ({
    execution: `other-${index}.t1.feedbeef`,
    atMs,
  }));
  const record = { version: count, most: 5, started } as unknown as Starts;
  table.set(toItem({ pk: 'breaker#starts#cometbft hub', ...record }), 'Watch');
};

/** @param before how many failovers of the chain have started automatically within this hour. */
export const storm = (before: number): Scenario => ({
  ...getScenario('watched'),
  name: 'storm',
  begin: (world) => {
    recordOtherStarts(world, before);
    world.chain.blindToSignatures = true;
    world.startWatch('home', 0);
    world.startWatch('away', 700);
    world.scheduler.after(wrongForMs, 'fault', () => {
      world.chain.blindToSignatures = false;
    });
  },
});
