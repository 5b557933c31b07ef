import { expect, test } from 'vitest';
import type { Plan } from '../../core/failover/plan.ts';
import { amber, birch, makeLease, makeReport, v } from '../../test/support/core.ts';
import { never, verdictRequest } from '../../test/support/deps.ts';
import { call, failingWorld } from '../../test/support/failover.ts';
import { assess } from './assess.ts';
import { recordFault } from './record-fault.ts';

test.each([
  [amber, 'x', 'visible'],
  [birch, 'x', 'unexplained'],
  [undefined, 'Starting: x', 'unexplained'],
  [undefined, 'ValidatorDown: x.service has crashed once.', 'unexplained'],
])(
  'with the interrupted node %s and the reason %j, the fault of a holder that runs again is %s',
  async (interrupted, reason, kind) => {
    const world = failingWorld();
    const cause = { ...verdictRequest.cause, reason };
    const found = await call(world, assess, { ...verdictRequest, cause, interrupted });
    if (found.decision !== 'proceed') throw new Error(found.code);
    const config = { ...world.config, chain: { kind: 'systemd' } };
    const move = { config, plan: found.plan as Plan, lease: makeLease(), reports: [makeReport()] };
    await world.clock.run(recordFault(world.deps(), move, never));
    expect((await world.records.readQuarantineNotes(v, amber))?.fault?.kind).toBe(kind);
  },
);
