import { expect, test, vi } from 'vitest';
import type { CommandResult } from '../../adapters/aws/fencing/ssm-command.ts';
import { itemKeys } from '../../adapters/aws/stores/items.ts';
import { encodeTakeoverWait } from '../../core/guard/takeover-wait.ts';
import { emptyHealthRecord } from '../../core/health/record.ts';
import { hashChain, maxHealthAgeMs } from '../../core/health/stored.ts';
import { validatorId } from '../../core/safety/ids.ts';
import { durationMs } from '../../core/safety/time.ts';
import {
  amber,
  fencing,
  makeApproval,
  makeConfig,
  makeReport,
  v,
} from '../../test/support/core.ts';
import { FakeWorld } from '../../test/support/deps.ts';
import { call, fenceInput } from '../../test/support/failover.ts';
import { wording } from '../../test/support/message-matchers.ts';
import { respondToStop } from '../../test/support/power/ec2.ts';
import { fence } from './fence.ts';

/** When Fence cuts the power of a holder that Watch found silent, over all its passes. */

interface Machine {
  readonly ping?: CommandResult;
  readonly pingAgeMs?: number;
  readonly command?: CommandResult;
  /** What a restarted guard signals each second, and until when. */
  readonly waits?: { readonly remainingMs: number | null; readonly untilMs: number };
}

const getCutMs = async ({ ping, pingAgeMs = 3_000, command, waits }: Machine): Promise<number> => {
  const world = new FakeWorld();
  const { clock } = world;
  world.config = makeConfig({ policy: { approvers: ['role/approver'] } });
  world.lease = fencing();
  const sent = ping && { commandId: 'ping', atMs: clock.epochMs() - pingAgeMs };
  await world.records.journal.recordSilence({ ...makeReport(), ping: sent }, 'home');
  const deps = world.deps();
  deps.fenceCommand.result = async ({ commandId }) =>
    (commandId === 'ping' ? ping : command) ?? { outcome: 'pending' };
  if (waits) {
    const remainingMs = waits.remainingMs === null ? null : durationMs(waits.remainingMs);
    deps.records.readReport = async () => {
      const beat = Math.floor(Math.min(clock.monotonicMs(), waits.untilMs) / 1_000);
      return makeReport({ rival: encodeTakeoverWait('a'.repeat(32), { beat, remainingMs }) });
    };
  }
  let cutMs = Infinity;
  deps.power.off = async () => {
    cutMs = Math.min(cutMs, clock.monotonicMs());
    return respondToStop('running');
  };
  let input = fenceInput;
  while (cutMs === Infinity && input.waitedMs < 60_000) {
    const { pass, waitedMs } = await call(world, fence, input, deps);
    input = { ...input, pass, waitedMs };
  }
  return cutMs;
};

const inProgress: CommandResult = { outcome: 'pending' };
const queued: CommandResult = { outcome: 'pending', isQueued: true };
const done: CommandResult = { outcome: 'done', output: {} };
const failed: CommandResult = { outcome: 'failed', reason: 'something still runs' };

test.each<[string, Machine, number]>([
  ['the agent has not finished the ping', { ping: inProgress }, 0],
  ['the agent has finished the ping', { ping: done }, 28_750],
  ['the ping has failed on the machine', { ping: failed }, 28_750],
  ['the agent is alive, and cannot stop the validator', { ping: done, command: failed }, 250],
  ['SSM does not show the ping', { ping: { outcome: 'unknown', reason: 'Throttled' } }, 10_000],
  [
    'the poll of the ping fails',
    { ping: { outcome: 'pending', failure: 'ThrottlingException' } },
    10_000,
  ],
  ['the ping is from before an approval', { ping: inProgress, pingAgeMs: 300_000 }, 10_000],
  ['there is no ping, and the command is not delivered', { command: queued }, 2_000],
  ['there is no ping, and the command may be running', {}, 10_000],
  ['a guard waits', { ping: queued, waits: { remainingMs: 9_000, untilMs: Infinity } }, 28_750],
  [
    'a waiting guard dies',
    { ping: queued, waits: { remainingMs: 9_000, untilMs: 12_000 } },
    15_000,
  ],
  [
    'a guard waits in vain',
    { ping: queued, waits: { remainingMs: null, untilMs: Infinity } },
    10_000,
  ],
])('%s', async (_, machine, cutMs) => {
  expect(await getCutMs(machine)).toBe(cutMs);
});

test('the power stays on while it is unknown who shares the machine', async () => {
  const world = new FakeWorld();
  world.lease = fencing();
  world.down.add(itemKeys.neighbours(v));
  await call(world, fence, { ...fenceInput, waitedMs: 60_000 });
  expect(world.powerOffs).toBe(0);
});

const neighbour = validatorId.parse('hub-2');

/** Another validator holds its term on amber, and its guard is silent. */
const createSharedWorld = async (approvers = ['role/approver']) => {
  const world = new FakeWorld();
  world.config = makeConfig({ policy: { mode: 'auto', approvers } });
  world.lease = fencing();
  world.reports.set(amber, makeReport({ armed: false }));
  const other = { ...world.config, id: neighbour };
  world.enrol(other);
  await world.records.writeReport(makeReport({ validator: neighbour, armed: false }));
  await world.records.machines.addNeighbours([world.config, other]);
  const deps = world.deps();
  const runPass = (waitedMs: number, pass = 1) =>
    call(world, fence, { ...fenceInput, waitedMs, pass }, deps);
  return { world, deps, runPass };
};

test('approval is requested once an unknown neighbour has had time to turn out stopped', async () => {
  const { world, runPass } = await createSharedWorld();
  expect(await runPass(10_000)).not.toHaveProperty('neighbours');
  expect(await runPass(45_000)).toMatchObject({ state: 'pending', neighbours: ['hub-2'] });
  expect(world.powerOffs).toBe(0);
});

test.each([
  ['pending', 'pending', 0],
  ['denied', 'exhausted', 0],
  ['approved', 'pending', 1],
] as const)(
  'past the deadline, a request that is %s leaves the fence %s',
  async (state, result, offs) => {
    const { world, runPass } = await createSharedWorld();
    await runPass(10_000);
    const { claim: execution, term } = fencing();
    const neighbours = [neighbour];
    const fields = { execution, term, node: amber, neighbours, state, expiresAtMs: 2e12 };
    world.approvals.set('a'.repeat(32), makeApproval(fields));
    expect(await runPass(600_000)).toMatchObject({ state: result });
    expect(world.powerOffs).toBe(offs);
  },
);

test('a cut that is approved past the deadline outlasts the wait for its turn', async () => {
  const { world, runPass } = await createSharedWorld();
  await world.records.writeWatch(neighbour, 'home', {
    samples: [],
    state: 'suspect',
    episode: 'e',
    paged: false,
  });
  await runPass(10_000);
  const { claim: execution, term } = fencing();
  const neighbours = [neighbour];
  world.approvals.set(
    'a'.repeat(32),
    makeApproval({ execution, term, node: amber, neighbours, state: 'approved' }),
  );
  const waiting = await runPass(600_000);
  expect([waiting.state, world.powerOffs]).toEqual(['pending', 0]);
  expect([(await runPass(waiting.waitedMs)).state, world.powerOffs]).toEqual(['pending', 1]);
});

test('the wait for a failing neighbour ends even if no progress can be stored', async () => {
  const { world, deps, runPass } = await createSharedWorld();
  await world.records.writeWatch(neighbour, 'home', {
    samples: [],
    state: 'failing',
    episode: 'e',
    paged: false,
  });
  vi.spyOn(deps.records.machines, 'writeProgress').mockRejectedValue(new Error('no answer'));
  const first = await runPass(10_000);
  expect(world.powerOffs).toBe(0);
  await runPass(first.waitedMs, first.pass);
  expect(world.powerOffs).toBe(1);
});

test.each([
  ['signs there', 'amber', 'healthy', 0, 0],
  ['was last seen failing long ago', 'amber', 'failing', maxHealthAgeMs, 0],
  ['is failing too', 'amber', 'failing', 0, 0],
  ['signs on another machine', 'birch', 'healthy', 0, 1],
] as const)('a prepared neighbour that %s', async (_, holder, state, ageMs, offs) => {
  const world = new FakeWorld();
  world.config = makeConfig({ policy: { mode: 'auto', approvers: ['role/approver'] } });
  world.lease = fencing();
  const other = makeConfig({ id: 'hub-2', holder });
  await world.records.machines.addNeighbours([world.config, other]);
  const deps = world.deps();
  const { records } = deps;
  await records.monitored.write(other, { over: null, atMs: 0 });
  const atMs = world.clock.epochMs() - ageMs;
  const history = { samples: [], uncounted: [], vantages: {}, memories: {} };
  const probe = { ...history, atMs, state, details: 'So.', head: 100 };
  const record = { ...emptyHealthRecord, probe };
  await records.health.write(other.id, { record, savedMs: atMs, chain: hashChain(other) });
  await call(world, fence, { ...fenceInput, waitedMs: 60_000 }, deps);
  expect(Math.min(world.powerOffs, 1)).toBe(offs);
});

test('without approvers, the fence ends and names the neighbour', async () => {
  expect(await (await createSharedWorld([])).runPass(120_000)).toMatchObject({
    state: 'exhausted',
    sentence: wording('hub-2'),
  });
});

test('a terminated instance needs no approval', async () => {
  const { world, runPass } = await createSharedWorld();
  world.powerState = 'terminated';
  expect(await runPass(10_000)).toMatchObject({ state: 'fenced', kind: 'powered-off' });
});

test.each([
  ['running', true],
  ['stopped', false],
])(
  'the cut of an instance that is %s is recorded for powering on: %s',
  async (state, isRecorded) => {
    const world = new FakeWorld();
    world.config = makeConfig({ policy: { approvers: ['role/approver'], powerOn: true } });
    world.lease = fencing();
    world.powerState = state;
    await call(world, fence, { ...fenceInput, waitedMs: 60_000 });
    expect((await world.records.machines.readCut(world.config.id, amber)) !== undefined).toBe(
      isRecorded,
    );
  },
);

test('a machine on which the fence command failed is not powered on again', async () => {
  const world = new FakeWorld();
  world.config = makeConfig({ policy: { approvers: ['role/approver'], powerOn: true } });
  world.lease = fencing();
  world.commandResult = failed;
  await call(world, fence, { ...fenceInput, waitedMs: 9_000 });
  expect(await world.records.machines.readCut(world.config.id, amber)).toMatchObject({
    isClosed: true,
  });
});
