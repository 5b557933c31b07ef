import { describe, expect, test } from 'vitest';
import { amber } from '../../test/support/core.ts';
import { wording } from '../../test/support/message-matchers.ts';
import type { HistoryEvent } from '../failover/history.ts';
import { findEnding } from './signing-status.ts';
import { buildSteps, listOperatorSteps, listStepAttempts } from './steps.ts';

const task = (state: string, output: object): HistoryEvent[] => [
  { type: 'TaskStateEntered', atMs: 0, state },
  { type: 'TaskStateExited', atMs: 1, state, output: JSON.stringify(output) },
];

test.each([
  ['its field', { sentence: 'Reworded.', nodes: [{ id: amber, name: 'amber' }] }],
  ['the message of an earlier release', { sentence: `Plan: fence amber (${amber}).` }],
])('Assess names the nodes through %s', (_, assessment) => {
  const events = [
    ...task('Assess', assessment),
    ...task('Fence', { sentence: `${amber} is off.` }),
  ];
  expect(listOperatorSteps(events).at(-1)?.sentence).toBe('amber is off.');
});

test('polls are recognised by their state', () => {
  const events = [
    ...task('Fence', { state: 'pending', sentence: 'Waiting.' }),
    ...task('Fence', { state: 'fenced', sentence: 'No power.' }),
  ];
  expect(listOperatorSteps(events)).toHaveLength(2);
  expect(listOperatorSteps(events, { pollGapMs: Infinity })).toMatchObject([
    { sentence: 'No power.' },
  ]);
});

test('a long wait is shown at intervals, and its end at once', () => {
  const events = [0, 3, 6, 9, 12, 15].flatMap((second) =>
    task('Verify', { state: second < 15 ? 'pending' : 'signing' }).map((event) => ({
      ...event,
      atMs: second * 1_000,
    })),
  );
  const steps = listOperatorSteps(events, { pollGapMs: 5_000 });
  expect(steps.map(({ startedMs }) => startedMs)).toEqual([6_000, 12_000, 15_000]);
});

test('the poll that gives up is shown, as failed', () => {
  const events = task('Verify', { state: 'exhausted', sentence: 'No signature.' });
  expect(listOperatorSteps(events, { pollGapMs: Infinity })).toMatchObject([{ failed: true }]);
});

test.each([
  ['fails if its last try does', [], true],
  ['does not fail if a retry succeeds', [{ type: 'TaskSucceeded', atMs: 1 }], false],
])('a step %s', (_, retry, failed) => {
  const error = { type: 'TaskFailed', atMs: 0, error: 'Throttled' };
  const events = task('ReleaseKey', {}).toSpliced(1, 0, error, ...retry);
  expect(listStepAttempts(events)).toMatchObject([{ failed }]);
});

test('retries that fail alike share a row, also across the waits between them', () => {
  const refusal = { decision: 'refused', sentence: 'amber lags.' };
  const retry = [...task('Reassess', refusal), ...task('AwaitSync', refusal)];
  const events = [...retry, ...retry, ...retry, ...task('Reassess', { decision: 'proceed' })];
  expect(listStepAttempts(events)).toMatchObject([
    { state: 'Reassess', passes: 3, failed: true },
    { state: 'AwaitSync', failed: false },
    { state: 'Reassess', passes: 1, failed: false },
  ]);
});

test('the ending is the output of Conclude, unless the execution was stopped', () => {
  const ending = { what: 'It failed.', who: 'nobody', next: 'baton status hub-1' };
  const concluded = task('Conclude', { sentence: ending.what, who: ending.who, next: ending.next });
  const failed = { status: 'FAILED', cause: 'Reworded.' };
  expect(findEnding(failed, concluded)).toEqual(ending);
  expect(findEnding(failed, task('Conclude', ending))).toEqual(ending);
  expect(findEnding(failed, []).what).toBe('Reworded.');
  expect(findEnding({ status: 'ABORTED', cause: 'Stopped.' }, concluded).what).toBe('Stopped.');
});

const enter = (state: string, atMs: number): HistoryEvent => ({
  type: 'TaskStateEntered',
  atMs,
  state,
});
const exit = (atMs: number, output: object): HistoryEvent => ({
  type: 'TaskStateExited',
  atMs,
  output: JSON.stringify(output),
});

describe('the states of an execution', () => {
  test('are timed from its start, and each ends at its exit or at the next state', () => {
    const events = [
      { type: 'ExecutionStarted', atMs: 100 },
      enter('Assess', 110),
      { type: 'TaskScheduled', atMs: 111 },
      exit(130, { sentence: 'Planned.' }),
      { type: 'ChoiceStateEntered', atMs: 135 },
      enter('Fence', 140),
      { type: 'ExecutionAborted', atMs: 190 },
    ];
    expect(buildSteps(events)).toEqual([
      { state: 'Assess', startedMs: 10, tookMs: 20, sentence: 'Planned.' },
      { state: '?', startedMs: 35, tookMs: 5, sentence: '' },
      { state: 'Fence', startedMs: 40, tookMs: 50, sentence: '' },
    ]);
  });
  test('are not ended by the start of the execution', () => {
    const events = [enter('Assess', 0), { type: 'ExecutionStarted', atMs: 0 }, exit(5, {})];
    expect(buildSteps(events)).toMatchObject([{ tookMs: 5 }]);
  });
  test('are none before its first event', () => {
    expect(buildSteps([])).toEqual([]);
  });
  test.each<[Omit<HistoryEvent, 'atMs'>, string]>([
    [{ type: 'ExecutionFailed', error: 'Refused', cause: 'no standby' }, wording()],
    [{ type: 'TaskFailed', error: 'Throttled', cause: 'slow down' }, 'Throttled: slow down.'],
    [{ type: 'TaskFailed', error: 'Throttled' }, wording()],
  ])('show the error that ended them: %j', (failure, sentence) => {
    const events = [enter('Fence', 0), { ...failure, atMs: 1 }, exit(1, {})];
    expect(buildSteps(events)).toMatchObject([{ sentence }]);
  });
});

describe('the steps that operators see', () => {
  const step = { startedMs: 0, sentence: '', passes: 1, failed: false };

  test.each([
    [undefined, []],
    [130, [{ ...step, state: 'Verify', tookMs: 30 }]],
    [90, [{ ...step, state: 'Verify', tookMs: 0 }]],
  ])('include the current one only if the time is given: %s', (nowMs, steps) => {
    expect(listOperatorSteps([enter('Verify', 100)], { nowMs })).toEqual(steps);
    expect(listStepAttempts([enter('Verify', 100)], { nowMs })).toEqual(steps);
  });
  test('omit choices, and what a wait only passes on', () => {
    const output = { state: 'pending', sentence: 'Waiting.' };
    const events = [...task('Fenced', output), ...task('Quarantine', output)];
    expect(listOperatorSteps(events, { pollGapMs: Infinity, nowMs: 9 })).toEqual([
      { ...step, state: 'Quarantine', tookMs: 1 },
    ]);
  });
  test.each([
    [{ state: 'quarantined' }, true],
    [{ state: 'pending', failure: 'it keeps crashing.' }, true],
    [{ answer: 'denied' }, true],
    [{ answer: 'approved' }, false],
  ])('have failed or not by their output: %j', (output, failed) => {
    expect(listOperatorSteps(task('Rejoin', output))).toMatchObject([{ failed }]);
  });
  test('keep their output if the execution is stopped', () => {
    const events = [
      enter('Verify', 0),
      { ...exit(1, { state: 'exhausted' }), type: 'TaskSucceeded' },
      { type: 'ExecutionAborted', atMs: 2 },
    ];
    expect(listOperatorSteps(events)).toMatchObject([{ failed: true }]);
  });
  test('include a poll that ended in an error', () => {
    const error = { type: 'TaskFailed', atMs: 0, error: 'Throttled' };
    const events = task('Fence', { state: 'pending' }).toSpliced(1, 0, error);
    expect(listOperatorSteps(events, { pollGapMs: Infinity })).toMatchObject([{ failed: true }]);
  });
  test.each([
    ['Reassess', 'amber is off.'],
    ['Fence', `${amber} is off.`],
  ])('take the names of nodes only from a plan: %s', (state, sentence) => {
    const output = { sentence: `${amber} is off.`, nodes: [{ id: amber, name: 'amber' }] };
    expect(listOperatorSteps(task(state, output))).toMatchObject([{ sentence }]);
  });
});

describe('an attempt at a step', () => {
  test('spans its polls, and shows the latest message', () => {
    const events = [
      { type: 'ExecutionStarted', atMs: 0 },
      enter('Verify', 10),
      exit(20, { state: 'pending', sentence: 'First.' }),
      enter('Verify', 25),
      exit(30, { state: 'pending', sentence: 'Second.' }),
      enter('Verify', 35),
    ];
    expect(listStepAttempts(events, { nowMs: 50 })).toEqual([
      { state: 'Verify', startedMs: 10, tookMs: 40, sentence: 'Second.', passes: 3, failed: false },
    ]);
  });

  const refused = { decision: 'refused', sentence: 'Same.' };
  const passed = { sentence: 'Same.' };
  test.each<[string, object, string, object]>([
    ['another step follows its poll', { state: 'pending' }, 'Verify', {}],
    ['a retry fails differently', refused, 'Fence', { ...refused, sentence: 'Other.' }],
    ['a retry succeeds', refused, 'Fence', passed],
    ['it has succeeded', passed, 'Fence', refused],
    ['it has succeeded with the same message', passed, 'Fence', passed],
  ])('ends when %s', (_, first, state, second) => {
    expect(listStepAttempts([...task('Fence', first), ...task(state, second)])).toHaveLength(2);
  });
  test('does not continue after a wait for another step', () => {
    const events = [
      ...task('Fence', refused),
      ...task('AwaitQuiet', {}),
      ...task('Fence', refused),
    ];
    expect(listStepAttempts(events)).toHaveLength(3);
  });
});

test('retries share a row also when other steps came before them', () => {
  const refusal = { decision: 'refused', sentence: 'amber lags.' };
  const events = [
    ...task('Assess', { decision: 'proceed' }),
    ...task('Reassess', refusal),
    ...task('AwaitSync', refusal),
    ...task('Reassess', refusal),
  ];
  expect(listStepAttempts(events)).toMatchObject([
    { state: 'Assess', passes: 1 },
    { state: 'Reassess', passes: 2 },
  ]);
});

test('operators are not shown the states that only route the workflow', () => {
  const events = [...task('Plan', {}), ...task('Fence', { sentence: 'No power.' })];
  expect(listOperatorSteps(events).map(({ state }) => state)).toEqual(['Fence']);
});
