import * as fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { byHand, makeAssessInput } from '../../../test/support/assess.ts';
import {
  amber,
  birch,
  cedar,
  fencing,
  makeLease,
  makeReport,
  robin,
} from '../../../test/support/core.ts';
import { wording } from '../../../test/support/message-matchers.ts';
import { daisy, machineIds, makeSubject, type Nodes } from '../../../test/support/placement.ts';
import { appendProtocols } from '../../guard/builds.ts';
import { digestSettings } from '../../guard/settings-digest.ts';
import type { ValidatorId } from '../../safety/ids.ts';
import { endClaim } from '../../safety/lease.ts';
import { assessRequest } from './assess.ts';
import type { PlacementFacts } from '../placement/placement.ts';
import { planMoves, type MoveGoal, type MoveSubject } from './plan-moves.ts';

const drainAmber: MoveGoal = { kind: 'drain', nodes: [amber] };
const names = new Map(Object.entries(machineIds).map(([name, id]) => [id, name]));
const makeFleet = (...fleet: Nodes[]): MoveSubject[] =>
  fleet.map((nodes, index) => makeSubject(`v${index + 1}`, nodes));

/** Each validator's target, or the code of what blocks it. */
const summarize = (
  fleet: MoveSubject[],
  goal: MoveGoal = drainAmber,
  drains: PlacementFacts['drains'] = {},
): Record<string, unknown> => {
  const { moves, blocked } = planMoves(fleet, goal, drains);
  return Object.fromEntries<unknown>([
    ...moves.map(({ validator, to }) => [validator, names.get(to)] as const),
    ...blocked.map(({ validator, code }) => [validator, code] as const),
  ]);
};

describe('a drain', () => {
  const two = { amber: {}, birch: {} };
  const three = { ...two, cedar: {} };

  test('moves only the validators that the machines hold, and to none of those machines', () => {
    const fleet = makeFleet(three, { birch: {}, amber: {}, cedar: {} }, { cedar: {}, amber: {} });
    expect(planMoves(fleet, { kind: 'drain', nodes: [amber, birch] }, {})).toEqual({
      moves: [
        { validator: 'v1', from: amber, to: cedar, term: 1 },
        { validator: 'v2', from: birch, to: cedar, term: 1 },
      ],
      blocked: [],
    });
  });

  test('of an unknown machine does not move a holder that has left the configuration', () => {
    const fleet = [makeSubject('v1', two, { lease: makeLease({ holder: cedar }) })];
    expect(summarize(fleet, { kind: 'drain', nodes: [daisy] })).toEqual({});
  });

  test('fills the preferred spare, and then the next', () => {
    const nodes = { amber: {}, birch: { capacity: 1 }, cedar: { priority: 1, capacity: 2 } };
    const fleet = makeFleet(nodes, nodes, nodes, { cedar: {} });
    expect(summarize(fleet)).toEqual({ v1: 'cedar', v2: 'birch', v3: 'MachineFull' });
    expect(planMoves(fleet, drainAmber, {}).blocked[0]?.message).toEqual(
      wording('v3', 'cedar', 'birch'),
    );
  });

  test('leaves the last place to a validator that has no other', () => {
    const small = { ...two, birch: { capacity: 1 } };
    expect(summarize(makeFleet({ ...small, cedar: {} }, small))).toEqual({
      v1: 'cedar',
      v2: 'birch',
    });
  });

  test('can be limited to one target', () => {
    expect(summarize(makeFleet(three, two), { ...drainAmber, to: cedar })).toEqual({
      v1: 'cedar',
      v2: 'NoStandby',
    });
  });

  const subject = makeSubject('v1', two);
  const unfinished = wording('v1', 'term 2', 'FENCING');
  test.each<[string, Partial<MoveSubject>, string, string]>([
    [
      'ActiveActive',
      { config: { ...subject.config, custody: 'gate' }, lease: undefined },
      wording('v1', 'amber'),
      'baton gate show v1',
    ],
    ['NotEnrolled', { lease: undefined }, wording('v1', 'amber'), 'baton doctor v1'],
    [
      'Paused',
      { paused: { by: robin, reason: 'upgrade' } },
      wording('v1', 'robin'),
      'baton resume v1',
    ],
    ['Unsettled', { lease: fencing() }, unfinished, 'baton status v1'],
    [
      'Unsettled',
      { lease: fencing({ holder: birch, candidate: amber }) },
      unfinished,
      'baton status v1',
    ],
    ['Unsettled', { lease: fencing({ claim: endClaim }) }, wording('v1'), 'baton status v1'],
    ['NotReady', { silent: [birch] }, wording('v1', 'birch'), 'baton doctor v1'],
    ['NotReady', { quarantined: [birch] }, wording('v1', 'birch'), 'baton doctor v1'],
    [
      'OwnKey',
      { reports: { [birch]: makeReport({ node: birch, distress: 'OwnKey: it has one.' }) } },
      expect.stringContaining('birch') as string,
      expect.stringContaining('--hand-over') as string,
    ],
  ])('reports %s (case %#)', (code, options, message, next) => {
    expect(planMoves([{ ...subject, ...options }], drainAmber, {})).toEqual({
      moves: [],
      blocked: [{ validator: 'v1', node: amber, code, message, next }],
    });
  });

  test.each<[Partial<MoveGoal>, string]>([
    [{ nodes: [amber, birch] }, wording('v1')],
    [{ to: cedar }, wording('v1', 'cedar')],
    [{ to: daisy }, wording('v1', daisy)],
  ])('says where a standby is missing for %j', (change, message) => {
    const goal = { ...drainAmber, ...change } as MoveGoal;
    expect(planMoves(makeFleet(two, { cedar: {} }), goal, {}).blocked).toEqual([
      {
        validator: 'v1',
        node: amber,
        code: 'NoStandby',
        message,
        next: wording('baton node add NODE'),
      },
    ]);
  });

  test('blames the drain of a standby only if nothing else is in the way', () => {
    const explain = (nodes: Nodes) =>
      planMoves([makeSubject('v1', nodes, { silent: [cedar] })], drainAmber, { [birch]: 'drained' })
        .blocked;
    expect(explain(two)).toMatchObject([{ code: 'Drained', next: 'baton drain birch --undo' }]);
    expect(explain(three)).toMatchObject([
      {
        code: 'NotReady',
        message: wording('v1', 'cedar', 'birch'),
      },
    ]);
  });

  test('a lost machine is not blocked by a drain if a draining standby is only silent', () => {
    const fleet = [makeSubject('v1', three, { silent: [cedar] })];
    const drains = { [birch]: 'drained', [cedar]: 'draining' } as const;
    expect(summarize(fleet, { kind: 'lost-machine', nodes: [amber] }, drains)).toEqual({
      v1: 'NotReady',
    });
  });

  test('lists the validators in order, whatever the order of the fleet', () => {
    const fleet = ['v2', 'v3', 'v1'].map((id) => makeSubject(id, two));
    expect(planMoves(fleet, drainAmber, {}).moves.map(({ validator }) => validator)).toEqual([
      'v1',
      'v2',
      'v3',
    ]);
  });

  test("needs a standby with the stack's settings, and a lost machine one with a compatible build", () => {
    const { chain, custody } = subject.config;
    const digest = digestSettings({ chain, custody, onControlPlaneLoss: 'other', keyId: 'k' });
    const plan = (build: string) => {
      const reports = { [amber]: makeReport(), [birch]: makeReport({ node: birch, build }) };
      return (['drain', 'lost-machine'] as const).map(
        (kind) => summarize([{ ...subject, reports }], { kind, nodes: [amber] })['v1'],
      );
    };
    expect(plan(appendProtocols('b1', digest))).toEqual(['NotReady', 'birch']);
    expect(plan('b2 (protocols 2-3)')).toEqual(['birch', 'NotReady']);
  });

  test('goes to no machine that is being drained, unlike the failovers of a lost machine', () => {
    const drains = { [birch]: 'draining' as const };
    const fleet = makeFleet(two, three);
    expect(summarize(fleet, drainAmber, drains)).toEqual({ v1: 'Drained', v2: 'cedar' });
    expect(summarize(fleet, { kind: 'lost-machine', nodes: [amber] }, drains)).toEqual({
      v1: 'birch',
      v2: 'cedar',
    });
  });
});

describe('a return', () => {
  const away = { birch: {}, amber: { priority: 2, capacity: 2 }, cedar: { priority: 1 } };
  const home = { amber: { priority: 2 }, birch: {} };

  test('moves only to the preferred node, within its capacity', () => {
    const fleet = makeFleet(away, away, home, { birch: {}, amber: {} });
    expect(summarize(fleet, { kind: 'return' })).toEqual({ v1: 'amber', v2: 'MachineFull' });
    expect(summarize(fleet, { kind: 'return', validators: ['v2' as ValidatorId] })).toEqual({
      v2: 'amber',
    });
  });

  test('leaves an active-active validator alone', () => {
    const config = { ...makeSubject('v1', away).config, custody: 'gate' } as const;
    expect(summarize([{ config, lease: undefined }], { kind: 'return' })).toEqual({});
  });

  test('waits for a preferred node that is not ready', () => {
    expect(summarize([makeSubject('v1', away, { silent: [amber] })], { kind: 'return' })).toEqual({
      v1: 'NotReady',
    });
  });
});

test('a list of one move agrees with Assess', async () => {
  const standby = fc.record({
    priority: fc.nat(2),
    site: fc.constantFrom('fra', 'ams', undefined),
    height: fc.constantFrom(90, 99, 100),
    drain: fc.constantFrom(undefined, undefined, 'draining' as const, 'drained' as const),
  });
  const standbys = fc.record({ birch: standby, cedar: standby, daisy: standby });
  await fc.assert(
    fc.property(standbys, fc.boolean(), (byName, isLost) => {
      const entries = Object.entries(byName);
      const ids = [birch, cedar, daisy];
      const nodes = entries.map(
        ([name, { priority, site }]) =>
          [name, { priority, ...(site && { labels: { site } }) }] as const,
      );
      const reports = Object.fromEntries(
        ids.map((id, index) => [id, makeReport({ height: entries[index]?.[1].height ?? null })]),
      );
      const drains = Object.fromEntries(ids.map((id, index) => [id, entries[index]?.[1].drain]));
      const subject = makeSubject(
        'hub-1',
        { amber: { labels: { site: 'fra' } }, ...Object.fromEntries(nodes) },
        { reports },
      );
      const request = { ...byHand, kind: isLost ? ('failover' as const) : ('switchover' as const) };
      const assessment = assessRequest(
        makeAssessInput({ config: subject.config, reports, drains, head: 100, request }),
      );
      const { moves } = planMoves(
        [subject],
        { kind: isLost ? 'lost-machine' : 'drain', nodes: [amber] },
        drains,
      );
      expect(moves[0]?.to).toBe(
        assessment.decision === 'proceed' ? assessment.plan.candidate : undefined,
      );
    }),
  );
});
