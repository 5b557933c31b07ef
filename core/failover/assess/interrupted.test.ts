import { describe, expect, test } from 'vitest';
import { byHand, byWatch, makeAssessInput, noApprovers } from '../../../test/support/assess.ts';
import {
  amber,
  at,
  birch,
  cedar,
  fencing,
  makeConfig,
  makeLease,
  makeReport,
  proof,
  run,
  t,
} from '../../../test/support/core.ts';
import { wording } from '../../../test/support/message-matchers.ts';
import type { ValidatorConfig } from '../../config/config.ts';
import { endClaim, type Lease } from '../../safety/lease.ts';
import { assessRequest } from './assess.ts';
import type { AssessInput } from './assess-input.ts';
import { maxAttempts, upsertAttempt, type Attempt } from '../attempts.ts';
import { findRestriction, isUnproven, planRestart, planResumption } from './interrupted.ts';

const base = makeConfig();
const inMode = (mode: ValidatorConfig['policy']['mode']): ValidatorConfig => ({
  ...base,
  nodes: [...base.nodes.slice(0, 2), { ...base.nodes[1]!, id: cedar, name: 'cedar' }],
  policy: { ...base.policy, mode },
});
const reports = {
  [amber]: makeReport({ signing: false, floor: 2 }),
  [birch]: makeReport({ node: birch, signing: false, height: 99 }),
  [cedar]: makeReport({ node: cedar, signing: false }),
};
const fenced = fencing({ phase: 'FENCED', evidence: proof() });
const sickHolder = { ...reports, [amber]: { ...reports[amber]!, distress: 'UnitDead: it died' } };

/** Amber is fenced in term 2, birch is its candidate, and the execution `one` has ended. */
const assess = (overrides: Partial<AssessInput> = {}) =>
  assessRequest(
    makeAssessInput({
      config: inMode('approve'),
      lease: fenced,
      reports,
      request: { ...byWatch, execution: run('two') },
      ...overrides,
    }),
  );

const summarize = (overrides: Partial<AssessInput>): string => {
  const result = assess(overrides);
  if (result.decision === 'refused') return result.settle ? 'settles' : result.code;
  const { candidate, resumes } = result.plan;
  return [
    inMode('auto').nodes.find(({ id }) => id === candidate)?.name,
    resumes?.keepsTerm === true ? 'same term' : 'new term',
    ...(result.approvalRequired ? ['asks'] : []),
  ].join(', ');
};

const makeAttempt = (execution: string, end: string, move: object | null = {}): Attempt => ({
  execution: run(execution),
  startedMs: 1,
  askedBy: 'watch',
  reason: 'Failing.',
  ...(move && { move: { basis: 'b', to: birch, lowersFloor: false, ...move } }),
  end: { name: end, atMs: 2, what: '', next: '', answeredBy: ['alex'], downMs: null },
});
const declined = [makeAttempt('one', 'AttestationDeclined')];
const denied = [makeAttempt('other', 'Denied'), makeAttempt('one', 'ReleaseFailed')];
const fenceOnly = [makeAttempt('one', 'ReleaseFailed', { fencesOnly: true })];
const farRecord = {
  lease: { ...fenced, evidence: proof({ watermark: at(9_000, 0, 3) }) },
  duty: { kind: 'consensus' },
} as const;
const frozen = { open: [], last: 1, sentence: 'Frozen.' };
const paused = { by: 'robin', reason: 'Maintenance', atMs: 0 };
const recentMoves = [1, 2, 3].map((age) => ({ execution: `x${age}`, atMs: 100_000_000 - age }));

describe('a move whose execution has ended', () => {
  test.each<[string, Partial<AssessInput>, string]>([
    ['goes to its candidate', {}, 'birch, same term'],
    ['at the request of an operator too', { request: byHand }, 'birch, same term'],
    ['in mode watch', { config: inMode('watch') }, 'birch, same term'],
    ['with ApprovalRequired', { approvalAlways: true }, 'birch, same term'],
    ['without vantages', { verdict: 'unobservable', head: null }, 'birch, same term'],
    ['on a halted chain', { verdict: 'halted' }, 'birch, same term'],
    ['beyond the limits', { history: recentMoves }, 'birch, same term'],
    ['goes back if the candidate is silent', { silent: [birch] }, 'amber, same term'],
    ['also from quarantine', { silent: [birch], quarantined: [amber] }, 'amber, same term'],
    ['needs approval for a third node', { silent: [amber, birch] }, 'cedar, same term, asks'],
    [
      'also if an operator names it',
      { request: { ...byHand, to: cedar } },
      'cedar, same term, asks',
    ],
    [
      'prefers a third node to a sick holder',
      { config: inMode('auto'), silent: [birch], reports: sickHolder },
      'cedar, same term',
    ],
    [
      'prefers a sick holder to nobody',
      { silent: [birch, cedar], reports: sickHolder },
      'amber, same term',
    ],
    ['waits if every guard is silent', { silent: [amber, birch, cedar] }, 'CandidateNotReady'],
    [
      'takes no third node in mode watch',
      { config: inMode('watch'), silent: [amber, birch] },
      'CandidateNotReady',
    ],
    [
      'returns to a single node',
      { config: { ...base, nodes: base.nodes.slice(0, 1) }, lease: fencing({ candidate: amber }) },
      'amber, new term',
    ],
    ['starts a new term without a proof', { lease: fencing() }, 'birch, new term'],
    ['proves again if the chain shows signatures', { verdict: 'healthy' }, 'birch, new term'],
    [
      'proves again if an operator gives up on a far record',
      { ...farRecord, request: byHand },
      'birch, new term',
    ],
  ])('%s', (_, overrides, expected) => {
    expect(summarize(overrides)).toBe(expected);
  });

  test.each<[string, Partial<AssessInput>, string]>([
    ['a running execution', { claimRunning: true }, 'ClaimRunning'],
    ['a pause', { paused }, 'Paused'],
    ['a frozen fleet', { frozen }, 'FleetFrozen'],
    ['a dry run', { dryRun: true }, 'DryRun'],
    ['an ended lease', { lease: { ...fenced, claim: endClaim } }, 'NeedsOperator'],
    ['a lease that is being ended', { lease: fencing({ claim: endClaim }) }, 'NeedsOperator'],
    [
      'an ended lease, which an operator revives only with approval',
      { lease: { ...fenced, claim: endClaim }, request: byHand },
      'cedar, new term, asks',
    ],
    ['a record far above the head', farRecord, 'NeedsOperator'],
    ['a fence-only term, after the freeze', { attempts: fenceOnly }, 'NeedsOperator'],
    ['but not an operator', { attempts: fenceOnly, request: byHand }, 'birch, same term'],
    [
      'a declined attestation',
      { lease: fencing(), attempts: declined, silent: [amber] },
      'NeedsOperator',
    ],
    ['until the holder is back', { lease: fencing(), attempts: declined }, 'amber, new term'],
    ['a denied third node', { attempts: denied, silent: [amber, birch] }, 'NeedsOperator'],
    ['but not the approved one', { attempts: denied }, 'birch, same term'],
    [
      'a denial of this term only',
      { attempts: denied.toReversed(), silent: [amber, birch] },
      'cedar, same term, asks',
    ],
  ])('respects %s', (_, overrides, expected) => {
    expect(summarize(overrides)).toBe(expected);
  });

  test.each<[string, Partial<AssessInput>, boolean]>([
    ['if nobody is ready', {}, true],
    ['after a late command', { lease: fencing({ phase: 'RELEASED' }) }, true],
    [
      'after a fence without a proof',
      { lease: fencing(), attempts: [makeAttempt('one', 'Unfenceable')], silent: [amber] },
      true,
    ],
    ['not while the move can go on', { lease: fencing(), silent: [amber] }, false],
    ['not in a settled term', { lease: makeLease() }, false],
    ['not while paused', { paused }, false],
    ['not in a dry run', { dryRun: true }, false],
    ['not beside a running execution', { claimRunning: true }, false],
    ['not after a fence-only term', { attempts: fenceOnly }, false],
    [
      'for an ended lease on request',
      { lease: { ...fenced, claim: endClaim }, request: byHand },
      true,
    ],
    ['not for an ended lease otherwise', { lease: { ...fenced, claim: endClaim } }, false],
  ])("the holder's guard is started again %s", (_, overrides, expected) => {
    expect('restart' in assess({ silent: [amber, birch, cedar], ...overrides })).toBe(expected);
  });

  test('a denial outlasts any number of refusals', () => {
    const attempts = Array.from({ length: 2 * maxAttempts }, (_, index) =>
      makeAttempt(`retry-${index}`, 'Refused', null),
    ).reduce(upsertAttempt, denied);
    expect(attempts).toHaveLength(maxAttempts);
    expect(attempts[0]?.execution).toBe('retry-99');
    expect(summarize({ attempts, silent: [amber, birch] })).toBe('NeedsOperator');
  });

  test('the plan says what is left to do', () => {
    expect(assess().sentence).toEqual(wording('hub-1', 'amber', amber, 'birch', birch, 'term 2'));
  });
});

test('a holder that gave up its term gets a new one if no standby is ready', () => {
  const relinquished = { term: t(1), watermark: null };
  const state = {
    lease: makeLease(),
    reports: { ...reports, [amber]: makeReport({ relinquished }) },
  };
  expect(summarize(state)).toBe('cedar, new term, asks');
  expect(summarize({ ...state, silent: [birch, cedar] })).toBe('amber, new term, asks');
});

describe('a term that is still RELEASED', () => {
  const releasedAt = (atMs: number) =>
    fencing({ phase: 'RELEASED', holder: birch, releasedTerm: t(2), evidence: proof({ atMs }) });
  const lease = releasedAt(1);
  const signing = { lease, verdict: 'healthy' } as const;
  const gaveUp = (times: readonly number[]): Attempt[] =>
    times.map((atMs) =>
      makeAttempt(`after-${atMs}`, 'NotSigning', { unsettled: { execution: `at-${atMs}`, atMs } }),
    );

  test.each<[string, Partial<AssessInput>, string]>([
    ['is settled if its holder signs', signing, 'settles'],
    ['in mode watch', { ...signing, config: inMode('watch') }, 'settles'],
    ['beyond the limits', { ...signing, history: recentMoves }, 'settles'],
    ['without a standby', { ...signing, silent: [amber, cedar] }, 'settles'],
    ['by an operator too', { ...signing, request: byHand }, 'settles'],
    [
      'unless they name another node',
      { ...signing, request: { ...byHand, to: cedar } },
      'cedar, new term, asks',
    ],
    ['not while paused', { ...signing, paused }, 'Paused'],
    ['not in a dry run', { ...signing, dryRun: true }, 'DryRun'],
    ['not beside its execution', { ...signing, claimRunning: true }, 'ClaimRunning'],
    ['is left alone without vantages', { lease, verdict: 'unobservable' }, 'Unobservable'],
    ['is failed over from if its holder fails', { lease }, 'amber, new term, asks'],
    ['not in mode watch', { lease, config: inMode('watch') }, 'Watching'],
    [
      'not if its watermark is why a halted chain waits',
      {
        lease,
        verdict: 'halted',
        waitsFor: 'validator',
        reports: { ...reports, [birch]: makeReport({ node: birch, distress: 'FloorHolds: x' }) },
      },
      'NeedsOperator',
    ],
    ['not before the deadline of Verify', { lease: releasedAt(99_881_000) }, 'CoolDown'],
    ['but after it', { lease: releasedAt(99_880_000) }, 'amber, new term, asks'],
    [
      'only after the cool-down if its execution has tried what it could',
      {
        ...noApprovers,
        lease: releasedAt(99_880_000),
        attempts: [makeAttempt('one', 'NotSigning')],
      },
      'CoolDown',
    ],
    [
      'within the daily limit',
      {
        ...noApprovers,
        lease: releasedAt(90_000_000),
        history: [80_000_000, 70_000_000].map((atMs) => ({ execution: `x${atMs}`, atMs })),
      },
      'CircuitBreaker',
    ],
    ['twice in a row', { ...noApprovers, lease, attempts: gaveUp([2, 2]) }, 'amber, new term'],
    [
      'but not three times, however long ago',
      { ...noApprovers, lease, attempts: gaveUp([2, 3]) },
      'CircuitBreaker',
    ],
    [
      'until a move has settled',
      {
        ...noApprovers,
        lease: releasedAt(9),
        attempts: gaveUp([2, 3]),
        history: [{ execution: 'x', atMs: 5 }],
      },
      'amber, new term',
    ],
  ])('%s', (_, overrides, expected) => {
    expect(summarize(overrides)).toBe(expected);
  });

  test('is settled on behalf of its own execution, and names the node to rejoin', () => {
    expect(assess({ ...signing, quarantined: [amber] })).toMatchObject({
      settle: { term: 2, claim: 'one', holder: birch, oldHolder: amber },
    });
    expect(assess(signing)).toMatchObject({ settle: { oldHolder: null } });
  });
});

/** Applies one rule to the lease in which amber is fenced, unless another is given. */
const apply = <T>(
  rule: (input: AssessInput, lease: Lease) => T,
  overrides: Partial<AssessInput>,
): T =>
  rule(
    makeAssessInput({ config: inMode('approve'), reports, ...overrides }),
    overrides.lease ?? fenced,
  );
const onward = { ...byWatch, onward: { first: birch, tried: [amber] } };

test.each<[string, Partial<AssessInput>, boolean]>([
  ['the record is near the head', { ...farRecord, head: 8_999 }, true],
  [
    'the record is near the starting watermark',
    { ...farRecord, lease: { ...farRecord.lease, watermark: at(8_999, 0, 3) } },
    true,
  ],
  ['the head is unknown', { ...farRecord, head: null }, true],
  ['the numbering of duties is unknown', { lease: farRecord.lease }, true],
  ['the proof has no record', { duty: farRecord.duty }, true],
  ['the fleet is frozen', { frozen }, false],
  ['a node has seen a later term', { reports: { [cedar]: makeReport({ floor: 3 }) } }, false],
  [
    'the check of the table shows that',
    { here: { problem: null, reports: [makeReport({ floor: 3 })] } },
    false,
  ],
])('whether a resumed move keeps its term if %s', (_, overrides, keepsTerm) => {
  expect(apply(planResumption, overrides)).toEqual({ claim: 'one', keepsTerm });
});

describe('what Baton leaves to an operator', () => {
  const heldByWatermark = {
    lease: fencing({ phase: 'RELEASED' }),
    verdict: 'halted',
    reports: { [amber]: makeReport({ distress: 'FloorHolds: x' }) },
  } as const;
  const needsOperator = (sentence: string, next = 'baton failover hub-1') => ({
    code: 'NeedsOperator',
    sentence,
    next,
  });
  const afterDenial = needsOperator(wording('term 2'));

  test.each<[string, Partial<AssessInput>, string[], object]>([
    [
      'a starting watermark that stops the holder',
      heldByWatermark,
      [],
      needsOperator(wording('term 2'), 'baton status hub-1'),
    ],
    ['a term that only fenced', { attempts: fenceOnly }, [], needsOperator(wording('term 2'))],
    ['a record far above the head', farRecord, [], needsOperator(wording())],
    ['a declined attestation', { attempts: declined }, [amber], needsOperator(wording('term 2'))],
    [
      'mode watch',
      { config: inMode('watch') },
      [amber, birch],
      {
        code: 'CandidateNotReady',
        sentence: wording('term 2'),
        next: 'baton failover hub-1',
      },
    ],
    ['a denial', { attempts: denied }, [amber, birch], afterDenial],
    [
      'a denial, if the move has left the journal',
      { attempts: denied.slice(0, 1) },
      [amber, birch],
      afterDenial,
    ],
    [
      'a denial among other attempts',
      { attempts: [makeAttempt('last', 'Refused'), ...denied] },
      [amber, birch],
      afterDenial,
    ],
  ])('%s limits who may get the key', (_, overrides, allowed, refusal) => {
    const restriction = apply(findRestriction, overrides);
    expect(restriction?.refusal).toEqual(refusal);
    expect([amber, birch, cedar].filter((node) => restriction?.allows(node))).toEqual(allowed);
  });

  test.each<[string, Partial<AssessInput>]>([
    [
      'the watermark stops the holder of a settled term',
      { ...heldByWatermark, lease: makeLease() },
    ],
    ['no move is interrupted, even in mode watch', { lease: makeLease(), config: inMode('watch') }],
    ['the chain goes on despite the watermark', { ...heldByWatermark, verdict: 'failing' }],
    ['the execution itself moves on from that holder', { ...heldByWatermark, request: onward }],
    ['the holder reports no such watermark', { ...heldByWatermark, reports }],
    [
      'the attempt has neither plan nor end',
      { attempts: [{ ...makeAttempt('one', '', null), end: undefined }] },
    ],
  ])('nothing is limited if %s', (_, overrides) => {
    expect(apply(findRestriction, overrides)).toBeNull();
  });
});

test.each<[string, Partial<AssessInput>, boolean]>([
  ['no fence worked', {}, true],
  ['nobody attested', { attempts: [makeAttempt('one', 'AttestationExpired')] }, true],
  ['the execution ended otherwise', { attempts: [makeAttempt('one', 'Aborted')] }, false],
  [
    'only another execution failed to fence',
    { attempts: [makeAttempt('other', 'Unfenceable')] },
    false,
  ],
  ['a proof has arrived since', { lease: fenced }, false],
  ['an operator asks', { request: byHand }, false],
  ['the holder reports again', { silent: [birch] }, false],
])('whether a fence is left without a proof if %s', (_, overrides, expected) => {
  const state = {
    lease: fencing(),
    attempts: [makeAttempt('one', 'Unfenceable')],
    silent: [amber],
  };
  expect(apply(isUnproven, { ...state, ...overrides })).toBe(expected);
});

describe("a restart of the holder's guard", () => {
  test.each<[string, Partial<AssessInput>]>([
    ['in an interrupted move', {}],
    ['if the request names the holder', { request: { ...byHand, to: amber } }],
    ['if only the holder may get the key', { attempts: declined }],
    [
      'if an attester may have fenced it',
      { config: { ...base, policy: { ...base.policy, evidence: ['attested'] } } },
    ],
  ])('is planned %s', (_, overrides) => {
    expect(apply(planRestart, overrides)).toEqual({ term: 2, claim: 'one', node: amber });
  });
  test.each<[string, Partial<AssessInput>]>([
    [
      'without a fence command',
      { config: { ...base, policy: { ...base.policy, evidence: ['relinquished'] } } },
    ],
    ['for a new holder', { lease: { ...fenced, phase: 'RELEASED' } }],
    [
      'for a reinstated holder that does not fail',
      { lease: fencing({ phase: 'RELEASED' }), verdict: 'suspect' },
    ],
    ['if the request names another node', { request: { ...byHand, to: birch } }],
    ['if the execution moves on', { request: onward }],
    ['for a lower starting watermark', { request: { ...byHand, lowerFloor: true } }],
    ['while the fleet is frozen', { frozen }],
    ['in a dry run', { dryRun: true }],
  ])('is not planned %s', (_, overrides) => {
    expect(apply(planRestart, overrides)).toBeUndefined();
  });
});
