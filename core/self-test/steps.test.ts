import { describe, expect, test } from 'vitest';
import { wording } from '../../test/support/message-matchers.ts';
import { fixPermission, fixUnknown } from './explain-error.ts';
import { checkSteps, findEnd, type StepEvent } from './steps.ts';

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
  ['AccessDenied', 'AccessDenied', wording('ReleaseKeyRole', 'AWS says no.')],
  ['Lambda.TooManyRequestsException', 'Throttled', wording()],
  ['Lambda.AWSLambdaException', 'InvokeFailed', wording()],
  ['States.QueryEvaluationError', 'States.QueryEvaluationError', 'AWS says no.'],
  ['TableReplaced', 'TableReplaced', wording()],
])('the error %s is reported as %s', (error, reason, message) => {
  const [check] = checkSteps(caught('CheckRelease', error), { expected, isAbandoned: false });
  expect(check?.reason).toBe(reason);
  expect(check?.message).toEqual(wording(message));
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

test.each(['ExecutionSucceeded', 'ExecutionFailed', 'ExecutionTimedOut', 'ExecutionAborted'])(
  'the event %s ends an execution',
  (type) => {
    expect(findEnd(ran('Fence'))).toBeUndefined();
    expect(findEnd([...ran('Fence'), { type, atMs: 400 }])).toEqual({ type, atMs: 400 });
  },
);

describe('the check of one step', () => {
  const check = (events: StepEvent[], state = 'Fence') =>
    checkSteps(events, { expected: [state], isAbandoned: false });
  const frozen = {
    state: 'unknown',
    reason: 'FleetFrozen',
    message: wording(),
    next: 'baton breaker',
  };
  const failure = (reason: string, message: string, next = fixUnknown) => ({
    state: 'failed',
    reason,
    message,
    next,
  });
  const failWith = (event: StepEvent): StepEvent[] => [entered('Fence'), event, exited('Fence')];

  test.each<[string, StepEvent[], object]>([
    [
      'a throttled function',
      caught('Fence', 'Lambda.TooManyRequestsException'),
      failure('Throttled', wording('AWS says no.'), wording('docs/runbooks/FunctionThrottled.md')),
    ],
    [
      'a function that cannot be invoked',
      caught('Fence', 'Lambda.Unknown'),
      failure('InvokeFailed', wording('Lambda.Unknown', 'AWS says no.'), wording(fixPermission)),
    ],
    [
      'an error of the function',
      failWith(threw('LeaseInvalid', '{"errorMessage":"It is malformed."}')),
      failure('LeaseInvalid', wording()),
    ],
    [
      'an error without a cause',
      failWith({ type: 'TaskTimedOut', error: 'States.Timeout', atMs: 200 }),
      failure('States.Timeout', wording('Fence')),
    ],
    ['a freeze as an error', caught('Fence', 'FleetFrozen'), frozen],
    ['a freeze as a refusal', ran('Fence', { code: 'FleetFrozen' }), frozen],
    [
      'a restored table',
      caught('Fence', 'TableReplaced'),
      {
        state: 'unknown',
        reason: 'TableReplaced',
        message: wording(),
        next: wording('baton switchover VALIDATOR'),
      },
    ],
    [
      'another refusal',
      ran('Fence', { code: 'Paused', sentence: 'It is paused.' }),
      failure('Paused', 'It is paused.'),
    ],
    [
      'a quarantine that has not ended',
      ran('Fence', { state: 'quarantined' }),
      failure('StillQuarantined', wording('Fence')),
    ],
    [
      'an unfinished step',
      ran('Fence', { state: 'pending' }),
      {
        state: 'unknown',
        reason: 'Timeout',
        message: wording(),
        next: wording('baton doctor --self-test'),
      },
    ],
    [
      'a step without output',
      [entered('Fence'), { type: 'TaskStateExited', atMs: 350 }],
      { state: 'passed', reason: null, message: wording('Fence'), next: null },
    ],
  ])('explains %s', (_, events, outcome) => {
    expect(check(events)).toEqual([{ name: 'step:Fence', ...outcome, durationMs: 250 }]);
  });

  test.each([
    ['ReinstateIfAlive', 'ReinstateRole'],
    ['Reassess', 'AssessRole'],
  ])('names the role under which %s runs', (state, role) => {
    expect(check(caught(state, 'AccessDenied'), state)).toMatchObject([
      failure('AccessDenied', wording(role, 'AWS says no.'), fixPermission),
    ]);
  });

  test('is timed from its first pass to its last, without the events around it', () => {
    const events: StepEvent[] = [
      { type: 'ExecutionStarted', atMs: 0 },
      { type: 'TaskStateEntered', atMs: 50 },
      ...ran('Fence', { state: 'pending' }),
      { ...entered('Fence'), atMs: 400 },
      { ...exited('Fence'), atMs: 600 },
      { type: 'ExecutionFailed', error: 'Later', atMs: 900 },
    ];
    expect(check(events)).toMatchObject([{ state: 'passed', durationMs: 500 }]);
  });

  test('is skipped after an earlier failure, even if the step ran', () => {
    expect(check([...caught('Assess', 'LeaseInvalid'), ...ran('Fence')])).toEqual([
      {
        name: 'step:Fence',
        state: 'skipped',
        reason: 'NotReached',
        message: wording(),
        next: null,
        durationMs: 0,
      },
      expect.objectContaining({ name: 'step:Assess', reason: 'LeaseInvalid' }),
    ]);
  });

  test('is left out if the step passed and was not expected', () => {
    expect(check([...ran('Assess'), ...ran('Fence')])).toMatchObject([{ name: 'step:Fence' }]);
  });

  test('still reports an error after the caller stopped following', () => {
    expect(summarize(caught('CheckRelease', 'KeyMissing'), true)).toEqual([
      'step:CheckRelease KeyMissing',
      'step:Fence NotReached',
    ]);
  });
});
