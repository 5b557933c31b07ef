import type { Cause } from '../../core/failover/plan.ts';
import type { Watermark } from '../../core/safety/watermark.ts';
import { assess } from '../../functions/failover/assess.ts';
import { robin, run, v } from './core.ts';
import { never, FakeWorld } from './deps.ts';

/** A chain that is halted at height 100, and waits for the validator's prevote. */

export const at = (height: number, round: number, step: number): Watermark => ({
  kind: 'consensus',
  height,
  round,
  step,
});
export const prevote = at(101, 0, 2);
/** The watermark that a proof estimates when nothing recorded the last vote. */
export const estimate = at(102, 2_147_483_647, 3);

export const byOperator: Cause = { kind: 'operator', by: robin, reason: 'The chain waits.' };
export const remaining = (): number => 100_000;

export const createHaltedWorld = (): FakeWorld =>
  Object.assign(new FakeWorld(), {
    observe: () => 'failing',
    waitsFor: 'validator',
    awaited: prevote,
    silent: new Set(),
  });

export const requestLowering = (world: FakeWorld, cause = byOperator): ReturnType<typeof assess> =>
  world.clock.run(
    assess(
      { validator: v, kind: 'failover', lowerFloor: true, execution: run('one'), cause },
      world.deps(),
      never,
      remaining,
    ),
  );
