import { describe, expect, test } from 'vitest';
import { drainId, makeBatch, proposeMove } from '../../test/support/batch.ts';
import {
  amber,
  birch,
  cedar,
  fencing,
  makeConfig,
  makeLease,
  robin,
  run,
  t,
} from '../../test/support/core.ts';
import { makeDrain, makeDrainRecord, makeTenant } from '../../test/support/drain.ts';
import { wording } from '../../test/support/message-matchers.ts';
import type { MoveFacts } from '../drain/moves.ts';
import type { Tenant } from '../drain/obstacles.ts';
import {
  endDrain,
  excludeStrictly,
  getExcludedNodes,
  addDrain,
  type Drain,
} from '../drain/record.ts';
import { listWaveSizes } from '../drain/waves.ts';
import type { Attempt } from '../failover/attempts.ts';
import type { Frozen } from '../failover/limits/breaker.ts';
import type { BatchId, ValidatorId } from '../safety/ids.ts';
import { epochMs, formatUtc } from '../safety/time.ts';
import {
  decideDrain,
  getStrictSinceMs,
  isReadyToConfirm,
  maxSettleMs,
  type DrainStep,
  type ObservedDrain,
} from './drain.ts';

const config = makeConfig();
const getName = (number: number) => run(`hub-${number}.t1.drain-${drainId}`);

const makeAttempt = (number: number, end?: string): Attempt => ({
  execution: getName(number),
  startedMs: 0,
  askedBy: robin,
  reason: 'Kernel update.',
  ...(end && {
    end: { name: end, atMs: 1, what: end, next: 'baton status', answeredBy: [], downMs: null },
  }),
});

const birchDrained = { version: 1, exclusions: [{ node: birch, drain: drainId }], drains: [] };
const onBirch = { term: t(2), holder: birch, candidate: birch };
const states = {
  untouched: () => ({ lease: makeLease() }),
  fencing: (number) => ({ lease: fencing({ claim: getName(number) }) }),
  released: (number) => ({
    lease: makeLease({ ...onBirch, claim: getName(number), phase: 'RELEASED' }),
  }),
  moved: (number) => ({ lease: makeLease({ ...onBirch, claim: getName(number) }) }),
  reinstated: (number) => ({ lease: makeLease({ term: t(3), claim: getName(number) }) }),
  denied: (number) => ({ lease: makeLease(), attempt: makeAttempt(number, 'Denied') }),
  byHand: () => ({ lease: makeLease({ ...onBirch, claim: run('by-hand') }) }),
  overtaken: (number) => ({ lease: fencing(), attempt: makeAttempt(number, 'StaleTerm') }),
  movedAndFailing: () => ({ lease: fencing({ term: t(3) }), wasSettled: true }),
  notSigning: (number) => ({
    lease: makeLease({ ...onBirch, claim: getName(number), phase: 'RELEASED' }),
    attempt: makeAttempt(number, 'NotSigning'),
  }),
  jailed: (number) => ({
    lease: makeLease({ ...onBirch, claim: getName(number), phase: 'RELEASED' }),
    attempt: makeAttempt(number, 'NotSigning'),
    isInactive: true,
  }),
  retired: () => ({ lease: undefined }),
} satisfies Record<string, (number: number) => MoveFacts>;
type State = keyof typeof states;

/** @param known the states of the first moves. Unless `started` says otherwise, all have begun. */
const observe = (
  total: number,
  known: readonly State[],
  options: Partial<ObservedDrain> & { entry?: Partial<Drain> } = {},
): ObservedDrain => {
  const drain = makeDrain({ started: known.length, ...options.entry });
  const moves = Array.from({ length: total }, (_, index) =>
    proposeMove({ ...config, id: `hub-${index + 1}` as ValidatorId }),
  );
  return {
    record: makeDrainRecord(drain),
    drain,
    batch: makeBatch({ moves }),
    moves: new Map(known.map((state, index) => [`hub-${index + 1}`, states[state](index + 1)])),
    approval: undefined,
    machines: null,
    nowMs: epochMs(10_000),
    frozen: null,
    pauses: new Map(),
    executions: new Map(),
    contenders: null,
    ...options,
  };
};

const ended = (state: string, next: string, ...data: string[]) => ({
  state,
  next,
  message: wording(...data),
});
const drainAgain = 'baton drain amber';

const summarize = (step: DrainStep) => {
  if (step.kind === 'end') {
    const { state, next, message } = step.end;
    return { state, next, message };
  }
  if (step.kind === 'advance') return `advance to ${step.started}, start ${step.moves.length}`;
  return step.kind;
};
const decide = (...args: Parameters<typeof observe>) => summarize(decideDrain(observe(...args)));
const moved = (count: number): State[] => Array.from({ length: count }, () => 'moved');

describe('the waves', () => {
  test('are the lead alone, and then up to a hundred', () => {
    expect([0, 1, 3, 12, 100, 250].map(listWaveSizes)).toEqual([
      [],
      [1],
      [1, 2],
      [1, 11],
      [1, 99],
      [1, 100, 100, 49],
    ]);
  });

  test.each<State>(['untouched', 'fencing', 'released'])('wait while the lead is %s', (state) => {
    expect(decide(12, [state])).toBe('wait');
  });

  test('continue once the previous one signs, although its executions still run', () => {
    expect(decide(12, ['moved'])).toBe('advance to 12, start 11');
    expect(decide(102, [...moved(100), 'released'])).toBe('wait');
    expect(decide(102, moved(101))).toBe('advance to 102, start 1');
  });

  test('start 25 moves a second, without waiting for those of the same wave', () => {
    expect(decide(100, moved(1))).toBe('advance to 26, start 25');
    const begun = [...moved(1), ...Array.from({ length: 25 }, () => 'fencing' as const)];
    expect(decide(100, begun, { entry: { advancedAtMs: 9_500 } })).toBe('wait');
    expect(decide(100, begun, { entry: { advancedAtMs: 9_000 } })).toBe('advance to 51, start 25');
  });

  test('wake the guards of the moves that follow in the same wave, once', () => {
    expect(decideDrain(observe(120, moved(1)))).toHaveProperty('upcoming.length', 75);
    expect(decideDrain(observe(120, moved(26)))).toHaveProperty('upcoming.length', 0);
  });

  test.each<State>(['byHand', 'retired'])('pass over a validator that is %s', (state) => {
    expect(decide(3, ['moved', state], { entry: { started: 1 } })).toBe('advance to 3, start 1');
  });

  test.each<State>(['overtaken', 'movedAndFailing', 'jailed'])(
    'continue after a move that is %s',
    (state) => {
      expect(decide(102, [...moved(100), state])).toBe('advance to 102, start 1');
    },
  );
});

describe('a list stops', () => {
  test('at the first failure, even while others of its wave are under way', () => {
    expect(decide(12, ['moved', 'fencing', 'denied'])).toEqual(
      ended('stopped', 'baton status', 'hub-3', 'Denied'),
    );
    expect(decide(2, ['reinstated'])).toHaveProperty('state', 'stopped');
    expect(decide(2, ['notSigning'])).toHaveProperty('state', 'stopped');
  });

  test('when its lead is overtaken, because the approval was to come with that move', () => {
    expect(decide(2, ['overtaken'])).toEqual(ended('stopped', drainAgain, 'hub-1'));
  });

  const frozen = { sentence: 'The fleet is frozen.' } as Frozen;
  const pauses = new Map([['hub-12', { by: robin, reason: 'RPC', atMs: 0 }]]);
  test.each<[string, Partial<ObservedDrain>, string]>([
    ['a freeze', { frozen }, 'baton breaker'],
    ['a pause in any later wave', { pauses }, 'baton resume hub-12'],
    ['its expiry', { nowMs: epochMs(24 * 3_600_000) }, drainAgain],
    ['a drain of its target', { record: birchDrained }, drainAgain],
  ])('before its next wave at %s', (_, options, next) => {
    expect(decide(12, ['moved'], options)).toEqual(ended('stopped', next));
  });
});

describe('after a crash', () => {
  test('a move that was never started is started', () => {
    const executions = new Map([[getName(1), { state: 'missing' } as const]]);
    expect(decide(2, ['untouched'], { executions })).toBe('start');
  });

  test.each([
    [{ state: 'ended', name: 'Aborted', atMs: 5 }, 'Aborted'],
    [{ state: 'missing' }, 'Lost'],
  ] as const)('the end of a move that took its term is recorded: %j', (status, name) => {
    const step = decideDrain(
      observe(2, ['fencing'], { executions: new Map([[getName(1), status]]) }),
    );
    expect(step).toMatchObject({ kind: 'record', attempt: { askedBy: robin, end: { name } } });
  });
});

describe('safe to reboot', () => {
  const makeStrict = () => excludeStrictly(makeDrainRecord(makeDrain()), drainId, 0);
  const finish = (tenants: Tenant[], options: Parameters<typeof observe>[2] = {}) => {
    const machines = { tenants, others: [], unreadable: [], restoredTable: null };
    return decide(1, ['moved'], { machines, ...options });
  };

  test('needs the strict exclusion first, and then a search that finds no contender', () => {
    expect(finish([], { contenders: [] })).toBe('exclude-strictly');
    expect(finish([], { record: makeStrict() })).toBe('wait');
    expect(finish([], { record: makeStrict(), contenders: ['hub-2.t1.a'] })).toBe('wait');
    expect(finish([], { record: makeStrict(), contenders: [] })).toEqual(
      ended('safe', 'baton drain amber --undo'),
    );
  });

  test('is refused if a validator has arrived meanwhile', () => {
    expect(finish([makeTenant()], { record: makeStrict(), contenders: [] })).toEqual(
      ended('blocked', drainAgain, 'hub-1', 'amber'),
    );
  });

  test('waits for another execution’s move, but not for ever', () => {
    const tenants = [makeTenant({ lease: fencing({ candidate: cedar }) })];
    expect(finish(tenants)).toBe('begin-check');
    expect(finish(tenants, { entry: { checkingSinceMs: 0 } })).toBe('wait');
    expect(finish(tenants, { entry: { checkingSinceMs: 10_000 - maxSettleMs } })).toHaveProperty(
      'state',
      'blocked',
    );
  });

  test('is the only end that keeps a machine from being the last resort', () => {
    const end = { atMs: 1, message: '', next: '' };
    const blocked = endDrain(makeStrict(), drainId, { ...end, state: 'blocked' });
    expect(getExcludedNodes(blocked)).toEqual({ [amber]: 'draining' });

    const again = makeDrain({ id: 'c'.repeat(12) as BatchId });
    const safe = addDrain(endDrain(makeStrict(), drainId, { ...end, state: 'safe' }), again);
    expect(getExcludedNodes(endDrain(safe, again.id, { ...end, state: 'blocked' }))).toEqual({
      [amber]: 'drained',
    });
  });

  test('is no concern of a return', () => {
    expect(decide(1, ['moved'], { entry: { kind: 'return', machines: [] } })).toHaveProperty(
      'state',
      'done',
    );
  });
});

type Options = Parameters<typeof observe>[2];
const waitForMoves = { kind: 'wait', reason: 'Moving' };
const waitToSettle = { kind: 'wait', reason: 'Settling' };
const automatic = makeBatch({
  moves: ['hub-1', 'hub-2'].map((id) => proposeMove(makeConfig({ id, policy: { mode: 'auto' } }))),
});

describe('a turn', () => {
  test('does not come once every move has begun', () => {
    expect(decideDrain(observe(2, ['moved', 'fencing']))).toEqual(waitForMoves);
  });

  test('of a new wave comes at once, and wakes the guards that follow', () => {
    expect(decideDrain(observe(27, moved(1), { entry: { advancedAtMs: 10_000 } }))).toMatchObject({
      kind: 'advance',
      upcoming: [{ validator: 'hub-27' }],
    });
  });

  test('is stored for moves that are all skipped, before the list is checked', () => {
    expect(decide(2, ['moved', 'byHand'], { entry: { started: 1 } })).toBe('advance to 2, start 0');
  });

  test('follows an overtaken lead if the list needs no approval', () => {
    expect(decide(2, ['overtaken'], { batch: automatic })).toBe('advance to 2, start 1');
  });
});

describe('the reason for a stop', () => {
  const frozen = { sentence: 'The fleet is frozen.' } as Frozen;
  const batch = { ...automatic, expiresAtMs: 10_001 };

  test.each<[Options, string, string]>([
    [{ frozen }, frozen.sentence, 'baton breaker'],
    [{ batch: { ...batch, expiresAtMs: 10_000 } }, formatUtc(10_000), drainAgain],
    [{ record: birchDrained }, 'birch', drainAgain],
    [{ record: birchDrained, batch: { ...batch, nodes: [] } }, birch, drainAgain],
  ])('follows the count of moves (case %#)', (options, named, next) => {
    expect(decide(2, moved(1), { batch, ...options })).toEqual(ended('stopped', next, named));
  });

  test('names the execution that overtook the lead', () => {
    expect(decide(2, ['byHand'])).toEqual(ended('stopped', drainAgain, 'hub-1', 'by-hand'));
  });

  test('is ignored once no move waits', () => {
    expect(decide(2, ['moved', 'fencing'], { frozen })).toBe('wait');
  });
});

describe('a repair', () => {
  const missing = { state: 'missing' } as const;
  const aborted = { state: 'ended', name: 'Aborted', atMs: 5 } as const;
  type Status = typeof missing | typeof aborted | { state: 'running' };
  const repair = (facts: MoveFacts | undefined, status: Status): DrainStep =>
    decideDrain(
      observe(2, ['untouched'], {
        moves: new Map(facts ? [['hub-1', facts]] : []),
        executions: new Map([[getName(1), status]]),
      }),
    );

  test('starts at most 25 missing moves at a time', () => {
    const names = Array.from({ length: 26 }, (_, index) => getName(index + 2));
    const executions = new Map(names.map((name) => [name, missing]));
    expect(
      decideDrain(observe(27, moved(1), { executions, entry: { started: 27 } })),
    ).toMatchObject({
      kind: 'start',
      moves: names.slice(0, 25).map((execution) => ({ execution })),
    });
  });

  test('does not start a move before its turn', () => {
    const executions = new Map([[getName(2), missing]]);
    expect(decide(2, ['fencing'], { executions })).toBe('wait');
  });

  test('leaves a running execution alone', () => {
    expect(repair(states.fencing(1), { state: 'running' })).toEqual(waitForMoves);
  });

  test('records an execution that was stopped before it left a trace', () => {
    expect(repair(states.untouched(), aborted)).toMatchObject({
      kind: 'record',
      move: { validator: 'hub-1' },
      attempt: { execution: getName(1), end: { name: 'Aborted', atMs: 5 } },
    });
    expect(repair(undefined, aborted)).toEqual(waitForMoves);
  });

  test('ends the journal entry of a lost execution instead of starting it again', () => {
    expect(repair({ lease: makeLease(), attempt: makeAttempt(1) }, missing)).toMatchObject({
      kind: 'record',
      attempt: { ...makeAttempt(1), end: { name: 'Lost', atMs: 10_000 } },
    });
  });
});

describe('the final check', () => {
  const empty = { tenants: [], others: [], unreadable: [], restoredTable: null };
  const strict = { node: amber, drain: drainId, strictSinceMs: 7 };
  const record = { version: 1, exclusions: [strict], drains: [] };
  const check = (options: Options): DrainStep =>
    decideDrain(observe(0, [], { record, machines: empty, contenders: [], ...options }));
  const underWay = makeTenant({ lease: fencing() });
  const listHolders = (length: number): Tenant[] =>
    Array.from({ length }, (_, index) =>
      makeTenant({ config: { ...config, id: `h${index + 1}` as ValidatorId } }),
    );

  test('of an idle machine counts no moves', () => {
    expect(check({})).toEqual({
      kind: 'end',
      end: {
        state: 'safe',
        atMs: 10_000,
        message: wording('amber'),
        next: 'baton drain amber --undo',
      },
    });
  });

  test('waits until the machines have been read and contenders looked for', () => {
    expect(check({ machines: null })).toEqual(waitForMoves);
    expect(check({ contenders: null })).toEqual(waitToSettle);
  });

  test('gives other moves two minutes, unless something else is in the way too', () => {
    const machines = { ...empty, tenants: [underWay] };
    const entry = { checkingSinceMs: 5_000 };
    const blocked = { end: { state: 'blocked' } };
    expect(check({ machines, entry, nowMs: epochMs(124_999) })).toEqual(waitToSettle);
    expect(check({ machines, entry, nowMs: epochMs(125_000) })).toMatchObject(blocked);
    const tenants = [underWay, ...listHolders(1)];
    expect(check({ machines: { ...empty, tenants } })).toMatchObject(blocked);
  });

  test('lists only five obstacles', () => {
    const end = summarize(check({ machines: { ...empty, tenants: listHolders(7) } }));
    expect(end).toEqual(ended('blocked', drainAgain, 'h1', 'h5'));
    expect(JSON.stringify(end)).not.toContain('h6');
  });

  test.each<[string, Options, boolean]>([
    ['nothing else is left', {}, true],
    ['a move is under way', { moves: new Map() }, false],
    ['something is in the way', { machines: { ...empty, tenants: [underWay] } }, false],
    [
      'the exclusion is not strict',
      { record: { ...record, exclusions: [{ node: amber, drain: drainId }] } },
      false,
    ],
  ])('whether it looks for contenders when %s', (_, options, expected) => {
    const facts = observe(1, moved(1), { record, machines: empty, ...options });
    expect(isReadyToConfirm(facts)).toBe(expected);
  });

  test('counts the strict exclusion from the last of the machines', () => {
    const drain = makeDrain({ machines: [amber, birch].map((id) => ({ id, name: id })) });
    const exclusions = [strict, { ...strict, node: birch, strictSinceMs: 9 }];
    expect(getStrictSinceMs({ drain, record: { ...record, exclusions } })).toBe(9);
    expect(getStrictSinceMs({ drain, record })).toBeUndefined();
  });

  test('of a return only reports the end', () => {
    expect(decide(1, moved(1), { entry: { kind: 'return', machines: [] } })).toEqual(
      ended('done', 'baton status'),
    );
  });
});
