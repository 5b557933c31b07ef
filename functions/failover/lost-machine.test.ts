import { describe, expect, test } from 'vitest';
import type { SharedPower } from '../../core/failover/fencing/shared-power.ts';
import { validatorId } from '../../core/safety/ids.ts';
import { approvalsBy } from '../../test/support/batch.ts';
import { alex, amber, fencing, makeConfig, makeReport, run, v } from '../../test/support/core.ts';
import { verdictRequest } from '../../test/support/deps.ts';
import { call, failingWorld, fenceInput } from '../../test/support/failover.ts';
import { makeIncident } from '../../test/support/lost-machine.ts';
import { requestApproval as contract } from './contract.ts';
import { assess } from './assess.ts';
import { fence } from './fence.ts';
import { requestApproval } from './request-approval.ts';

/** The steps of hub-1's failover while amber is lost with it and hub-2. The simulator runs them all. */

const other = validatorId.parse('hub-2');

const createLostMachine = async () => {
  const world = failingWorld();
  const neighbour = { ...world.config, id: other };
  world.enrol(neighbour);
  await world.records.machines.addNeighbours([world.config, neighbour]);
  const deps = world.deps();
  await deps.records.incidents.open(makeIncident());
  const assessOwn = () => call(world, assess, verdictRequest, deps);
  /** hub-2 fails first and requests approval of the list, which alex gives. */
  const approveList = async (): Promise<void> => {
    const request = { ...verdictRequest, validator: other, execution: run('hub-2.t1.e') };
    const lead = await call(world, assess, request, deps);
    if (lead.decision !== 'proceed') throw new Error(lead.sentence);
    const input = {
      purpose: 'approval',
      plan: lead.plan,
      planHash: lead.planHash,
      seconds: 900,
      token: 't',
    };
    await call(world, requestApproval, contract.input.parse(input), deps);
    for (const [id, record] of world.approvals.entries()) {
      world.approvals.set(id, { ...record, state: 'approved', decisions: approvalsBy(alex) });
    }
  };
  const reportAgain = (): void => {
    world.reports.set(amber, makeReport({ sequence: makeReport().sequence + 1, armed: false }));
  };
  const runFence = (waitedMs: number) => {
    world.lease = fencing();
    return call(world, fence, { ...fenceInput, waitedMs }, deps);
  };
  return { world, assessOwn, approveList, reportAgain, runFence };
};

describe('an approved list', () => {
  test('covers a later failover only until a guard of the machine reports', async () => {
    const { assessOwn, approveList, reportAgain } = await createLostMachine();
    await approveList();
    expect(await assessOwn()).toMatchObject({ approvalRequired: false, plan: { batch: {} } });
    reportAgain();
    const later = await assessOwn();
    expect(later).toMatchObject({ approvalRequired: true });
    expect(later).not.toHaveProperty('plan.batch');
  });

  test.each([
    ['is still lost', false, 1],
    ['has returned', true, 0],
  ])('and the cut under a listed validator, if the machine %s', async (_, hasReturned, orders) => {
    const { world, approveList, reportAgain, runFence } = await createLostMachine();
    world.reports.set(amber, makeReport({ armed: false }));
    await approveList();
    if (hasReturned) reportAgain();
    await runFence(60_000);
    expect(world.powerOffs).toBe(orders);
  });
});

describe('the order of a shared machine', () => {
  const runPass = async (
    waitedMs: number,
    stored: Partial<SharedPower>,
    ageMs = 0,
  ): Promise<number> => {
    const { world, runFence } = await createLostMachine();
    world.config = makeConfig({
      policy: { mode: 'auto', evidence: ['relinquished', 'powered-off'] },
    });
    await world.records.writeConfig({ ...world.config, id: other });
    await world.records.writeWatch(other, 'home', {
      samples: [],
      state: 'failing',
      episode: 'e',
      paged: false,
    });
    const atMs = world.clock.epochMs() - ageMs;
    const start = stored.start && { start: { ...stored.start, atMs } };
    const order = { version: 1, sender: run('other'), atMs, isAccepted: true, terms: [] };
    await world.records.machines.writeSharedPower(amber, { ...order, ...stored, ...start });
    const { claim, term } = fencing();
    await world.records.machines.writeProgress(v, term, { claim, heartbeats: {}, dueMs: 10_000 });
    await runFence(waitedMs);
    return world.powerOffs;
  };
  const started = { start: { validator: other, atMs: 0, isDone: true } };
  const covered = { terms: [{ validator: v, node: amber, term: fencing().term, wasOn: true }] };

  test.each<[string, number, Partial<SharedPower>, number, number]>([
    ['waits for a failing neighbour to take its term', 10_000, {}, 1e6, 0],
    ['does not wait for that for long', 15_000, {}, 1e6, 1],
    ['is left to the validator that is sending it', 15_000, { isAccepted: false }, 0, 0],
    ['is sent after all if that one does not finish', 15_000, { isAccepted: false }, 8_000, 1],
    ['is not repeated while it is recent', 30_000, covered, 5_000, 0],
    ['is repeated if the machine still runs', 30_000, covered, 15_000, 1],
    ['spares a machine that Baton has just powered on', 30_000, started, 10_000, 0],
    ['is sent if its guard does not return in time', 60_000, started, 70_000, 1],
  ])('%s', async (_, waitedMs, stored, ageMs, orders) => {
    expect(await runPass(waitedMs, stored, ageMs)).toBe(orders);
  });
});
