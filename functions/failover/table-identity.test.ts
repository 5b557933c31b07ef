import { describe, expect, test, vi } from 'vitest';
import { hashJson } from '../../core/canonical.ts';
import { attemptId } from '../../core/safety/ids.ts';
import { takeTerm as takeTermWrite } from '../../core/safety/lease.ts';
import {
  amber,
  birch,
  cedar,
  driven,
  fencing,
  makeLease,
  makeReport,
  proof,
  run,
  t,
  v,
  makeConfig,
} from '../../test/support/core.ts';
import { never, FakeWorld } from '../../test/support/deps.ts';
import { wording } from '../../test/support/message-matchers.ts';
import { runSurvey, makeHealthyWorld } from '../../test/support/survey.ts';
import { fenceInput, makePlan } from '../../test/support/failover.ts';
import { assess } from './assess.ts';
import { fence } from './fence.ts';
import { reinstate } from './reinstate.ts';
import { releaseKey } from './release-key.ts';
import { takeTerm } from './take-term.ts';

/**
 * Every function that takes a term or releases a key, on a restored table that some node does not
 * use yet.
 */

const copyId = 'table-2';

const restoredWorld = (missing: typeof amber = birch): FakeWorld => {
  const world = new FakeWorld();
  world.table.restore(world.table.copy(), 0);
  void world.stores.tableCheck.adopt(
    { table: copyId, validators: [v], without: [], by: 'sam', atMs: 1 },
    undefined,
  );
  for (const node of [amber, birch]) {
    world.reports.set(
      node,
      makeReport({
        node,
        signing: false,
        ...(node === missing ? {} : { rest: { table: copyId, term: 1 } }),
      }),
    );
  }
  return world;
};
const fenced = makeLease({ ...fencing(), phase: 'FENCED', evidence: proof({ kind: 'stopped' }) });

const take = (world: FakeWorld, deps = world.deps()) => {
  world.config = { ...world.config, policy: { ...world.config.policy, mode: 'auto' } };
  const plan = makePlan(world);
  return takeTerm({ plan, planHash: hashJson(plan), approvalId: null }, deps, never, () => 20_000);
};
const release = (world: FakeWorld) => {
  world.lease = fenced;
  return releaseKey({ ...driven, candidate: birch }, world.deps(), never, () => 20_000);
};
const runReinstate = (world: FakeWorld) => {
  world.lease = fencing();
  return reinstate({ ...driven, holder: amber }, world.deps(), never, () => 20_000);
};

describe.each([
  ['TakeTerm takes nothing', take],
  ['ReleaseKey releases nobody', release],
  ['Reinstate releases nobody', runReinstate],
] as const)('%s', (_, act) => {
  test('while a node is not known to use the restored table', async () => {
    const world = restoredWorld();
    const before = world.lease;
    await expect(act(world)).rejects.toMatchObject({
      code: 'TableReplaced',
      fix: 'baton adopt-table validators.yaml',
    });
    expect(world.released).toEqual([]);
    expect([before?.term, 2]).toContain(world.lease?.term);
  });
  test("while the table's identity cannot be read", async () => {
    const world = new FakeWorld();
    world.down.add('description');
    await expect(act(world)).rejects.toMatchObject({ code: 'LeaseUnreachable' });
    expect(world.released).toEqual([]);
  });
});

test('ReleaseKey releases nothing on a proof that does not show which table the holder reads', async () => {
  await expect(release(restoredWorld(amber))).rejects.toMatchObject({ code: 'TableReplaced' });
  const world = restoredWorld(amber);
  world.lease = { ...fenced, evidence: proof() };
  await releaseKey({ ...driven, candidate: birch }, world.deps(), never, () => 20_000);
  expect(world.released).toEqual([{ node: birch, term: 2 }]);
});

test('TakeTerm takes a term above all that the nodes have seen', async () => {
  const world = restoredWorld(amber);
  world.reports.set(
    birch,
    makeReport({ node: birch, armedTerm: undefined, rest: { table: copyId, term: 7 } }),
  );
  expect(await take(world)).toMatchObject({ state: 'taken', term: 8 });
});

test('TakeTerm sends exactly the write that the kernel builds from the reports', async () => {
  const world = restoredWorld(amber);
  const ahead = makeReport({
    node: birch,
    armedTerm: undefined,
    rest: { table: copyId, term: 7 },
  });
  world.reports.set(birch, ahead);
  const expected = takeTermWrite(world.lease!, {
    claim: run('one'),
    candidate: birch,
    attempt: attemptId.parse(`${run('one')}/TakeTerm/1`),
    reports: [ahead],
  });
  const deps = world.deps();
  const write = vi.spyOn(deps.lease, 'mustWrite');
  await take(world, deps);
  expect(write.mock.calls.map(([sent]) => sent)).toEqual([expected]);
});

test('Assess refuses before any node is fenced, and names the command to run', async () => {
  const world = restoredWorld();
  const request = {
    validator: v,
    kind: 'failover' as const,
    to: undefined,
    cause: { kind: 'operator' as const, by: 'robin', reason: 'x' },
    execution: run('one'),
  };
  expect(await world.clock.run(assess(request, world.deps(), never, () => 40_000))).toMatchObject({
    decision: 'refused',
    code: 'TableReplaced',
    next: 'baton adopt-table validators.yaml',
  });
});

describe('a holder that has relinquished its term', () => {
  const runAssess = async (arrange: (world: FakeWorld) => void, to?: typeof amber) => {
    const world = restoredWorld(cedar);
    world.silent.clear();
    world.reports.set(
      amber,
      makeReport({
        signing: false,
        relinquished: { term: t(1), watermark: null },
        rest: { table: copyId, term: 4 },
      }),
    );
    arrange(world);
    const cause = { kind: 'operator' as const, by: 'robin', reason: 'The table was restored.' };
    const request = { validator: v, kind: 'failover' as const, to, cause, execution: run('one') };
    return world.clock.run(assess(request, world.deps(), never, () => 40_000));
  };
  const alone = (world: FakeWorld): void => {
    const [only] = world.config.nodes;
    world.config = { ...world.config, nodes: only ? [only] : [] };
  };
  test('gets a new term when it is the requested target or the only node', async () => {
    const sentence = wording(amber, v, 5);
    expect(await runAssess(() => undefined, amber)).toMatchObject({
      decision: 'proceed',
      plan: { holder: amber, candidate: amber },
      sentence,
    });
    expect(await runAssess(alone)).toMatchObject({
      decision: 'proceed',
      plan: { holder: amber, candidate: amber },
    });
  });
  test('is not preferred to a standby, and a holder that still has its term gets no new one', async () => {
    expect(await runAssess(() => undefined)).toMatchObject({
      decision: 'proceed',
      plan: { candidate: birch },
    });
    const holds = (world: FakeWorld): void =>
      void world.reports.set(amber, makeReport({ rest: { table: copyId, term: 1 } }));
    expect(await runAssess(holds, amber)).toMatchObject({
      decision: 'refused',
      code: 'CandidateIsHolder',
    });
  });
});

test('Survey reports the next command and raises the alarm', async () => {
  const world = makeHealthyWorld();
  world.table.restore(world.table.copy(), 0);
  expect((await runSurvey(world)).sentence).toContain('baton adopt-table validators.yaml');
  expect(world.measured.figures).toContain('TableUnsafe 1');
});

test('Fence does not accept a lapse from a guard that is not known to read this table', async () => {
  const world = restoredWorld(amber);
  world.lease = fencing();
  const assumptions = { lapsed: 'Clocks run within five percent.' };
  world.config = makeConfig({ policy: { mode: 'auto', evidence: ['lapsed'], assumptions } });
  const input = { ...fenceInput, waitedMs: 100_000 };
  const found = await world.clock.run(fence(input, world.deps(), never, () => 20_000));
  expect(found).toMatchObject({ state: 'pending' });
  expect(found.sentence).toEqual(wording());
});
