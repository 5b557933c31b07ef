import { describe, expect, test } from 'vitest';
import { byHand, byWatch, makeAssessInput } from '../../../test/support/assess.ts';
import {
  amber,
  birch,
  cedar,
  fencing,
  makeLease,
  makeReport,
  run,
  t,
} from '../../../test/support/core.ts';
import { wording } from '../../../test/support/message-matchers.ts';
import { daisy, makePlaced, makeSubject, type Nodes } from '../../../test/support/placement.ts';
import { nodeName } from '../../config/config.ts';
import { endClaim, type Lease } from '../../safety/lease.ts';
import { assessRequest, type Assessment } from '../assess/assess.ts';
import type { AssessInput } from '../assess/assess-input.ts';
import { countPlacesInUse, type Reservation } from './capacity.ts';
import {
  compareNodes,
  findPreferredNode,
  findUnavailability,
  getPriority,
  listOccupiedNodes,
} from './placement.ts';

const three: Nodes = { amber: {}, birch: {}, cedar: {} };
const two: Nodes = { amber: {}, birch: {} };
const site = (name: string): Record<string, unknown> => ({ labels: { site: name } });
const switchover = { ...byHand, kind: 'switchover' as const };
const full = { held: 2, capacity: 2 };

const assess = (nodes: Nodes, options: Partial<AssessInput> = {}): Assessment => {
  const { config, reports } = makeSubject('hub-1', nodes);
  return assessRequest(
    makeAssessInput({ config, ...options, reports: { ...reports, ...options.reports } }),
  );
};
const choose = (nodes: Nodes, options: Partial<AssessInput> = {}): string => {
  const assessment = assess(nodes, options);
  return assessment.decision === 'proceed'
    ? nodeName(makePlaced('hub-1', nodes), assessment.plan.candidate)
    : assessment.code;
};

describe('the order of candidates', () => {
  const cedarAhead = { reports: { [cedar]: makeReport({ node: cedar, height: 101 }) } };
  const onward = (kind: 'failover' | 'switchover'): Partial<AssessInput> => ({
    lease: makeLease({ holder: birch, phase: 'RELEASED', claim: run('one'), term: t(2) }),
    request: { ...byWatch, kind, onward: { first: amber, tried: [birch] } },
  });
  test.each<[string, Nodes, Partial<AssessInput>, string]>([
    ['without the fields, the first in the file', three, {}, 'birch'],
    ['without the fields, the highest', three, cedarAhead, 'cedar'],
    ['priority before height', { ...three, birch: { priority: 1 } }, cedarAhead, 'birch'],
    [
      'the highest ready priority',
      { ...three, cedar: { priority: 9 } },
      { silent: [cedar] },
      'birch',
    ],
    [
      'another site before height',
      { amber: site('fra'), birch: site('ams'), cedar: site('fra') },
      cedarAhead,
      'birch',
    ],
    [
      'priority before site',
      { amber: site('fra'), birch: site('ams'), cedar: { ...site('fra'), priority: 1 } },
      {},
      'cedar',
    ],
    [
      'an unknown site before the same',
      { amber: site('fra'), birch: site('fra'), cedar: {} },
      {},
      'cedar',
    ],
    [
      'another site before an unknown one',
      { amber: site('fra'), birch: {}, cedar: site('ams') },
      {},
      'cedar',
    ],
    ['sites mean nothing if the holder has none', { ...three, cedar: site('ams') }, {}, 'birch'],
    [
      'an interrupted move keeps its candidate',
      { ...three, cedar: { priority: 9 } },
      { lease: fencing() },
      'birch',
    ],
    [
      'the node that failed comes last, whatever its priority',
      { ...three, amber: { priority: 9 } },
      onward('failover'),
      'cedar',
    ],
    [
      "an onward move avoids both failed nodes' sites",
      { amber: site('fra'), birch: site('ams'), cedar: site('fra'), daisy: site('lon') },
      onward('failover'),
      'daisy',
    ],
    [
      'no move back to a preferred node while the holder signs',
      { ...two, birch: { priority: 9 } },
      { verdict: 'healthy' },
      'Recovered',
    ],
  ])('%s', (_, nodes, options, expected) => {
    expect(choose(nodes, options)).toBe(expected);
  });

  describe('with drained and full machines', () => {
    const preferBirch = { ...three, birch: { priority: 9 } };
    const draining = { drains: { [birch]: 'draining' as const } };
    const drained = { drains: { [birch]: 'drained' as const } };
    const relinquished = makeReport({ relinquished: { term: t(1) } as never });
    const refused = 'CandidateNotReady';
    test.each<[string, Nodes, Partial<AssessInput>, string]>([
      ['any other node before one that is draining', preferBirch, draining, 'cedar'],
      ['a draining one as the last resort', three, { ...draining, silent: [cedar] }, 'birch'],
      [
        'a drained one after all others',
        preferBirch,
        { drains: { ...drained.drains, [cedar]: 'draining' } },
        'cedar',
      ],
      ['no switchover to a draining one', two, { ...draining, request: switchover }, refused],
      ['nor with --to', three, { ...draining, request: { ...switchover, to: birch } }, refused],
      [
        "nor an operator's failover of a validator that signs",
        two,
        { ...draining, request: byHand, verdict: 'healthy' },
        refused,
      ],
      [
        'back to the draining machine if its target does not sign',
        two,
        { ...onward('failover'), drains: { [amber]: 'draining' } },
        'amber',
      ],
      [
        'an interrupted move goes back before it goes to a draining one',
        two,
        { ...draining, lease: fencing() },
        'amber',
      ],
      [
        'the holder gets its key back on a drained, full machine',
        two,
        {
          drains: { [amber]: 'drained', [birch]: 'draining' },
          loads: { [amber]: full },
          reports: { [amber]: relinquished },
        },
        'amber',
      ],
      ['the next node if one is full', preferBirch, { loads: { [birch]: full } }, 'cedar'],
      ['the last free place', preferBirch, { loads: { [birch]: { ...full, held: 1 } } }, 'birch'],
      [
        'an interrupted move has its place',
        two,
        { loads: { [birch]: full }, lease: fencing() },
        'birch',
      ],
    ])('%s', (_, nodes, options, expected) => {
      expect(choose(nodes, options)).toBe(expected);
    });

    test('only a plan for the last resort says so', () => {
      expect(assess(two, draining)).toMatchObject({
        plan: { lastResort: true },
        sentence: wording('birch'),
      });
      expect(assess(three, draining)).not.toHaveProperty('plan.lastResort');
    });

    test('a refusal names the next command', () => {
      expect(assess(two, { ...drained, request: switchover })).toMatchObject({
        sentence: wording('birch'),
        next: 'baton drain birch --undo',
      });
      expect(assess(two, { loads: { [birch]: full } })).toMatchObject({
        sentence: wording('birch'),
        next: wording('birch'),
      });
    });
  });
});

test('a validator is away only from a node with a higher priority', () => {
  const config = makePlaced('hub-1', {
    amber: {},
    birch: { priority: 5 },
    cedar: { priority: 5 },
    daisy: { priority: 1 },
  });
  const preferred = [amber, birch, cedar, daisy].map((id) => findPreferredNode(config, id)?.name);
  expect(preferred).toEqual(['birch', undefined, undefined, 'birch']);
  expect(findPreferredNode(makePlaced('hub-1', two), birch)).toBeNull();
});

test('a node that has left the configuration has no priority', () => {
  expect(getPriority(makePlaced('hub-1', { amber: { priority: 5 } }), cedar)).toBe(0);
});

test('a node without a report ranks last, also if the holder has left the configuration', () => {
  const reports = { [cedar]: { height: 1 } };
  const compare = compareNodes(makePlaced('hub-1', three), { leaving: [daisy], reports });
  expect([amber, cedar, birch].toSorted(compare)).toEqual([cedar, amber, birch]);
  expect(compare(amber, birch)).toBe(0);
});

test('a lease takes a place for its candidate only during the move', () => {
  const config = makePlaced('hub-1', two);
  expect(listOccupiedNodes(config, makeLease({ candidate: birch }))).toEqual([amber]);
  expect(listOccupiedNodes(config, fencing({ phase: 'FENCED', claim: endClaim }))).toEqual([]);
});

describe('an unavailable machine', () => {
  const find = (facts: Partial<AssessInput>, lease: Lease | undefined) =>
    findUnavailability(
      { config: makePlaced('hub-1', three), drains: {}, loads: {}, ...facts },
      lease,
      birch,
      {
        isDown: false,
      },
    );

  test('that is being drained says how to end the drain', () => {
    expect(find({ drains: { [birch]: 'draining' } }, makeLease())).toEqual({
      code: 'Drained',
      reason: wording(),
      next: 'baton drain birch --undo',
    });
  });
  test.each<[string, Lease | undefined]>([
    ['a validator without a lease', undefined],
    ['a move to another node', fencing({ candidate: cedar })],
    ['the candidate of a move that is over', makeLease({ candidate: birch })],
  ])('that is full has no place for %s', (_, lease) => {
    expect(find({ loads: { [birch]: full } }, lease)).toEqual({
      code: 'MachineFull',
      reason: wording(),
      next: wording('birch', 'baton switchover', 'baton apply validators.yaml'),
    });
  });
});

describe('a place on birch', () => {
  const config = makePlaced('hub-2', two);
  const reserved = { term: t(1), claim: run('enrol'), expiresAtMs: 1_001 };
  test.each<[string, Lease | undefined, Reservation | undefined, number]>([
    ['is not used by a standby', makeLease(), undefined, 0],
    ['is used by the holder', makeLease({ holder: birch }), undefined, 1],
    ['is used by the candidate of a move', fencing(), undefined, 1],
    [
      'is used by the holder until the key is released',
      fencing({ holder: birch, candidate: amber }),
      undefined,
      1,
    ],
    [
      'is not used by an ended lease',
      fencing({ holder: birch, phase: 'FENCED', claim: endClaim }),
      undefined,
      0,
    ],
    ['is used by a reservation', makeLease(), reserved, 1],
    ['is counted once', fencing(), reserved, 1],
    ['is free once the lease has gone elsewhere', fencing({ candidate: cedar }), reserved, 0],
    [
      'is free once the reservation has expired',
      makeLease(),
      { ...reserved, expiresAtMs: 1_000 },
      0,
    ],
  ])('%s', (_, lease, reservation, expected) => {
    expect(countPlacesInUse({ ids: [birch] }, [{ config, lease, reservation }], 1_000)).toBe(
      expected,
    );
  });

  test('is used by an active-active member, and by a prepared validator that signs there', () => {
    const tenants = [
      { ...config, custody: 'gate' as const },
      { ...config, holder: 'birch' },
      config,
    ].map((tenant) => ({ config: tenant, lease: undefined, reservation: undefined }));
    expect(countPlacesInUse({ ids: [birch] }, tenants, 0)).toBe(2);
  });
});
