import { describe, expect, test } from 'vitest';
import { isDrainMove } from '../failover/execution-names.ts';
import { drainId, makeBatch, proposeMove } from '../../test/support/batch.ts';
import { birch, fencing, makeConfig, makeLease, robin, run, t } from '../../test/support/core.ts';
import { makeDrain } from '../../test/support/drain.ts';
import { wording } from '../../test/support/message-matchers.ts';
import type { Attempt } from '../failover/attempts.ts';
import { isReportedByDrain, isSettledByMove, listMoveProgress, type MoveFacts } from './moves.ts';
import type { Drain } from './record.ts';

const execution = run(`hub-1.t1.drain-${drainId}`);
const running: Attempt = { execution, startedMs: 0, askedBy: robin, reason: 'Kernel update.' };
const ended = (name: string): Attempt => ({
  ...running,
  end: { name, atMs: 1, what: 'It went wrong.', next: 'baton fix', answeredBy: [], downMs: null },
});
const onBirch = { term: t(2), holder: birch, candidate: birch, claim: execution };
const untouched = makeLease();
const taken = fencing({ claim: execution });
const released = makeLease({ ...onBirch, phase: 'RELEASED' });
const overtaken = fencing({ claim: run('by-hand') });

test.each([
  [`hub-1.t1.drain-${drainId}`, true],
  [`hub-1.t12.return-${drainId}`, true],
  [`hub-1.t1.lost-machine-${drainId}`, false],
  [`hub-1.t1.drain-${drainId}0`, false],
  ['hub-1.t1.drain-a', false],
  [`hub-1.t1.by-hand-drain-${drainId}`, false],
])('%s is a move of a drain or a return: %s', (name, expected) => {
  expect(isDrainMove(name)).toBe(expected);
});

describe('the notice of the list', () => {
  test.each(['ApprovalInvalid', 'PlanChanged', 'Refused'])(
    'covers a move that ended as %s, unless it took the term',
    (name) => {
      expect(isReportedByDrain(ended(name), untouched)).toBe(true);
      expect(isReportedByDrain(ended(name), undefined)).toBe(true);
      expect(isReportedByDrain(ended(name), taken)).toBe(false);
    },
  );

  test.each([
    ['another failure', ended('TakeTermFailed')],
    ['a move that still runs', running],
    ['a move outside any list', { ...ended('Refused'), execution: run('by-hand') }],
  ])('does not cover %s', (_, attempt) => {
    expect(isReportedByDrain(attempt, untouched)).toBe(false);
  });
});

test('a move has settled only if its own term is held by its target', () => {
  const move = { ...proposeMove(makeConfig()), validator: untouched.validator, config: '' };
  const leases = [
    makeLease(onBirch),
    released,
    makeLease({ ...onBirch, claim: run('by-hand') }),
    makeLease({ claim: execution }),
    undefined,
  ];
  expect(leases.map((lease) => isSettledByMove(lease, move, execution))).toEqual([
    true,
    false,
    false,
    false,
    false,
  ]);
});

describe('the state of a move', () => {
  const batch = makeBatch();
  const failure = { state: 'failed', message: 'It went wrong.', next: 'baton fix' };
  const skipped = { state: 'skipped', message: wording() };
  const [moving, moved] = [{ state: 'moving' }, { state: 'moved' }];
  const yielded = [
    ...['ApprovalInvalid', 'Joined', 'PlanChanged', 'Refused'],
    ...['Replaced', 'StaleTerm', 'Withdrawn'],
  ].map((name): [string, MoveFacts, object] => [
    `ended as ${name} because it was overtaken`,
    { lease: overtaken, attempt: ended(name) },
    skipped,
  ]);

  test.each<[string, MoveFacts, object]>([
    ['has not begun', { lease: untouched }, { state: 'waiting' }],
    ['has recorded its plan', { lease: untouched, attempt: running }, moving],
    ['has taken the term', { lease: taken }, moving],
    ['has released the key', { lease: released }, moving],
    ['has settled', { lease: makeLease(onBirch) }, moved],
    ['has settled, with a later error', { lease: makeLease(onBirch), attempt: ended('X') }, moved],
    ['was refused', { lease: untouched, attempt: ended('Refused') }, failure],
    ['brought no signature', { lease: released, attempt: ended('NotSigning') }, failure],
    [
      'released the key of a validator without duties',
      { lease: released, attempt: ended('NotSigning'), isInactive: true },
      { state: 'moved', message: wording() },
    ],
    ['still fences a validator without duties', { lease: taken, isInactive: true }, moving],
    [
      'went back',
      { lease: makeLease({ term: t(3), claim: execution }) },
      {
        state: 'failed',
        message: wording(),
        next: `baton explain ${execution}`,
      },
    ],
    ['was overtaken before its turn', { lease: overtaken }, skipped],
    ['was overtaken while it ran', { lease: overtaken, attempt: running }, skipped],
    [
      'was overtaken by a move to the same node, without duties',
      { lease: { ...released, claim: run('by-hand') }, isInactive: true },
      skipped,
    ],
    ...yielded,
    ['failed before another took over', { lease: overtaken, attempt: ended('X') }, failure],
    ['ended well before the next term', { lease: overtaken, attempt: ended('Done') }, moved],
    ['settled before the next term', { lease: overtaken, wasSettled: true }, moved],
    ['has lost its validator', { lease: undefined }, { state: 'skipped', message: wording() }],
    [
      'has a malformed item',
      { lease: undefined, malformed: 'The lease is malformed.' },
      { state: 'failed', message: 'The lease is malformed.', next: 'baton status hub-1' },
    ],
  ])('that %s', (_, known, outcome) => {
    const facts = new Map([['hub-1', known]]);
    expect(listMoveProgress({ drain: makeDrain(), batch, facts, nowMs: 0 })).toEqual([
      { ...batch.moves[0], execution, wave: 1, ...outcome },
      { ...batch.moves[1], execution: `hub-2.t1.drain-${drainId}`, wave: 2, state: 'waiting' },
    ]);
  });

  const end = { state: 'cancelled', atMs: 6_000, message: '', next: '' } as const;
  test.each<[string, Partial<Drain>, number, string[]]>([
    ['while the list runs', {}, 95_000, ['moving', 'waiting']],
    ['while its execution may still record a plan', { end }, 94_999, ['moving', 'not-started']],
    ['once it would have recorded one', { end }, 95_000, ['not-started', 'not-started']],
  ])('without a trace follows from its turn %s', (_, changes, nowMs, states) => {
    const drain = makeDrain({ started: 1, advancedAtMs: 5_000, ...changes });
    const moves = listMoveProgress({ drain, batch, facts: new Map(), nowMs });
    expect(moves.map(({ state }) => state)).toEqual(states);
  });
});
