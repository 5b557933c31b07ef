import type { Cause } from '../../../core/failover/plan.ts';
import { assess } from '../../../functions/failover/assess.ts';
import { at, robin, run, v } from '../core.ts';
import { FakeWorld } from '../deps.ts';
import { call } from '../failover.ts';

/** A chain that is halted at height 100, and waits for the validator's prevote. */

export const prevote = at(101, 0, 2);
/** The watermark that a proof estimates when nothing recorded the last vote. */
export const estimate = at(102, 2_147_483_647, 3);

export const byOperator: Cause = { kind: 'operator', by: robin, reason: 'The chain waits.' };

export const createHaltedWorld = (): FakeWorld =>
  Object.assign(new FakeWorld(), {
    observe: () => 'failing',
    waitsFor: 'validator',
    awaited: prevote,
    silent: new Set(),
  });

export const requestLowering = (world: FakeWorld, cause = byOperator): ReturnType<typeof assess> =>
  call(world, assess, {
    validator: v,
    kind: 'failover',
    lowerFloor: true,
    execution: run('one'),
    cause,
  });
