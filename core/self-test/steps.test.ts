import { expect, test } from 'vitest';
import { checkSteps, type StepEvent } from './steps.ts';

const entered = (state: string): StepEvent => ({ type: 'TaskStateEntered', state, atMs: 100 });
const exited = (state: string, output: object = {}): StepEvent => ({
  type: 'TaskStateExited',
  state,
  output: JSON.stringify(output),
  atMs: 350,
});
const succeeded: StepEvent = { type: 'TaskSucceeded', atMs: 300 };
const threw = (error: string, cause = 'AWS says no.'): StepEvent => ({
  type: 'TaskFailed',
  error,
  cause,
  atMs: 200,
});
const ran = (state: string, output?: object): StepEvent[] => [
  entered(state),
  succeeded,
  exited(state, output),
];
const caught = (state: string, error: string): StepEvent[] => [
  entered(state),
  threw(error),
  exited(state),
];

const expected = ['CheckRelease', 'Fence'];
const summarize = (events: StepEvent[], isAbandoned = false): string[] =>
  checkSteps(events, { expected, isAbandoned }).map(
    ({ name, state, reason }) => `${name} ${reason ?? state}`,
  );

test('a step that succeeds on a retry passes, with its message and duration', () => {
  const events = [
    entered('Fence'),
    threw('LeaseUnreachable'),
    succeeded,
    exited('Fence', { state: 'fenced', sentence: 'Fenced.' }),
  ];
  expect(checkSteps(events, { expected: ['Fence'], isAbandoned: false })).toEqual([
    {
      name: 'step:Fence',
      state: 'passed',
      reason: null,
      message: 'Fenced.',
      next: null,
      durationMs: 250,
    },
  ]);
});

test.each([
  ['AccessDenied', 'AccessDenied', 'ReleaseKeyRole lacks a permission. AWS says no.'],
  ['Lambda.TooManyRequestsException', 'Throttled', 'Lambda throttled the function ReleaseKey.'],
  ['Lambda.AWSLambdaException', 'InvokeFailed', 'FailoverRole could not invoke the function'],
  ['States.QueryEvaluationError', 'States.QueryEvaluationError', 'AWS says no.'],
  ['TableReplaced', 'TableReplaced', 'The table was restored.'],
])('the error %s is reported as %s', (error, reason, message) => {
  const [check] = checkSteps(caught('CheckRelease', error), { expected, isAbandoned: false });
  expect(check?.reason).toBe(reason);
  expect(check?.message).toContain(message);
});

test.each<[string, StepEvent[], string[]]>([
  [
    'a step that is still being retried shows its last error',
    [entered('Fence'), threw('Lambda.TooManyRequestsException')],
    ['step:Fence Throttled'],
  ],
  [
    'a fence without a proof does not pass',
    ran('Fence', { state: 'exhausted' }),
    ['step:Fence NoProgress'],
  ],
  [
    'a later pass replaces an earlier one',
    [...ran('Fence', { state: 'pending' }), ...ran('Fence', { state: 'fenced' })],
    ['step:Fence passed'],
  ],
  [
    'after a failure, only another denial is reported',
    [
      ...caught('Fence', 'LeaseInvalid'),
      ...caught('ReinstateIfAlive', 'LeaseInvalid'),
      ...caught('Conclude', 'AccessDenied'),
    ],
    ['step:Fence LeaseInvalid', 'step:Conclude AccessDenied'],
  ],
])('%s', (_, events, checks) => {
  expect(summarize([...ran('CheckRelease'), ...events])).toEqual([
    'step:CheckRelease passed',
    ...checks,
  ]);
});

test.each([
  ['runs', [entered('Fence')]],
  ['is between two passes', ran('Fence', { state: 'pending' })],
])('a step that %s when time runs out is unknown, not failed', (_, events) => {
  const [check] = checkSteps(events, { expected: ['Fence'], isAbandoned: false });
  expect(check).toMatchObject({ state: 'unknown', reason: 'Timeout' });
});

test('a step that the caller stopped following has not failed', () => {
  expect(summarize([...ran('CheckRelease'), entered('Fence')], true)).toEqual([
    'step:CheckRelease passed',
    'step:Fence NotReached',
  ]);
});
