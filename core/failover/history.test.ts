import { describe, expect, test } from 'vitest';
import {
  findEvidenceKind,
  parseOutputMessage,
  findFirstSignature,
  wasWithdrawn,
  type WorkflowEvent,
} from './history.ts';

const exit = (
  state: string,
  atMs: number,
  output: unknown,
  type = 'TaskStateExited',
): WorkflowEvent => ({
  id: atMs,
  type,
  state,
  atMs,
  output: typeof output === 'string' ? output : JSON.stringify(output),
});
const startEvent: WorkflowEvent = { id: 1, type: 'ExecutionStarted', atMs: 1_000 };

describe('the kind of evidence', () => {
  test('comes from the last successful run of Fence', () => {
    expect(
      findEvidenceKind([
        exit('Fence', 1, { state: 'pending' }),
        exit('Fence', 2, { state: 'fenced', kind: 'stopped' }),
      ]),
    ).toBe('stopped');
    expect(
      findEvidenceKind([
        exit('Fence', 1, { state: 'fenced', kind: 'stopped' }),
        exit('Fence', 2, { state: 'fenced', kind: 'lapsed' }),
      ]),
    ).toBe('lapsed');
  });
  test.each<[string, WorkflowEvent[]]>([
    ['nothing', []],
    ['another state', [exit('Fenced', 1, { state: 'fenced', kind: 'stopped' })]],
    ['another event', [exit('Fence', 1, { state: 'fenced', kind: 'stopped' }, 'TaskStateEntered')]],
    ['another result', [exit('Fence', 1, { state: 'exhausted', kind: 'stopped' })]],
    ['an invalid kind of evidence', [exit('Fence', 1, { state: 'fenced', kind: 'guessed' })]],
    ['half an output', [exit('Fence', 1, '{"state":"fenced"')]],
    ['no output', [{ id: 1, type: 'TaskStateExited', state: 'Fence', atMs: 1 }]],
  ])('is null for %s', (_, events) => {
    expect(findEvidenceKind(events)).toBe(null);
  });
});

describe('the first signature', () => {
  const seen = exit('Verify', 6_500, { state: 'signing' });
  test('is the first pass of Verify that saw one', () => {
    expect(
      findFirstSignature([
        startEvent,
        exit('Verify', 3_000, { state: 'pending' }),
        seen,
        exit('Verify', 9_000, { state: 'signing' }),
      ]),
    ).toBe(seen);
  });
  test.each<[string, WorkflowEvent[]]>([
    ['nothing', []],
    ['a pass that did not see it', [startEvent, exit('Verify', 3_000, { state: 'pending' })]],
    ['another state', [startEvent, exit('Verified', 3_000, { state: 'signing' })]],
    [
      'another event',
      [startEvent, exit('Verify', 3_000, { state: 'signing' }, 'TaskStateEntered')],
    ],
    ['no output', [startEvent, { id: 2, type: 'TaskStateExited', state: 'Verify', atMs: 2 }]],
  ])('is absent for %s', (_, events) => {
    expect(findFirstSignature(events)).toBeUndefined();
  });
});

test.each<[string, string | undefined, string | undefined]>([
  ['a message', '{"sentence":"It signs.","state":"signing"}', 'It signs.'],
  ['no message', '{"state":"signing"}', undefined],
  ['half an output', '{"sentence":"It', undefined],
  ['no output', undefined, undefined],
])('%s', (_, output, message) => {
  expect(parseOutputMessage(output)).toBe(message);
});

test('an execution is withdrawn only if it has reached that state', () => {
  expect(wasWithdrawn([startEvent, exit('Withdrawn', 2, {})])).toBe(true);
  expect(wasWithdrawn([startEvent, exit('Settle', 2, {})])).toBe(false);
});
