import { describe, expect, test } from 'vitest';
import { findEvidenceKind } from '../../../core/failover/history.ts';
import {
  baton,
  enrolled,
  executions,
  hub,
  batonText,
  records,
  text,
  printedJson,
  useCli,
  expectError,
  errorText,
} from '../../support/cli/cli-harness.ts';
import { run } from '../../support/core.ts';

useCli();

const fence = (id: number, output: unknown) => ({
  id,
  type: 'TaskStateExited',
  state: 'Fence',
  atMs: id,
  output: JSON.stringify(output),
});
const atMs = 1_700_000_000_000;
const names = (): unknown[] =>
  (printedJson['moves'] as { execution: string }[]).map(({ execution }) => execution);

describe('the evidence of a fence', () => {
  test('comes from the last successful pass of Fence, and from no other state', () => {
    const passes = [
      fence(1, { state: 'pending' }),
      fence(2, { state: 'fenced', kind: 'stopped', sentence: 'It is.' }),
      { ...fence(3, { state: 'fenced', kind: 'lapsed' }), type: 'TaskStateEntered' },
      { ...fence(4, { state: 'fenced', kind: 'lapsed' }), state: 'Verify' },
      fence(5, { state: 'exhausted' }),
    ];
    expect(findEvidenceKind(passes)).toBe('stopped');
    expect(findEvidenceKind([...passes, fence(6, { state: 'fenced', kind: 'attested' })])).toBe(
      'attested',
    );
  });
  test.each([
    [[]],
    [[fence(1, 7)]],
    [[fence(1, { state: 'fenced', kind: 'said so' })]],
    [[{ id: 1, type: 'TaskStateExited', state: 'Fence', atMs: 1 }]],
  ])('is absent in %j', (events) => {
    expect(findEvidenceKind(events)).toBe(null);
  });
});

describe('history', () => {
  test('is empty for a validator that was never moved', async () => {
    await enrolled();
    expect(await batonText('history', 'hub-1')).toBe(0);
    expect(text).toMatchSnapshot();
    expect(await baton('history', 'hub-9')).toBe(2);
  });
  test('shows how each move ended, newest first', async () => {
    await enrolled();
    await records().addHistory(hub, { execution: 'hub-1.t1.a', atMs });
    await records().addHistory(hub, { execution: 'hub-1.t2.b', atMs: atMs + 60_000 });
    await records().addHistory(hub, { execution: 'hub-1.t3.c', atMs: atMs + 120_000 });
    executions.set('hub-1.t2.b', {
      found: { status: 'SUCCEEDED', sentence: 'birch signs.', startedMs: 1_000, stoppedMs: 13_340 },
      events: [fence(1, { state: 'fenced', kind: 'powered-off' })],
    });
    executions.set('hub-1.t3.c', {
      found: {
        status: 'FAILED',
        error: 'RejoinFailed',
        cause: 'amber is no standby.',
        startedMs: 1,
      },
      events: [],
    });
    expect(await batonText('history', 'hub-1')).toBe(0);
    expect(text).toMatchSnapshot();
    expect(await baton('history', 'hub-1', '--last', '2')).toBe(0);
    expect(printedJson).toEqual({
      validator: 'hub-1',
      attempts: [],
      moves: [
        {
          execution: 'hub-1.t3.c',
          settledMs: atMs + 120_000,
          status: 'FAILED',
          end: 'RejoinFailed',
          sentence: 'amber is no standby.',
          tookMs: null,
          evidence: null,
        },
        {
          execution: 'hub-1.t2.b',
          settledMs: atMs + 60_000,
          status: 'SUCCEEDED',
          end: null,
          sentence: 'birch signs.',
          tookMs: 12_340,
          evidence: 'powered-off',
        },
      ],
    });
  });
  test('is bounded', async () => {
    await enrolled();
    for (let index = 0; index < 8; index += 1) {
      await records().addHistory(hub, { execution: `one-${index}`, atMs: atMs + index });
    }
    expect(await baton('history', 'hub-1')).toBe(0);
    expect(names()).toEqual(['one-7', 'one-6', 'one-5', 'one-4', 'one-3']);
    expect(await baton('history', 'hub-1', '--last', '20')).toBe(0);
    expect(names().length).toBe(8);
    for (const wrong of ['0', '51', '1.5', 'all', '']) {
      expect(await baton('history', 'hub-1', '--last', wrong)).toBe(2);
      expectError({ code: 'InputInvalid', field: '--last' });
      expect(errorText()).toMatchSnapshot();
    }
  });
});

describe('explain with a validator', () => {
  const failed = { found: { status: 'FAILED', error: 'Denied', startedMs: 1 }, events: [] };

  test('explains its last attempt, also if that moved nothing', async () => {
    await enrolled();
    await records().addHistory(hub, { execution: 'hub-1.t1.a', atMs });
    executions.set('hub-1.t1.a', failed).set('hub-1.t2.b', failed);
    expect(await baton('explain', 'hub-1')).toBe(0);
    expect(printedJson).toMatchObject({ execution: 'hub-1.t1.a' });
    await records().journal.recordAttempt(hub, {
      execution: run('hub-1.t2.b'),
      startedMs: atMs + 1,
      askedBy: 'Watch',
      reason: 'failing',
    });
    expect(await baton('explain', 'hub-1')).toBe(0);
    expect(printedJson).toMatchObject({ execution: 'hub-1.t2.b', error: 'Denied' });
  });
  test('says so if there was none, or if the validator is unknown', async () => {
    await enrolled();
    expect(await baton('explain', 'hub-1')).toBe(2);
    expectError({ code: 'InputInvalid' });
    expect(errorText()).toMatchSnapshot();
    expect(await baton('explain', 'hub-9')).toBe(2);
    expectError({ code: 'ValidatorUnknown' });
  });
  test('an execution with such a name comes first', async () => {
    executions.set('by-hand', failed);
    expect(await baton('explain', 'by-hand')).toBe(0);
  });
});
