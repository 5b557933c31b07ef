import { describe, expect, test } from 'vitest';
import { byHand, byWatch, makeAssessInput } from '../../../test/support/assess.ts';
import {
  amber,
  at,
  birch,
  cedar,
  fencing,
  makeLease,
  makeReport,
  t,
} from '../../../test/support/core.ts';
import { wording } from '../../../test/support/message-matchers.ts';
import { daisy, makeSubject, type Nodes } from '../../../test/support/placement.ts';
import { appendProtocols } from '../../guard/builds.ts';
import { summarizeRecipients } from '../../guard/fee-recipients.ts';
import { digestSettings } from '../../guard/settings-digest.ts';
import type { NodeId } from '../../safety/ids.ts';
import type { Lease } from '../../safety/lease.ts';
import type { NodeReport } from '../../safety/report.ts';
import type { AssessInput } from './assess-input.ts';
import { checkLowering, chooseCandidate } from './candidate.ts';

type Change = Partial<AssessInput> & { readonly nodes?: Nodes };

/** amber is the holder, and birch and cedar are ready. */
const choose = ({ nodes = { amber: {}, birch: {}, cedar: {} }, ...change }: Change) => {
  const { config, reports } = makeSubject('hub-1', nodes);
  const input = makeAssessInput({ config, ...change, reports: { ...reports, ...change.reports } });
  return chooseCandidate(input, input.lease as Lease);
};
const report = (node: NodeId, fields: Partial<NodeReport>): Change => ({
  reports: { [node]: makeReport({ node, ...fields }) },
});

const relinquished = { term: t(1), watermark: null };
const frozen = { open: [], last: 1, sentence: 'Frozen.' };
const switchover = { ...byHand, kind: 'switchover' } as const;
const onlyDraining = { drains: { [cedar]: 'draining' }, silent: [amber, birch] } as const;
const preferringBirch = { nodes: { amber: {}, birch: { priority: 1 }, cedar: {} } };
const idle = { dutyRequests: 'missing' } as const;
const paying = (digit: string) => ({
  feeRecipients: { summary: summarizeRecipients(new Map([['0xa1', `0x${digit.repeat(40)}`]])) },
});
const site = (name: string) => ({ labels: { site: name } });

test.each<[string, Change, NodeId | null]>([
  [
    'a standby before a holder that gave up, whatever its priority',
    { ...report(amber, { relinquished }), nodes: { amber: { priority: 9 }, birch: {} } },
    birch,
  ],
  [
    'the approved candidate before the holder',
    { lease: fencing(), nodes: { amber: { priority: 9 }, birch: {} } },
    birch,
  ],
  [
    'the approved candidate on a draining machine before a third node',
    { lease: fencing(), drains: { [birch]: 'draining' }, silent: [amber] },
    birch,
  ],
  [
    'not the holder of a move that still runs',
    { lease: fencing(), claimRunning: true, silent: [birch, cedar] },
    null,
  ],
  [
    'not the holder of an interrupted move without a report',
    { lease: fencing(), reports: { [amber]: undefined }, silent: [birch, cedar] },
    null,
  ],
  [
    'not an unready holder that gave up',
    { ...report(amber, { relinquished, synced: false }), silent: [birch, cedar] },
    null,
  ],
  [
    'not the holder while frozen, if there is a standby',
    { ...report(amber, { relinquished }), frozen, silent: [birch, cedar] },
    null,
  ],
  [
    'a single node that gave up, even while frozen',
    { ...report(amber, { relinquished }), frozen, nodes: { amber: {} } },
    amber,
  ],
  [
    'no return of an interrupted move while frozen',
    { lease: fencing(), frozen, request: { ...byHand, to: amber } },
    null,
  ],
  [
    'a quarantined holder before a third node',
    { lease: fencing(), silent: [birch], quarantined: [amber] },
    amber,
  ],
  [
    'a draining machine for an interrupted move',
    { ...onlyDraining, lease: fencing(), verdict: 'healthy' },
    cedar,
  ],
  [
    'a draining machine for a switchover that must go on',
    { ...onlyDraining, request: { ...switchover, onward: { first: birch, tried: [] } } },
    cedar,
  ],
  [
    'no standby that is stuck where the holder stopped',
    {
      ...report(cedar, { height: 101 }),
      nodes: { amber: {}, birch: { priority: 1 }, cedar: {} },
      obstacle: { kind: 'outage', height: 100 },
    },
    cedar,
  ],
  [
    "the first holder's site after a switchover, where nothing has failed",
    {
      nodes: { amber: site('ams'), birch: site('fra'), cedar: site('fra'), daisy: site('lon') },
      request: { ...switchover, onward: { first: birch, tried: [amber] } },
    },
    cedar,
  ],
  [
    'a draining machine before the node that failed',
    {
      nodes: { amber: {}, birch: {}, daisy: {} },
      drains: { [daisy]: 'draining' },
      request: { ...byWatch, onward: { first: birch, tried: [amber] } },
    },
    daisy,
  ],
  [
    'a standby that was seen to work before a preferred one that was not',
    { ...preferringBirch, guardFacts: { [birch]: idle } },
    cedar,
  ],
  [
    'a standby that was seen not to work, rather than none in an outage',
    { guardFacts: { [birch]: idle }, silent: [cedar] },
    birch,
  ],
  [
    'no such standby while the holder signs',
    { guardFacts: { [birch]: idle }, silent: [cedar], request: byHand, verdict: 'healthy' },
    null,
  ],
  [
    'a standby whose facts cannot be read, in an outage',
    { guardFacts: { [birch]: null }, silent: [cedar] },
    birch,
  ],
  [
    'for a switchover, a standby that pays the same address',
    {
      ...preferringBirch,
      guardFacts: { [amber]: paying('a'), [birch]: paying('b'), [cedar]: paying('a') },
      request: switchover,
    },
    cedar,
  ],
  [
    'in an outage, also one that pays another',
    { guardFacts: { [amber]: paying('a'), [birch]: paying('b') }, silent: [cedar] },
    birch,
  ],
])('chooses %s', (_, change, expected) => {
  expect(choose(change).candidate).toBe(expected);
});

describe('a guard with another outage policy', () => {
  const chooseWith = (node: NodeId, request: AssessInput['request']) => {
    const { chain, custody } = makeAssessInput().config;
    const digest = digestSettings({ chain, custody, onControlPlaneLoss: 'other', keyId: 'k' });
    const reports = {
      [amber]: makeReport({ relinquished }),
      [node]: makeReport({ node, relinquished, build: appendProtocols('b1', digest) }),
    };
    return choose({ reports, request: { ...request, to: node } }).candidate;
  };
  test('takes a failover, but no switchover', () => {
    expect([chooseWith(birch, byHand), chooseWith(birch, switchover)]).toEqual([birch, null]);
  });
  test('may still get a new term if it is the holder', () => {
    expect(chooseWith(amber, switchover)).toBe(amber);
  });
});

test.each([
  ['OwnKey', amber, 'NoCandidate'],
  ['KeyUnknown', amber, 'NoCandidate'],
  ['NotHandedOver', amber, 'NoCandidate'],
  ['OwnKey', birch, 'NoCandidate'],
  ['KeyUnknown', birch, cedar],
  ['NotHandedOver', birch, cedar],
])('with %s on %s the choice is %s', (code, node, expected) => {
  const { candidate, results } = choose(report(node, { distress: `${code}: see the node.` }));
  expect(candidate ?? results.at(-1)?.refusal?.code).toBe(expected);
});

test('a refusal advises on the first machine that is unavailable', () => {
  const { results } = choose({ silent: [birch, cedar], drains: { [cedar]: 'drained' } });
  expect(results.at(-1)?.refusal).toEqual({
    code: 'CandidateNotReady',
    sentence: wording('birch', 'cedar'),
    next: 'baton drain cedar --undo',
  });
});

test.each([
  ['network', amber],
  ['others', null],
] as const)(
  'who gets a lower starting watermark if the halted chain waits for %s',
  (waitsFor, expected) => {
    const input = makeAssessInput({ waitsFor, awaited: at(101, 0, 2), request: byHand });
    expect(checkLowering(input, makeLease({ watermark: at(102, 0, 3) })).candidate).toBe(expected);
  },
);
