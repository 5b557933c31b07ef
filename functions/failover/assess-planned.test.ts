import { describe, expect, test } from 'vitest';
import { itemKeys } from '../../adapters/aws/stores/items.ts';
import {
  amber,
  birch,
  cedar,
  fencing,
  makeConfig,
  makeLease,
  makeReport,
  robin,
  run,
  t,
  withCedar,
  withOneNode,
  v,
} from '../../test/support/core.ts';
import { FakeWorld } from '../../test/support/deps.ts';
import { wording } from '../../test/support/message-matchers.ts';
import { assess as contract, executionInput } from './contract.ts';
import { call } from '../../test/support/failover.ts';
import { assess } from './assess.ts';

/**
 * A planned move is assessed against the state at the time its window opens, whatever happened
 * since it was planned.
 */

const openMs = 1_700_000_000_000;
const iso = (ms: number): string => `${new Date(openMs + ms).toISOString().slice(0, 19)}Z`;
const request = contract.input.parse({
  validator: 'hub-1',
  kind: 'switchover',
  to: birch,
  cause: { kind: 'operator', by: robin, reason: 'Upgrade.' },
  notBefore: iso(-60_000),
  notAfter: iso(600_000),
  execution: 'planned-one',
});
const move = {
  execution: run('planned-one'),
  to: birch,
  notBeforeMs: openMs - 60_000,
  notAfterMs: openMs + 600_000,
  by: robin,
  reason: 'Upgrade.',
};
const three = makeConfig(withCedar);
const world = (change: (world: FakeWorld) => void = () => undefined): FakeWorld => {
  const world = new FakeWorld();
  void world.records.writePlanned(v, move, undefined);
  world.config = three;
  change(world);
  return world;
};
const runAssess = async (world: FakeWorld, input = request) =>
  contract.output.parse(await call(world, assess, input));

describe('a planned move whose window has opened', () => {
  test('is planned again, and waits for approval no longer than its window', async () => {
    expect(await runAssess(world())).toMatchObject({
      decision: 'proceed',
      plan: {
        term: 1,
        holder: amber,
        candidate: birch,
        execution: 'planned-one',
        kind: 'switchover',
      },
      approvalSeconds: expect.toSatisfy(
        (seconds: number) => seconds > 580 && seconds <= 600,
      ) as number,
    });
  });
  test('after a failover to a third node moves from that node, in the new term', async () => {
    const moved = world((world) => {
      world.lease = makeLease({ term: t(4), holder: cedar, releasedTerm: t(4) });
      world.reports.set(cedar, makeReport({ node: cedar }));
      world.table.put(itemKeys.history(v), {
        failovers: [{ execution: 'watch', atMs: openMs - 1_000 }],
      });
    });
    expect(await runAssess(moved)).toMatchObject({
      decision: 'proceed',
      plan: { term: 4, holder: cedar, candidate: birch },
    });
  });
  test.each<[string, (world: FakeWorld) => void, string]>([
    [
      'after a failover to the very node that it was to',
      (world) => (world.lease = makeLease({ term: t(2), holder: birch })),
      'CandidateIsHolder',
    ],
    [
      'while a failover is under way',
      (world) => {
        world.lease = fencing();
        world.running = true;
      },
      'ClaimRunning',
    ],
    ['whose node is no longer ready', (world) => world.silent.add(birch), 'CandidateNotReady'],
    [
      'whose node was taken out of the file',
      (world) => (world.config = makeConfig(withOneNode)),
      'NoCandidate',
    ],
    [
      'of a paused validator',
      (world) => (world.paused = { by: robin, reason: 'Holidays.', atMs: 1 }),
      'Paused',
    ],
    [
      'that was cancelled',
      (world) => world.table.put(itemKeys.planned(v), { ...move, cancelledBy: robin }),
      'Cancelled',
    ],
    [
      'that another one replaced',
      (world) => world.table.put(itemKeys.planned(v), { ...move, execution: run('planned-two') }),
      'Cancelled',
    ],
    [
      'of which there is no record',
      (world) => world.table.delete(itemKeys.planned(v)),
      'Cancelled',
    ],
    [
      'in a stack that moves nothing',
      (world) => (world.settings = { dryRun: true, approvalRequired: true }),
      'DryRun',
    ],
  ])('%s is refused', async (_, change, code) => {
    expect(await runAssess(world(change))).toMatchObject({ decision: 'refused', code });
  });
  test('is refused once the window has closed, for example after a redrive', async () => {
    const late = contract.input.parse({ ...request, notAfter: iso(-1_000) });
    expect(await runAssess(world(), late)).toMatchObject({
      decision: 'refused',
      code: 'WindowOver',
    });
  });
  test('reports every precondition', async () => {
    const { gates } = await runAssess(world());
    expect(gates.find(({ gate }) => gate === 'window')).toMatchObject({
      verdict: 'open',
      required: wording('2023-11-14 22:23:20 UTC'),
    });
  });
});

test('a move that starts immediately needs no record', async () => {
  const { notBefore: _, notAfter: __, ...now } = request;
  expect(
    await runAssess(
      world((world) => world.table.delete(itemKeys.planned(v))),
      now,
    ),
  ).toMatchObject({ decision: 'proceed' });
});

describe('the input of a planned move', () => {
  const { execution, ...input } = request;
  test.each<[string, Record<string, unknown>]>([
    ['a failover', { kind: 'failover' }],
    ['a move to nobody in particular', { to: undefined }],
    ['one without an end', { notAfter: undefined }],
    ['one without a beginning', { notBefore: undefined }],
    ['one that ends before it begins', { notAfter: request.notBefore }],
    ['one at a moment that is none', { notBefore: '2023-11-31T25:13:20Z' }],
    ['one in another time zone', { notBefore: '2023-11-14T22:12:20+01:00' }],
  ])('is not %s', (_, options) => {
    expect(executionInput.safeParse({ ...input, ...options }).success).toBe(false);
    expect(contract.input.safeParse({ ...request, ...options }).success).toBe(false);
    expect(executionInput.safeParse(input).success).toBe(true);
    expect(contract.input.parse({ ...input, execution })).toEqual(request);
  });
});
