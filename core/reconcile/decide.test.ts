import { readFileSync } from 'node:fs';
import { describe, expect, test } from 'vitest';
import {
  amber,
  birch,
  fencing,
  makeConfig,
  makeLease,
  makeReport,
  proof,
  robin,
  run,
  t,
  v,
} from '../../test/support/core.ts';
import { wording } from '../../test/support/message-matchers.ts';
import { refusalCodes } from '../failover/assess/assess-input.ts';
import type { Attempt } from '../failover/attempts.ts';
import { retryName } from '../failover/execution-names.ts';
import { endClaim, type Lease } from '../safety/lease.ts';
import { epochMs, formatUtc } from '../safety/time.ts';
import { decide, type Observed, type Reason } from './decide.ts';
import { toExecutionStatus, type ExecutionStatus } from './executions.ts';
import { verdictStates, type Observation, type VerdictState } from '../watch/verdict.ts';

const beganMs = 1_000_000;
const endMs = beganMs + 20_000;
const hourMs = 3_600_000;
const first = run('hub-1.t1.cafe');
const again = (after: string, term = 1) =>
  retryName({ validator: v, term: t(term), after: run(after) });
const move = { basis: 'b', to: birch, lowersFloor: false };

/** A failing validator whose nodes are not synced, an hour after its last execution ended. */
const observe = (changes: Partial<Observed> = {}): Observed => ({
  config: makeConfig({ policy: { mode: 'auto' } }),
  verdict: 'failing',
  details: 'Failing.',
  samples: [],
  head: 100,
  holderDown: false,
  lease: makeLease(),
  paused: false,
  attempts: [],
  history: [],
  reports: {
    [amber]: makeReport({ synced: false }),
    [birch]: makeReport({ node: birch, synced: false }),
  },
  silent: [],
  quarantined: [],
  drains: {},
  loads: {},
  obstacle: null,
  requested: null,
  executions: new Map(),
  episode: 'cafe',
  beganMs,
  paged: true,
  nowMs: epochMs(endMs + hourMs),
  ...changes,
});

const open = (changes: Partial<Attempt> = {}): Attempt => ({
  execution: first,
  startedMs: beganMs + 10_000,
  askedBy: 'watch',
  reason: 'Failing.',
  ...changes,
});

const ended = (name: string, changes: Partial<Attempt> = {}, end: object = {}): Attempt => ({
  ...open(changes),
  end: { name, code: null, atMs: endMs, what: '', next: '', answeredBy: [], downMs: null, ...end },
});
const refused = (code: string, changes: Partial<Attempt> = {}): Attempt =>
  ended('Refused', changes, { code });
const denied = (changes: Partial<Attempt> = {}, end: object = {}): Attempt =>
  ended('Denied', { move, ...changes }, { answeredBy: ['alex'], ...end });
const asking = (changes: Partial<Attempt> = {}): Attempt =>
  open({ move: { ...move, answerByMs: endMs + 2 * hourMs }, ...changes });

const leases = {
  HELD: makeLease(),
  FENCING: fencing({ claim: first }),
  FENCED: fencing({ claim: first, phase: 'FENCED', evidence: proof() }),
  RELEASED: fencing({ claim: first, phase: 'RELEASED', holder: birch, evidence: proof() }),
} satisfies Record<Lease['phase'], Lease>;
const unfinishedPhases = ['FENCING', 'FENCED', 'RELEASED'] as const;

const listKinds = (observed: Observed): string[] =>
  decide(observed).actions.map(({ kind }) => kind);

/** The time from the last end until the first start, found by bisection. Null if none follows. */
const findDelayMs = (changes: Partial<Observed>): number | null => {
  const startsAfter = (ms: number): boolean =>
    listKinds(observe({ ...changes, nowMs: epochMs(endMs + ms) })).includes('start');
  let low = 0;
  let high = 48 * hourMs;
  if (!startsAfter(high)) return null;
  while (low < high) {
    const middle = Math.floor((low + high) / 2);
    if (startsAfter(middle)) high = middle;
    else low = middle + 1;
  }
  return low;
};

describe('each phase and verdict, with no execution running', () => {
  const expected: Record<Lease['phase'], Record<VerdictState, Reason>> = {
    HELD: {
      healthy: 'Healthy',
      suspect: 'NotDown',
      failing: 'Failover',
      halted: 'NotDown',
      unobservable: 'NotDown',
      inactive: 'NotDown',
    },
    FENCING: {
      healthy: 'FinishTerm',
      suspect: 'FinishTerm',
      failing: 'FinishTerm',
      halted: 'FinishTerm',
      unobservable: 'FinishTerm',
      inactive: 'FinishTerm',
    },
    FENCED: {
      healthy: 'FinishTerm',
      suspect: 'FinishTerm',
      failing: 'FinishTerm',
      halted: 'FinishTerm',
      unobservable: 'FinishTerm',
      inactive: 'FinishTerm',
    },
    RELEASED: {
      healthy: 'SettleTerm',
      suspect: 'NotDown',
      failing: 'Retry',
      halted: 'NotDown',
      unobservable: 'NotDown',
      inactive: 'NotDown',
    },
  };
  const cases = (['HELD', ...unfinishedPhases] as const).flatMap((phase) =>
    verdictStates.map((verdict) => ({ phase, verdict, reason: expected[phase][verdict] })),
  );
  const observeCase = (
    { phase, verdict }: (typeof cases)[number],
    changes: Partial<Observed> = {},
  ): Observed =>
    observe({
      lease: leases[phase],
      verdict,
      attempts: phase === 'HELD' ? [] : [ended('FenceFailed', { move })],
      ...changes,
    });

  test.each(cases)('$phase and $verdict: $reason', (row) => {
    const { reason, actions } = decide(observeCase(row));
    expect(reason).toBe(row.reason);
    const name = row.phase === 'HELD' ? first : again(first, 2);
    const isNewMove = reason === 'Failover' || reason === 'Retry';
    expect(actions).toEqual(
      reason === 'Healthy' || reason === 'NotDown'
        ? []
        : [{ kind: 'start', name, isNewMove, replaces: null }],
    );
  });
  test.each(cases)(
    '$phase and $verdict: nothing starts during a pause, or for an ended lease',
    (row) => {
      expect(listKinds(observeCase(row, { paused: true }))).toEqual([]);
      const lease = { ...leases[row.phase], claim: endClaim };
      expect(decide(observeCase(row, { lease }))).toMatchObject({ reason: 'Retired', actions: [] });
    },
  );
  test.each(cases)(
    '$phase and $verdict: mode watch only finishes what an operator began',
    (row) => {
      const config = makeConfig({ policy: { mode: 'watch' } });
      const finishes = row.reason === 'FinishTerm' || row.reason === 'SettleTerm';
      expect(listKinds(observeCase(row, { config }))).toEqual(finishes ? ['start'] : []);
    },
  );
  test.each(cases.filter(({ phase }) => phase !== 'HELD'))(
    '$phase and $verdict: a term is left to the execution that owns it',
    (row) => {
      for (const attempts of [[], [open({ move })]]) {
        expect(listKinds(observeCase(row, { attempts }))).toEqual([]);
      }
    },
  );
  test('a validator without a lease starts nothing', () => {
    expect(decide(observe({ lease: undefined }))).toMatchObject({
      reason: 'NotEnrolled',
      actions: [],
    });
  });
});

describe('each way in which an execution ends', () => {
  const { States: states } = JSON.parse(
    readFileSync(new URL('../../statemachines/failover.asl.json', import.meta.url), 'utf8'),
  ) as { States: Record<string, { Type: string }> };
  const endNames = Object.keys(states).filter((name) =>
    ['Fail', 'Succeed'].includes(states[name]?.Type ?? ''),
  );
  const slow = new Set([
    ...['Expired', 'AttestationExpired', 'AttestationDeclined', 'Denied'],
    ...[
      'CircuitBreaker',
      'DryRun',
      'EvidenceImpossible',
      'KeyMissing',
      'NeedsOperator',
      'NoCandidate',
      'TableReplaced',
    ],
  ]);
  const endings = [
    ...[...endNames, 'Aborted', 'TimedOut', 'Lost', 'FromANewerRelease'].map((name) => ({
      reason: name,
      attempt: name === 'Denied' ? denied() : ended(name, { move }),
    })),
    ...refusalCodes.map((code) => ({ reason: code, attempt: refused(code) })),
  ];
  const cleared: Record<string, number> = { Paused: 125, FleetFrozen: 125, Watching: 3_750 };

  test.each(endings)('$reason', ({ reason, attempt }) => {
    const delayMs = cleared[reason] ?? (slow.has(reason) ? 60_000 : 2_000);
    const attempts = [attempt];
    const holds = reason === 'Denied' || reason === 'DryRun';
    expect(findDelayMs({ attempts, silent: [amber] })).toBe(holds ? null : delayMs);
    expect(findDelayMs({ attempts, lease: leases.RELEASED })).toBe(holds ? null : delayMs);
    // Assess decides what an unfinished move may still do after a denial.
    expect(findDelayMs({ attempts, lease: leases.FENCING })).toBe(delayMs);
    expect(findDelayMs({ attempts, lease: leases.FENCED, verdict: 'healthy' })).toBe(delayMs);
    expect(
      findDelayMs({ attempts, lease: leases.RELEASED, verdict: 'healthy' }),
    ).toBeLessThanOrEqual(delayMs);
    expect(findDelayMs({ attempts, verdict: 'healthy' })).toBeNull();
  });

  test.each<[object | undefined, string | undefined]>([
    [{ status: 'RUNNING' }, undefined],
    [{ status: 'PENDING_REDRIVE' }, undefined],
    [{ status: 'ABORTED', error: 'Denied' }, 'Aborted'],
    [{ status: 'TIMED_OUT' }, 'TimedOut'],
    [{ status: 'FAILED', error: 'FenceFailed' }, 'FenceFailed'],
    [undefined, 'Lost'],
  ])('an owner that recorded no end and is %j', (found, name) => {
    const status = toExecutionStatus(found && { status: '', stoppedMs: endMs, ...found }, endMs);
    for (const attempts of [[], [open({ move })]]) {
      const { actions } = decide(
        observe({ lease: leases.FENCING, attempts, executions: new Map([[first, status]]) }),
      );
      expect(actions).toMatchObject(
        name === undefined
          ? []
          : [
              { kind: 'record', attempt: { execution: first, end: { name, atMs: endMs } } },
              { kind: 'start', name: again(first, 2) },
            ],
      );
    }
  });

  test('an execution that left no trace is retried, unless it was denied', () => {
    const observeEnd = (status: ExecutionStatus): Observed =>
      observe({ requested: first, executions: new Map([[first, status]]) });
    expect(decide(observeEnd({ state: 'running' })).reason).toBe('Running');
    expect(decide(observeEnd({ state: 'ended', name: 'Denied', atMs: endMs })).reason).toBe(
      'Denied',
    );
    expect(
      decide(observeEnd({ state: 'ended', name: 'AssessFailed', atMs: endMs })).actions,
    ).toMatchObject([{ kind: 'record' }, { kind: 'start', name: again(first), replaces: first }]);
  });
});

describe('the back-off', () => {
  const standbyReady = { [birch]: makeReport({ node: birch }) };
  const notReady = [refused('CandidateNotReady', { folded: 30 })];
  const unfenceable = {
    lease: leases.FENCING,
    attempts: [ended('Unfenceable', { move, folded: 30 })],
  };
  const relinquished = (term: number) => ({
    [amber]: makeReport({ relinquished: { term: t(term), watermark: null } }),
  });
  const settled = (...agoMs: number[]) =>
    agoMs.map((ms) => ({ execution: `e${ms}`, atMs: endMs - ms }));
  const { coolDownMs } = makeConfig().timing;
  const twoADay = makeConfig({ policy: { mode: 'auto', maxPerDay: 2 } });

  test.each<[string, Partial<Observed>, number | null]>([
    [
      'doubles',
      {
        attempts: [
          refused('Unobservable', { execution: again(first), folded: 1 }),
          refused('Unobservable'),
        ],
      },
      8_000,
    ],
    [
      'starts again for a new kind of failure',
      { attempts: [ended('TakeTermFailed', { execution: again(first) }), ...notReady] },
      2_000,
    ],
    ['is bounded', { attempts: notReady }, 120_000],
    [
      'is bounded for a lasting cause',
      { attempts: [refused('NoCandidate', { folded: 30 })] },
      600_000,
    ],
    [
      'is bounded for unanswered requests',
      { attempts: [ended('Expired', { move, folded: 30 })] },
      1_800_000,
    ],
    [
      'ignores a request that joined another',
      { attempts: [ended('Joined', { execution: run('b') }), ended('Expired', { move })] },
      60_000,
    ],
    ['shrinks when a standby is ready', { attempts: notReady, reports: standbyReady }, 7_500],
    [
      'stays while that standby is silent',
      { attempts: notReady, reports: standbyReady, silent: [birch] },
      120_000,
    ],
    [
      'stays while it is in quarantine',
      { attempts: notReady, reports: standbyReady, quarantined: [birch] },
      120_000,
    ],
    ['stays while it lags', { attempts: notReady, reports: standbyReady, head: 9_000 }, 120_000],
    [
      'shrinks when the fenced holder could sign again',
      { attempts: notReady, lease: leases.FENCED, reports: { [amber]: makeReport() } },
      7_500,
    ],
    [
      'shrinks when the lost holder gives up its term',
      { ...unfenceable, reports: relinquished(2) },
      7_500,
    ],
    [
      'stays if it gave up only an earlier term',
      { ...unfenceable, reports: relinquished(1) },
      120_000,
    ],
    [
      'ends with the cool-down',
      { attempts: [refused('CoolDown')], history: settled(15_000) },
      coolDownMs - 15_000,
    ],
    [
      'ends with the daily limit',
      {
        config: twoADay,
        attempts: [refused('CircuitBreaker')],
        history: settled(hourMs, 20 * hourMs, 30 * hourMs),
      },
      4 * hourMs,
    ],
    [
      "does not apply to an operator's refused request",
      { attempts: [refused('NoCandidate', { askedBy: robin, execution: run('b') })] },
      0,
    ],
    [
      'does not apply to an earlier outage',
      { attempts: [ended('Expired', { execution: run('b') }, { atMs: beganMs - 1 })] },
      0,
    ],
  ])('%s', (_, changes, delayMs) => {
    expect(findDelayMs(changes)).toBe(delayMs);
  });
});

describe('a denial', () => {
  const earlier = denied({ execution: run('hub-1.t1.old') }, { atMs: beganMs - 15_000 });
  test.each<[string, Partial<Observed>, Reason]>([
    [
      'holds after a request that joined it',
      { attempts: [ended('Joined', { execution: run('b'), move }), denied()] },
      'Denied',
    ],
    [
      'holds for a watcher that saw the outage begin later',
      { attempts: [denied()], beganMs: endMs + 1 },
      'Denied',
    ],
    [
      "holds after an operator's refused request",
      { attempts: [refused('Paused', { execution: run('b'), askedBy: robin }), denied()] },
      'Denied',
    ],
    [
      'ends when an operator moves after all',
      {
        attempts: [
          ended('TakeTermFailed', { execution: run('b'), askedBy: robin, move }),
          denied(),
        ],
      },
      'Retry',
    ],
    [
      'by the requester only withdraws the request',
      { attempts: [denied({ askedBy: robin }, { answeredBy: ['robin'] })] },
      'Retry',
    ],
    [
      'holds for a watcher with another episode and a clock that is ahead',
      { attempts: [denied()], episode: 'beef', beganMs: endMs + 4_000 },
      'Denied',
    ],
    [
      'holds for a watcher whose own execution joined the request',
      {
        attempts: [ended('Joined', { move }), denied({ execution: run('hub-1.t1.beef') })],
        beganMs: endMs + 60_000,
      },
      'Denied',
    ],
    [
      "of an operator's move does not hold for a failure seconds later",
      { attempts: [denied({ askedBy: robin })], episode: 'beef', beganMs: endMs + 4_000 },
      'Failover',
    ],
    ['ends with its outage', { attempts: [earlier] }, 'Failover'],
    [
      'ends with its outage in an unsettled term too',
      { attempts: [earlier], lease: { ...leases.RELEASED, claim: earlier.execution } },
      'Retry',
    ],
  ])('%s', (_, changes, reason) => {
    expect(decide(observe(changes)).reason).toBe(reason);
  });
});

describe('an open execution', () => {
  const healthy = { verdict: 'healthy' } as const;
  const settledLease = makeLease({ term: t(2), claim: first });
  const attests = makeConfig({ policy: { evidence: ['relinquished', 'attested'] } });
  const returned = {
    config: attests,
    lease: leases.FENCING,
    attempts: [open({ move, askedBy: robin })],
    reports: { [amber]: makeReport({ relinquished: { term: t(2), watermark: null } }) },
  };
  test.each<[string, Partial<Observed>, Reason]>([
    ['is waited for while it asks for approval', { attempts: [asking()] }, 'Running'],
    [
      "is waited for if it is an operator's request",
      { attempts: [asking({ askedBy: robin })] },
      'Running',
    ],
    [
      'is not waited for if it waits for a quiet time',
      {
        attempts: [
          open({ execution: run('hub-1.t1.by-hand-1'), askedBy: robin, move, startedMs: 1 }),
        ],
      },
      'Failover',
    ],
    [
      'is not waited for once it has settled its term',
      { attempts: [asking()], lease: settledLease, history: [{ execution: first, atMs: endMs }] },
      'Failover',
    ],
    ['is withdrawn when the validator recovers', { ...healthy, attempts: [asking()] }, 'Recovered'],
    [
      'is withdrawn during a pause too',
      { ...healthy, attempts: [asking()], paused: true },
      'Recovered',
    ],
    ['is withdrawn if the journal lacks it', { ...healthy, requested: first }, 'Recovered'],
    [
      'is withdrawn if the new holder signs after all',
      { ...healthy, attempts: [asking()], lease: leases.RELEASED },
      'Recovered',
    ],
    ['stays after one signature', { verdict: 'suspect', attempts: [asking()] }, 'NotDown'],
    [
      'stays while nobody can see the chain',
      { verdict: 'unobservable', attempts: [asking()] },
      'NotDown',
    ],
    [
      'stays if an operator requested it',
      { ...healthy, attempts: [asking({ askedBy: robin })] },
      'Healthy',
    ],
    [
      'stays if a fenced term must be finished',
      { ...healthy, attempts: [asking()], lease: leases.FENCING },
      'Running',
    ],
    ['needs no attestation once the holder has relinquished', returned, 'HolderRelinquished'],
    [
      'still needs one if the policy accepts nothing else',
      { ...returned, config: makeConfig({ policy: { evidence: ['attested'] } }) },
      'Running',
    ],
  ])('%s', (_, changes, reason) => {
    const decision = decide(observe(changes));
    expect(decision.reason).toBe(reason);
    const purpose = { Recovered: 'approval', HolderRelinquished: 'attestation' }[reason as string];
    expect(decision.actions.filter(({ kind }) => kind === 'withdraw')).toEqual(
      purpose ? [{ kind: 'withdraw', execution: first, purpose }] : [],
    );
  });
});

describe('a request to give an interrupted move to a third node', () => {
  const execution = again(first, 2);
  const earlier = ended('ReleaseFailed', { move });
  const attempts = [asking({ execution }), earlier];
  const reports = { [birch]: makeReport({ node: birch }) };
  test.each<[string, Partial<Observed>, Reason]>([
    ['stays while neither of the first two is ready', {}, 'Running'],
    ['is withdrawn when the candidate is ready', { reports }, 'NodeReturned'],
    [
      'is withdrawn when the holder is ready',
      { reports: { [amber]: makeReport() } },
      'NodeReturned',
    ],
    [
      "stays if it is an operator's",
      { reports, attempts: [asking({ execution, askedBy: robin }), earlier] },
      'Running',
    ],
    [
      'is withdrawn only once',
      {
        reports,
        attempts: [
          asking({ execution }),
          ended('Withdrawn', { execution: run('b'), move }),
          earlier,
        ],
      },
      'Running',
    ],
  ])('%s', (_, changes, reason) => {
    const decision = decide(observe({ lease: leases.FENCED, attempts, ...changes }));
    expect(decision.reason).toBe(reason);
    expect(decision.actions).toEqual(
      reason === 'Running' ? [] : [{ kind: 'withdraw', execution, purpose: 'approval' }],
    );
  });
});

describe('a retry', () => {
  test('has the same name for watchers with different episodes and clocks', () => {
    const attempts = [refused('CandidateNotReady')];
    const other = { episode: 'beef', beganMs: beganMs + 900, nowMs: epochMs(endMs + 9_000) };
    expect(decide(observe({ attempts, ...other }))).toEqual(decide(observe({ attempts })));
    expect(decide(observe({ attempts })).message).toEqual(
      wording(again(first), first, 'CandidateNotReady'),
    );
  });
  test('skips a name that was used by an execution that yielded', () => {
    const attempts = [
      ended('Replaced', { execution: again(first), move }),
      refused('Unobservable'),
    ];
    expect(decide(observe({ attempts })).actions).toMatchObject([{ name: again(again(first)) }]);
  });
  test.each<[string, Attempt, string | null]>([
    ['an expired request', ended('Expired', { move }), first],
    ['a refusal just before the term is taken', refused('KeyServiceFailed', { move }), first],
    ['an execution that recorded no end', open(), first],
    ["nothing after an operator's move", ended('Expired', { move, askedBy: robin }), null],
    ['nothing after a refusal by Assess', refused('CandidateNotReady'), null],
  ])('takes over the hourly slot of %s', (_, attempt, replaces) => {
    expect(decide(observe({ attempts: [attempt] })).actions).toMatchObject([{ replaces }]);
  });
});

const settling = {
  lease: makeLease({ term: t(2), claim: first, evidence: proof({ atMs: endMs }) }),
  attempts: [open()],
  history: [],
};

const reinstated = { ...settling, lease: makeLease({ term: t(3), claim: first }) };

test.each<[string, Partial<Observed>, Reason]>([
  ['is older than the move', { nowMs: epochMs(endMs + 19_999) }, 'JustMoved'],
  ['began as the move settled', { nowMs: epochMs(endMs + 9_000), beganMs: endMs }, 'Failover'],
  [
    'follows a move that is missing from the history',
    { nowMs: epochMs(endMs), history: [{ execution: 'b', atMs: endMs }] },
    'Failover',
  ],
  ['is read between the two writes of Settle', { ...settling, nowMs: epochMs(endMs) }, 'Running'],
  [
    'is read between them after a long Verify',
    { ...settling, nowMs: epochMs(endMs + 600_000) },
    'Running',
  ],
  ['is read while Settle records a reinstated holder', reinstated, 'Running'],
  [
    'follows a Settle that died with a reinstated holder',
    {
      ...reinstated,
      executions: new Map([[first, { state: 'ended', name: 'Aborted', atMs: endMs }]]),
      nowMs: epochMs(endMs + 600_000),
    },
    'Failover',
  ],
  [
    'follows a Settle that died',
    {
      ...settling,
      executions: new Map([[first, { state: 'ended', name: 'Aborted', atMs: endMs }]]),
      nowMs: epochMs(endMs + 600_000),
    },
    'Failover',
  ],
  [
    'meets an unsettled lease',
    {
      nowMs: epochMs(endMs + 9_000),
      lease: leases.RELEASED,
      attempts: [ended('SettleFailed', { move })],
    },
    'Retry',
  ],
  ['has outlasted its window', { nowMs: epochMs(endMs + 20_000) }, 'Failover'],
  ['is about a new outage', { nowMs: epochMs(endMs + 9_000), beganMs: endMs + 1 }, 'Failover'],
])('after a settled move, a failing verdict that %s', (_, changes, reason) => {
  const lease = makeLease({ term: t(2), holder: birch, claim: first });
  const history = [{ execution: first, atMs: endMs }];
  expect(decide(observe({ lease, history, ...changes })).reason).toBe(reason);
});

test('a withdrawn request is repeated later if its holder is back than if it is still lost', () => {
  const attempts = [ended('Withdrawn', { move })];
  expect([findDelayMs({ attempts }), findDelayMs({ attempts, silent: [amber] })]).toEqual([
    30_000, 2_000,
  ]);
});

const alertOnly = makeConfig({ policy: { mode: 'watch' } });

describe('the message of a decision', () => {
  const retry = again(first, 2);
  const interrupted = { attempts: [ended('FenceFailed', { move })] };
  test.each<[Reason, string, Partial<Observed>]>([
    ['Healthy', wording(), { verdict: 'healthy' }],
    ['Healthy', wording(), { verdict: 'healthy', lease: undefined }],
    ['NotDown', wording(), { verdict: 'suspect', holderDown: true }],
    ['AlertOnly', wording(), { config: alertOnly }],
    ['AlertOnly', wording(), { config: { ...makeConfig(), custody: 'gate' } }],
    ['NotEnrolled', wording(), { lease: undefined }],
    ['Retired', wording(), { lease: fencing({ claim: endClaim }) }],
    ['Paused', wording(), { paused: true }],
    ['Running', wording(first, retry), { lease: leases.FENCING, requested: retry }],
    ['Denied', wording(first), { attempts: [denied()] }],
    ['DryRun', wording(), { attempts: [refused('DryRun')] }],
    [
      'BackingOff',
      wording(first, formatUtc(endMs + 60_000)),
      { attempts: [ended('Expired', { move })], nowMs: epochMs(endMs) },
    ],
    [
      'JustMoved',
      wording(),
      { history: [{ execution: 'enrol', atMs: endMs }], nowMs: epochMs(endMs) },
    ],
    ['Failover', wording(first), { verdict: 'halted', holderDown: true }],
    ['FinishTerm', wording(retry, 'term 2', 'FENCING'), { ...interrupted, lease: leases.FENCING }],
    [
      'SettleTerm',
      wording(retry, 'term 2'),
      { ...interrupted, lease: leases.RELEASED, verdict: 'healthy' },
    ],
  ])('%s (case %#)', (reason, message, changes) => {
    expect(decide(observe(changes))).toMatchObject({ reason, message });
  });
});

test('finishing a term takes over no hourly slot', () => {
  const execution = again(first, 2);
  const attempts = [ended('Expired', { execution, move }), ended('FenceFailed', { move })];
  expect(decide(observe({ lease: leases.FENCING, attempts })).actions).toEqual([
    { kind: 'start', name: again(execution, 2), isNewMove: false, replaces: null },
  ]);
});

describe('a page', () => {
  const rounds = (count: number, east: Observation = 'unobservable') =>
    Array.from({ length: count }, () => ({ observations: { east } }));
  const blind = (...samples: Observed['samples']): Partial<Observed> => ({
    verdict: 'unobservable',
    samples,
  });

  test.each<[string, Partial<Observed>]>([
    ['a failure that starts no execution', { config: alertOnly }],
    ['a halted chain', { verdict: 'halted' }],
    ['six unobservable rounds', blind(...rounds(6))],
    ['six unobservable rounds after a signature', blind(...rounds(7, 'signing'), ...rounds(6))],
    ['six misses that too few vantages confirm', blind(...rounds(6, 'failing'))],
  ])('is sent once for %s, and not during a pause', (_, changes) => {
    expect(listKinds(observe({ ...changes, paged: false }))).toEqual(['page']);
    expect(listKinds(observe({ ...changes, paged: true }))).toEqual([]);
    expect(listKinds(observe({ ...changes, paged: false, paused: true }))).toEqual([]);
  });

  test.each<[string, Partial<Observed>]>([
    ['a failure that an execution will report', {}],
    ['a suspicion', { config: alertOnly, verdict: 'suspect' }],
    ['five unobservable rounds', blind(...rounds(5))],
    ['five unobservable rounds after a signature', blind(...rounds(1, 'signing'), ...rounds(5))],
    ['a healthy validator', { verdict: 'healthy', samples: rounds(6) }],
  ])('is not sent for %s', (_, changes) => {
    expect(listKinds(observe({ ...changes, paged: false }))).not.toContain('page');
  });
});
