import { describe, expect, test } from 'vitest';
import { birch, fencing, makeLease, robin, run } from '../../test/support/core.ts';
import { wording } from '../../test/support/message-matchers.ts';
import type { Attempt } from '../failover/attempts.ts';
import type { Execution } from '../failover/history.ts';
import { endClaim } from '../safety/lease.ts';
import {
  isUnfinished,
  listOpenExecutions,
  listUnrecordedEnds,
  toExecutionStatus,
  type ExecutionFacts,
  type ExecutionStatus,
} from './executions.ts';

const execution = run('hub-1.t1.cafe');
const open: Attempt = { execution, startedMs: 10_000, askedBy: 'watch', reason: 'Failing.' };
const move = { basis: 'b', to: birch, lowersFloor: false };
const end = { name: 'Refused', atMs: 11_000, what: '', next: '', answeredBy: [], downMs: null };

test.each<[Execution | undefined, string, number]>([
  [undefined, 'Lost', 9],
  [{ status: 'SUCCEEDED', stoppedMs: 5 }, 'Done', 5],
  [{ status: 'FAILED' }, 'Failed', 9],
  [{ status: 'FAILED', error: 'x'.repeat(41) }, 'x'.repeat(40), 9],
])('the execution %j ended as %s', (found, name, atMs) => {
  expect(toExecutionStatus(found, 9)).toEqual({ state: 'ended', name, atMs });
});

test('a term is unfinished until it is settled, unless an operator is ending the lease', () => {
  const leases = [fencing(), makeLease(), fencing({ claim: endClaim })];
  expect(leases.map(isUnfinished)).toEqual([true, false, false]);
});

describe('Watch', () => {
  const list = (facts: Partial<ExecutionFacts>) =>
    listOpenExecutions({
      lease: makeLease(),
      attempts: [],
      history: [],
      requested: null,
      nowMs: 20_000,
      ...facts,
    });
  const asking = { ...open, move: { ...move, answerByMs: 500_000 } };
  const other = { ...open, execution: run('hub-1.t1.beef'), end };

  test.each<[string, Partial<ExecutionFacts>]>([
    ['its own execution for 90 s', { attempts: [open], nowMs: 99_999 }],
    ['an execution for 90 s after its deadline', { attempts: [asking], nowMs: 589_999 }],
    ['an execution beside one that has ended', { attempts: [other, open] }],
    ['a request that the journal lacks', { attempts: [other], requested: execution }],
    [
      'the owner of the term, even without a recorded plan',
      { lease: fencing({ claim: execution }), attempts: [{ ...open, askedBy: robin }] },
    ],
  ])('waits for %s', (_, facts) => {
    expect(list(facts)).toEqual([execution]);
  });

  test.each<[string, Partial<ExecutionFacts>]>([
    ['its own execution after 90 s', { attempts: [open], nowMs: 100_000 }],
    ['an execution 90 s after its deadline', { attempts: [asking], nowMs: 590_000 }],
    ['an execution that has ended', { attempts: [{ ...open, end }] }],
    [
      'an operator’s move that needs no approval',
      { attempts: [{ ...open, askedBy: robin, move }] },
    ],
    ['an execution of another term', { attempts: [{ ...open, execution: run('hub-1.t2.a') }] }],
    ['a request of another term', { requested: run('hub-1.t2.a') }],
    [
      'a request whose execution is overdue',
      { attempts: [other, open], requested: execution, nowMs: 100_000 },
    ],
  ])('does not wait for %s', (_, facts) => {
    expect(list(facts)).toEqual([]);
  });
});

describe('an end that Watch observes', () => {
  const aborted = { state: 'ended', name: 'Aborted', atMs: 30_000 } as const;
  const list = (attempts: Attempt[], status: ExecutionStatus = aborted, lease = makeLease()) =>
    listUnrecordedEnds({ lease, attempts }, new Map([[execution, status]]));
  const observed = {
    name: 'Aborted',
    code: null,
    atMs: 30_000,
    what: wording(),
    next: 'baton explain hub-1.t1.cafe',
    answeredBy: [],
    downMs: null,
    observed: true,
  };

  test('completes the entry of its execution', () => {
    expect(list([{ ...open, execution: run('b'), end }, open])).toEqual([
      { ...open, end: observed },
    ]);
  });

  test('gets a new entry, which is Watch’s own unless the execution took the term', () => {
    const entry = { execution, startedMs: 30_000, reason: wording(), end: observed };
    expect(list([])).toEqual([{ ...entry, askedBy: 'watch' }]);
    expect(list([], aborted, fencing({ claim: execution }))).toEqual([
      { ...entry, askedBy: 'unknown' },
    ]);
  });

  test('is not recorded twice, or for a running execution', () => {
    expect(list([{ ...open, end }])).toEqual([]);
    expect(list([open], { state: 'running' })).toEqual([]);
  });
});
