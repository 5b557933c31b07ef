import { expect, test } from 'vitest';
import { amber } from '../../test/support/core.ts';
import type { HistoryEvent } from '../failover/history.ts';
import { findEnding } from './signing-status.ts';
import { listOperatorSteps, listStepAttempts } from './steps.ts';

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
  expect(listOperatorSteps(events, { skipPolls: true })).toMatchObject([{ sentence: 'No power.' }]);
});

test('the poll that gives up is shown, as failed', () => {
  const events = task('Verify', { state: 'exhausted', sentence: 'No signature.' });
  expect(listOperatorSteps(events, { skipPolls: true })).toMatchObject([{ failed: true }]);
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
