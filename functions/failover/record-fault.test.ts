import { expect, test } from 'vitest';
import type { Plan } from '../../core/failover/plan.ts';
import { amber, birch, makeLease, makeReport, v } from '../../test/support/core.ts';
import { never, verdictRequest } from '../../test/support/deps.ts';
import { call, failingWorld } from '../../test/support/failover.ts';
import { assess } from './assess.ts';
import { recordFault } from './record-fault.ts';

interface Facts {
  readonly interrupted?: string;
  readonly reason?: string;
  readonly waitMs?: number;
  readonly isSigning?: boolean;
  readonly newReports?: number;
}

const classify = async (facts: Facts) => {
  const { interrupted, reason = 'x', waitMs = 0, isSigning = false, newReports = 0 } = facts;
  const world = failingWorld();
  const cause = { ...verdictRequest.cause, reason };
  const found = await call(world, assess, { ...verdictRequest, cause, interrupted });
  if (found.decision !== 'proceed') throw new Error(found.code);
  const sequence = (await world.records.readReport(v, amber))?.sequence ?? 0;
  await world.clock.run(world.clock.sleep(waitMs));
  const move = {
    config: { ...world.config, chain: { kind: 'systemd' } },
    plan: found.plan as Plan,
    lease: makeLease(),
    reports: [makeReport({ sequence: sequence + newReports })],
    isSigning,
  };
  await world.clock.run(recordFault(world.deps(), move, never));
  return (await world.records.readQuarantineNotes(v, amber))?.fault?.kind;
};

test.each([
  [{ interrupted: amber }, 'visible'],
  [{ interrupted: birch }, 'unexplained'],
  [{ reason: 'Starting: x' }, 'unexplained'],
  [{ reason: 'ValidatorDown: x.service has crashed once.' }, 'unexplained'],
  [{ isSigning: true }, 'visible'],
  [{ waitMs: 30_000 }, 'visible'],
  [{ waitMs: 30_000, newReports: 1 }, 'unexplained'],
])('with %j, the fault of a holder whose report shows an open gate is %s', async (facts, kind) => {
  expect(await classify(facts)).toBe(kind);
});
