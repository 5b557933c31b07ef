import { describe, expect, test } from 'vitest';
import { parseAt, parseWindow } from '../../../cli/operations/move/move-window.ts';
import { executionName } from '../../../core/safety/ids.ts';
import { epochMs } from '../../../core/safety/time.ts';
import { executionInput } from '../../../functions/failover/contract.ts';
import {
  baton,
  enrolled,
  executions,
  hub,
  inputs,
  batonText,
  records,
  set,
  started,
  text,
  printedJson,
  useCli,
  expectError,
} from '../../support/cli/cli-harness.ts';
import { alex, birch, cedar, robin } from '../../support/core.ts';
import { linesWith } from '../../support/cli/messages.ts';

useCli();

// 2023-11-14T22:13:20Z, the time of the test harness.
const now = epochMs(1_700_000_000_000);
const at = (iso: string): number => Date.parse(iso);

describe('the time of a planned move', () => {
  test.each([
    ['23:00', '2023-11-14T23:00:00Z', '2023-11-14T23:15:00Z'],
    ['02:00', '2023-11-15T02:00:00Z', '2023-11-15T02:15:00Z'],
    ['22:13', '2023-11-15T22:13:00Z', '2023-11-15T22:28:00Z'],
    ['2023-11-15T02:00:00Z', '2023-11-15T02:00:00Z', '2023-11-15T02:15:00Z'],
    ['2023-11-15T02:00+02:00', '2023-11-15T00:00:00Z', '2023-11-15T00:15:00Z'],
    ['2023-11-15T22:13:20Z', '2023-11-15T22:13:20Z', '2023-11-15T22:28:20Z'],
  ])('--at %s', (typed, from, to) => {
    expect(parseAt(typed, now)).toEqual({ notBeforeMs: at(from), notAfterMs: at(to) });
  });
  test.each([
    ['23:00-01:00', '2023-11-14T23:00:00Z', '2023-11-15T01:00:00Z'],
    ['22:00-23:00', '2023-11-14T22:00:00Z', '2023-11-14T23:00:00Z'],
    ['21:00-22:00', '2023-11-15T21:00:00Z', '2023-11-15T22:00:00Z'],
    ['23:00-22:00', '2023-11-14T23:00:00Z', '2023-11-15T22:00:00Z'],
    ['22:14-22:13', '2023-11-14T22:14:00Z', '2023-11-15T22:13:00Z'],
  ])('--window %s', (typed, from, to) => {
    expect(parseWindow(typed, now)).toEqual({ notBeforeMs: at(from), notAfterMs: at(to) });
  });
  test.each([
    '24:00',
    '2:00',
    'noon',
    '2023-11-14T22:13:20Z',
    '2023-11-15T22:13:21Z',
    '2023-11-15T02:00:00',
    '2023-02-31T26:00:00Z',
    '',
  ])('--at %j is refused', (typed) => {
    expect(() => parseAt(typed, now)).toThrow(
      expect.objectContaining({ code: 'InputInvalid', field: '--at' }),
    );
  });
  test.each(['02:00', '02:00-02:00', '02:00-03:00-04:00', '02:00-25:00', 'x-y', ''])(
    '--window %j is refused',
    (typed) => {
      expect(() => parseWindow(typed, now)).toThrow(
        expect.objectContaining({ code: 'InputInvalid', field: '--window' }),
      );
    },
  );
});

const third = (item: Record<string, unknown>): void => {
  item['nodes'] = [
    ...(item['nodes'] as unknown[]),
    { name: 'cedar', id: cedar, principal: 'arn:aws:iam::123456789012:role/cedar' },
  ];
};

describe('a planned switchover', () => {
  test('records the move, and starts an execution that waits', async () => {
    await enrolled();
    expect(await baton('switchover', 'hub-1', '--at', '02:00', '--reason', 'Kernel.')).toBe(0);
    const [execution = ''] = started;
    const window = {
      notBeforeMs: at('2023-11-15T02:00:00Z'),
      notAfterMs: at('2023-11-15T02:15:00Z'),
    };
    expect(printedJson).toEqual({
      validator: 'hub-1',
      execution,
      status: 'RUNNING',
      planned: { to: birch, ...window },
    });
    expect(inputs.map((input) => executionInput.parse(input))).toEqual([
      {
        validator: 'hub-1',
        kind: 'switchover',
        to: birch,
        cause: { kind: 'operator', by: robin, reason: 'Kernel.' },
        notBefore: '2023-11-15T02:00:00Z',
        notAfter: '2023-11-15T02:15:00Z',
      },
    ]);
    expect(await records().readPlanned(hub)).toEqual({
      execution,
      to: birch,
      ...window,
      by: robin,
      reason: 'Kernel.',
    });
    await batonText('status', 'hub-1');
    expect(
      linesWith(text, `baton cancel ${execution}`).replace(execution, '<execution>'),
    ).toMatchSnapshot();
    await baton('status', 'hub-1');
    expect(printedJson).toMatchObject({ validators: [{ planned: { execution, to: birch } }] });
  });
  test('needs --to if there are several standbys', async () => {
    await enrolled(third);
    expect(await baton('switchover', 'hub-1', '--window', '23:00-01:00')).toBe(2);
    expectError({ code: 'InputInvalid', field: '--to' });
    expect([started, await records().readPlanned(hub)]).toEqual([[], undefined]);
    expect(await baton('switchover', 'hub-1', '--window', '23:00-01:00', '--to', 'cedar')).toBe(0);
    expect(printedJson).toMatchObject({ planned: { to: cedar } });
  });
  test('blocks a second one until it is cancelled or over', async () => {
    await enrolled();
    await baton('switchover', 'hub-1', '--at', '02:00');
    const [first = ''] = started;
    expect(await baton('switchover', 'hub-1', '--at', '03:00')).toBe(4);
    expectError({ code: 'MovePlanned', fix: `baton cancel ${first}` });
    expect(started).toHaveLength(1);
    expect(await baton('cancel', first)).toBe(0);
    expect(await baton('switchover', 'hub-1', '--at', '03:00')).toBe(0);
    const record = await records().readPlanned(hub);
    expect(record?.execution).toBe(started[1]);
    if (record) await records().writePlanned(hub, { ...record, notAfterMs: now }, record.execution);
    expect(await baton('switchover', 'hub-1', '--at', '04:00')).toBe(0);
    expect(started).toHaveLength(3);
  });
  test('is cancelled if its start fails, whether or not the execution started', async () => {
    await enrolled();
    set({ unreachable: true });
    expect(await baton('switchover', 'hub-1', '--at', '02:00')).toBe(6);
    expectError({ code: 'WorkflowFailed' });
    expect(await records().readPlanned(hub)).toMatchObject({ cancelledBy: robin });
    set({ unreachable: false });
    expect(await baton('switchover', 'hub-1', '--at', '02:00')).toBe(0);
  });
  test.each([
    ['two times', ['--at', '02:00', '--window', '02:00-03:00']],
    ['a time that is past', ['--at', '2020-01-01T00:00:00Z']],
  ])('with %s starts nothing', async (_, args) => {
    await enrolled();
    expect(await baton('switchover', 'hub-1', ...args)).toBe(2);
    expect([started, await records().readPlanned(hub)]).toEqual([[], undefined]);
  });
});

describe('cancel', () => {
  const planned = async (): Promise<string> => {
    await enrolled();
    await baton('switchover', 'hub-1', '--at', '02:00');
    return started[0] ?? '';
  };
  test('cancels a waiting move, and names who did when repeated', async () => {
    const execution = await planned();
    expect(await baton('cancel', execution)).toBe(0);
    expect(printedJson).toEqual({ validator: 'hub-1', execution, cancelled: true, by: robin });
    set({ caller: alex });
    expect(await baton('cancel', execution)).toBe(0);
    expect(printedJson).toMatchObject({ by: robin });
    await baton('status', 'hub-1');
    expect(printedJson).toMatchObject({ validators: [{ planned: null }] });
  });
  test('reports that a move that has begun cannot be stopped', async () => {
    const execution = await planned();
    executions.set(executionName.parse(execution), {
      found: { status: 'RUNNING' },
      events: [
        { id: 1, type: 'WaitStateEntered', atMs: 1, state: 'AwaitWindow' },
        { id: 2, type: 'TaskStateEntered', atMs: 2, state: 'Assess' },
      ],
    });
    expect(await baton('cancel', execution)).toBe(4);
    expect(printedJson).toMatchObject({ cancelled: false });
    await batonText('cancel', execution);
    expect(text.split('\n')[0]).toMatchSnapshot();
  });
  test.each([
    ['hub-1.t1.by-hand-00000000', 'MoveUnknown'],
    ['hub-9.t1.by-hand-00000000', 'ValidatorUnknown'],
    ['a b', 'InputInvalid'],
    ['Hub.t1', 'InputInvalid'],
  ])('of %s is refused', async (name, code) => {
    await planned();
    expect(await baton('cancel', name)).toBe(2);
    expectError({ code });
    expect(await records().readPlanned(hub)).not.toHaveProperty('cancelledBy');
  });
});
