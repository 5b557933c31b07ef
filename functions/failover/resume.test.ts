import { describe, expect, test } from 'vitest';
import { hashJson } from '../../core/canonical.ts';
import type { Plan } from '../../core/failover/plan.ts';
import { endClaim } from '../../core/safety/lease.ts';
import {
  amber,
  at,
  birch,
  cedar,
  driven,
  fencing,
  makeReport,
  proof,
  run,
  t,
  v,
} from '../../test/support/core.ts';
import type { FakeWorld } from '../../test/support/deps.ts';
import { call, fencedWorld, makePlan } from '../../test/support/failover.ts';
import { assess } from './assess.ts';
import { reinstate } from './reinstate.ts';
import { rejoin } from './rejoin.ts';
import { takeTerm } from './take-term.ts';

/** The steps that finish a move whose execution has ended. The policy is `approve`. */

describe('Assess', () => {
  const cause = { kind: 'verdict', by: 'watch', reason: 'Unfinished.' } as const;
  const input = { validator: v, kind: 'failover', execution: run('two'), cause } as const;

  test('waits neither for a verdict nor for the fenced holder', async () => {
    const world = fencedWorld();
    world.observe = () => 'unobservable';
    expect(await call(world, assess, input)).toMatchObject({
      approvalRequired: false,
      plan: { candidate: birch, resumes: { claim: 'one', keepsTerm: true } },
    });
    expect(world.clock.monotonicMs()).toBeLessThan(2_000);
  });

  test('does not guess what operators decided if the attempts cannot be read', async () => {
    const world = fencedWorld();
    world.down.add('journal');
    await expect(call(world, assess, input)).rejects.toMatchObject({ code: 'LeaseUnreachable' });
  });

  test.each([
    [2, 'settled', { settle: { term: 2 } }],
    [3, 'replaced', { decision: 'proceed' }],
  ])('a released holder that misses %i blocks is %s', async (misses, _, assessment) => {
    const world = fencedWorld();
    world.lease = fencing({ phase: 'RELEASED', evidence: proof({ node: birch }) });
    world.observe = () => {
      const block = Math.floor(world.clock.monotonicMs() / 2_000);
      world.head = 100 + block;
      return block < misses ? 'failing' : 'signing';
    };
    expect(await call(world, assess, input)).toMatchObject(assessment);
  });

  test('records the unsettled move that a plan gives up on', async () => {
    const world = fencedWorld();
    world.observe = () => 'failing';
    world.lease = fencing({ phase: 'RELEASED', evidence: proof({ node: birch }) });
    await call(world, assess, input);
    expect((await world.records.journal.readAttempts(v))[0]?.move?.unsettled).toEqual({
      execution: 'one',
      atMs: 1,
    });
  });
});

describe('TakeTerm', () => {
  const take = (world: FakeWorld, changes: Partial<Plan> = {}) => {
    const plan = makePlan(world, {
      execution: run('two'),
      term: t(2),
      phase: 'FENCED',
      resumes: { claim: run('one'), keepsTerm: true },
      ...changes,
    });
    return call(world, takeTerm, { plan, planHash: hashJson(plan), approvalId: null });
  };
  const newTerm = { resumes: { claim: run('one'), keepsTerm: false } };

  test.each([amber, birch])('takes the term over for %s without approval', async (candidate) => {
    const world = fencedWorld();
    expect(await take(world, { candidate })).toMatchObject({ term: 2, claim: 'two', candidate });
    expect(world.lease).toMatchObject({ phase: 'FENCED', evidence: proof() });
  });

  test.each([
    [{}, 2],
    [newTerm, 3],
  ])('is repeatable after a lost response: %#', async (changes, term) => {
    const world = fencedWorld();
    world.loseReply = true;
    await expect(take(world, changes)).rejects.toMatchObject({ code: 'LeaseUnreachable' });
    expect(await take(world, changes)).toMatchObject({ term, claim: 'two' });
  });

  test.each<[string, Partial<Plan>, Parameters<typeof fencing>[0], string]>([
    ['a node that the lease does not name', { candidate: cedar }, {}, 'ApprovalInvalid'],
    [
      'a move that has been released',
      { phase: 'RELEASED', ...newTerm },
      { phase: 'RELEASED' },
      'ApprovalInvalid',
    ],
    [
      'an ended lease',
      { resumes: { claim: endClaim, keepsTerm: false } },
      { claim: endClaim },
      'ApprovalInvalid',
    ],
    [
      'a term that another execution took over first',
      newTerm,
      { claim: run('three') },
      'StaleTerm',
    ],
    [
      'a term without a proof',
      { phase: 'FENCING' },
      { phase: 'FENCING', evidence: undefined },
      'PlanChanged',
    ],
  ])('does not believe a plan that resumes %s', async (_, changes, stored, code) => {
    const world = fencedWorld();
    const lease = fencing({ ...world.lease, ...stored });
    world.lease = lease;
    await expect(take(world, changes)).rejects.toMatchObject({ code });
    expect(world.lease).toEqual(lease);
  });
});

describe('Reinstate after a failed release', () => {
  const lastDuty = at(99, 0, 3);
  /** Amber has relinquished, and no vantage responds. */
  const blindWorld = (report: Parameters<typeof makeReport>[0] = {}): FakeWorld => {
    const world = fencedWorld();
    const relinquished = { term: t(2), watermark: lastDuty };
    world.reports.set(amber, makeReport({ signing: false, relinquished, ...report }));
    world.silent.clear();
    world.head = null;
    world.signedAbove = null;
    return world;
  };
  const giveBack = (world: FakeWorld, kind: Plan['kind'] = 'switchover') =>
    call(world, reinstate, {
      ...driven,
      holder: amber,
      plan: makePlan(world, { kind }),
      ifAlive: true,
    });

  test("needs no vantage, and starts at the holder's own last duty", async () => {
    const world = blindWorld();
    await giveBack(world);
    expect(world.lease).toMatchObject({ term: 3, phase: 'RELEASED', watermark: lastDuty });
  });

  test('gives a repeated call the same answer, so that Verify accepts the old term', async () => {
    const world = blindWorld();
    const expected = { term: 3, baseline: { acceptsOldTerm: true } };
    expect(await giveBack(world)).toMatchObject(expected);
    expect(await giveBack(world)).toMatchObject(expected);
  });

  test.each([
    ['is unknown', null, null],
    ['is below a signature on the chain', lastDuty, true],
    ['is far above its own height', at(9_000, 0, 3), null],
  ])('needs the vantages if that duty %s', async (_, watermark, signedAbove) => {
    const world = blindWorld({ relinquished: { term: t(2), watermark } });
    world.signedAbove = signedAbove;
    await expect(giveBack(world)).rejects.toMatchObject({ code: 'WatermarkUnknown' });
  });

  test('keeps the proof if the holder is silent', async () => {
    const world = blindWorld();
    world.silent.add(amber);
    await expect(giveBack(world)).rejects.toMatchObject({ code: 'CandidateNotReady' });
    expect(world.lease).toMatchObject({ phase: 'FENCED', evidence: proof() });
  });

  test('does not undo a failover while the holder still reports its failure', async () => {
    const world = blindWorld({ distress: 'UnitDead: it died' });
    await expect(giveBack(world, 'failover')).rejects.toMatchObject({ code: 'CandidateNotReady' });
  });
});

test.each([
  ['FENCED', 'rejoined', [amber]],
  ['HELD', 'quarantined', []],
] as const)("Rejoin, asked for the holder's guard in %s: %s", async (phase, state, sent) => {
  const world = fencedWorld();
  world.lease = fencing({ phase });
  world.silent.clear();
  world.rejoinResult = { outcome: 'done', output: {} };
  const input = { ...driven, node: amber, restartFor: run('two') };
  expect(await call(world, rejoin, input)).toMatchObject({ state });
  expect(world.sent).toEqual(sent);
});
